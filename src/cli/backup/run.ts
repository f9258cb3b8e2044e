import { LastMomentLost } from "../../backup/rounds/audit.ts";
import { momentText, type Round } from "../../backup/rounds/round.ts";
import { ROUND_PATIENCE_MS, runBackup } from "../../backup/rounds/run.ts";
import { PlaceGone } from "../../backup/store.ts";
import { Failure } from "../../runtime/failure.ts";
import { limitGarbage } from "../../runtime/process/garbage-limit.ts";
import { note, print, printJson } from "../output/output.ts";
import { type CommonOptions, withAdmin } from "../with-admin.ts";
import { NOMINAL_MEMORY_BYTES, untilSignal } from "./long-running.ts";
import { openStore } from "./open-store.ts";
import { progress } from "./progress.ts";
import { roundSummary, warnOfGaps } from "./report.ts";
import { chooseSource, type SourceOptions } from "./source.ts";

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
    if (completeMs > 0 && !isLost) note(`The last complete restore point is ${momentText(completeMs)}.`);
    throw error;
  });
  if (flaw !== null)
    throw new Failure(`Stopped. The last restore point, ${momentText(takenAt)}, is incomplete, because ${flaw}.`);
  if (!options.json) print(`Stopped. The last restore point, ${momentText(takenAt)}, is complete.`);
}
