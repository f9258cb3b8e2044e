import { flawOf } from "../../admin/backup/manifest.js";
import type { Backup } from "../../backup/backup.js";
import { type Choice, incompleteMoment } from "../../backup/rounds/choice.js";
import { momentText } from "../../backup/rounds/round.js";
import type { Timeline } from "../../backup/rounds/timeline.js";
import { formatDuration } from "../../console/units.js";
import { Failure } from "../../runtime/failure.js";
import { wallMs } from "../../runtime/time/real-time.js";
import { withCommandPrefix } from "../invocation.js";
import { note, print, printJson } from "../output/output.js";
import { HOLD_SET } from "../retention/notices.js";
import { type ReadOptions, timelineOf, withChosen } from "./chosen.js";
import { describe, incompleteText, promotedText, summaryOf, warnOfGaps } from "./report.js";
import { chooseTarget, type TargetOptions } from "./target.js";

/** Distance between --at and the moment that needs no mention, in ms. */
const NEAR_MS = 10_000;

export interface RestoreOptions extends ReadOptions, TargetOptions {}

export async function restore(directory: string, options: RestoreOptions): Promise<void> {
  const { dataDir } = options;
  const target = await chooseTarget(options, "restore");
  const timeline = await timelineOf(directory);
  const [{ manifest, image, tieredTopics, round }, restored] = await withChosen(
    timeline,
    options,
    "Restored",
    async (backup) => {
      if (options.id === undefined && !options.allowIncomplete) requireComplete(timeline, backup);
      announce(timeline, backup, options);
      return [backup, await target.write(backup)] as const;
    },
  );
  const { id, restoredClusterId } = manifest;
  if (options.json) printJson({ ...summaryOf(manifest), round, restoredClusterId, ...restored, tieredTopics });
  else {
    const same = round > 0 ? `--at ${momentText(manifest.takenAt)}` : `--id ${id}`;
    const secure = image.acls.size + image.scram.size > 0 ? " --secure" : "";
    print(`Restored ${describe(manifest, round)} into ${restored.directories.join(", ")}.`);
    print(
      dataDir === undefined
        ? `The new cluster's id is ${restoredClusterId}. Restore its other nodes with ${same}, and start them all.`
        : `Start the cluster with \`holdfast up --data-dir ${dataDir}${secure}\`.`,
    );
    if (tieredTopics.length > 0) {
      const text = `These topics are no longer tiered, and have their records on the disks: ${tieredTopics.join(", ")}. To tier one again, give the cluster an empty store and run \`holdfast topic alter TOPIC --config remote.storage.enable=true\`.`;
      print(withCommandPrefix(text));
    }
  }
  warnOfGaps(manifest);
  if (manifest.flaw !== undefined)
    note(`${incompleteText(manifest, round)} It may lack records and split transactions.`);
  for (const loss of manifest.losses ?? []) note(`This backup lacks ${loss.what}, which backup ${loss.id} had.`);
  note(HOLD_SET);
}

/** Says what is being restored, and how that may differ from what the user expects. */
function announce({ head: { mark } }: Timeline, { manifest, round }: Backup, { at }: Choice): void {
  if (round > 0 || at !== undefined) note(`Restoring ${describe(manifest, round)}.`);
  if (at !== undefined && at > wallMs())
    note(`--at means ${momentText(at)}, which is in the future. Check its time zone.`);
  else if (at !== undefined && at - manifest.takenAt > NEAR_MS)
    note(`That is ${formatDuration(at - manifest.takenAt)} before --at, because there is no moment in between.`);
  if (mark !== null) note(`${promotedText(mark)} A restore makes another cluster, whose nodes cannot join that one.`);
}

function requireComplete(timeline: Timeline, { manifest, round }: Backup): void {
  const flaw = flawOf(manifest);
  if (flaw === null) return;
  if (round > 0) throw incompleteMoment(timeline, manifest.takenAt, flaw);
  const advice = `Restore it with --id ${manifest.id}, or choose an earlier one from \`holdfast backup list\`.`;
  throw new Failure(incompleteText(manifest), advice);
}
