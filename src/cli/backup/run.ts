import { LastMomentLost } from "../../backup/rounds/audit.js";
import { momentText, type Round } from "../../backup/rounds/round.js";
import { ROUND_PATIENCE_MS, runBackup } from "../../backup/rounds/run.js";
import { PlaceGone } from "../../backup/store.js";
import { Failure } from "../../runtime/failure.js";
import { limitGarbage } from "../../runtime/process/garbage-limit.js";
import { note, print, printJson } from "../output/output.js";
import { type CommonOptions, withAdmin } from "../with-admin.js";
import { NOMINAL_MEMORY_BYTES, untilSignal } from "./long-running.js";
import { openStore } from "./open-store.js";
import { progress } from "./progress.js";
import { roundSummary, warnOfGaps } from "./report.js";
import { chooseSource, type SourceOptions } from "./source.js";

export interface RunOptions extends CommonOptions, SourceOptions {
  readonly every: number;
  readonly baseEvery: number;
  readonly keepFor?: number;
}

export async function run(place: string, options: RunOptions): Promise<void> {
  limitGarbage(NOMINAL_MEMORY_BYTES);
  const store = await openStore(place);
  const service = untilSignal();
  let isFirst = true;
  let completeMs = 0;
  const copied = progress("Copied", () => isFirst);
  const onRound = (round: Round): void => {
    if (options.json) printJson(roundSummary(round));
    else if (isFirst) print(`Backing up into ${store.location}, from ${momentText(round.takenAt)} on.`);
    if (isFirst) warnOfGaps(round);
    if (round.flaw === null) completeMs = round.takenAt;
    isFirst = false;
  };
  const times = {
    intervalMs: options.every,
    baseIntervalMs: options.baseEvery,
    keepMs: options.keepFor ?? Number.POSITIVE_INFINITY,
  };
  const { takenAt, flaw } = await withAdmin(options, (admin) =>
    withAdmin(options, async (baseAdmin) => {
      const source = await chooseSource(admin, options, ROUND_PATIENCE_MS);
      return runBackup({ admin, baseAdmin, source, store, service, ...times, onRound, onProgress: copied });
    }),
  ).catch((error: unknown) => {
    const isLost = error instanceof LastMomentLost || error instanceof PlaceGone;
    if (completeMs > 0 && !isLost) note(`The last complete moment is ${momentText(completeMs)}.`);
    throw error;
  });
  if (flaw !== null)
    throw new Failure(`Stopped. The last moment, ${momentText(takenAt)}, is incomplete, because ${flaw}.`);
  if (!options.json) print(`Stopped. The last moment, ${momentText(takenAt)}, is complete.`);
}
