import type { Manifest } from "../../admin/backup/manifest.ts";
import type { Backup } from "../../backup/backup.ts";
import { isComplete, type Needs, requireComplete } from "../../backup/completeness.ts";
import type { Choice } from "../../backup/rounds/choice.ts";
import { momentText } from "../../backup/rounds/round.ts";
import type { Timeline } from "../../backup/rounds/timeline.ts";
import { formatDuration } from "../../console/units.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { withCommandPrefix } from "../invocation.ts";
import { note, print, printJson } from "../output/output.ts";
import { HOLD_SET } from "../retention/notices.ts";
import { type ReadOptions, timelineOf, withChosen } from "./chosen.ts";
import { otherNodesAdvice, otherNodesOptions, upCommand } from "./next-steps.ts";
import { clusterSummary, describe, promotedText, summaryOf, warnOfIncomplete } from "./report.ts";
import { chooseTarget, type TargetOptions } from "./target.ts";

/** Distance between --at and the moment that needs no mention, in ms. */
const NEAR_MS = 10_000;

export interface RestoreOptions extends ReadOptions, TargetOptions {}

export async function restore(directory: string, options: RestoreOptions): Promise<void> {
  const { dataDir } = options;
  const target = await chooseTarget(options, "restore");
  const timeline = await timelineOf(directory);
  const [{ manifest, image, tieredTopics, round }, { cluster, ...restored }] = await withChosen(
    timeline,
    options,
    "Restored",
    async (backup) => {
      requirePast(backup, options);
      if (backup.manifest.isBase) timeline.requireNoOutage(backup.manifest.takenAt, options.at);
      if (!options.allowIncomplete) requireComplete(timeline, backup.manifest, backup.round, needsOf(options));
      announce(timeline, backup, options);
      return [backup, await target.write(backup)] as const;
    },
  );
  const { restoredClusterId } = manifest;
  if (options.json)
    printJson({
      ...summaryOf(manifest),
      round,
      restoredClusterId,
      ...restored,
      ...clusterSummary(cluster),
      tieredTopics,
    });
  else {
    const same = otherNodesOptions(options, sameChoice(manifest, round, options));
    print(`Restored ${describe(manifest, round)} into ${restored.directories.join(", ")}.`);
    print(
      dataDir === undefined
        ? `The new cluster's id is ${restoredClusterId}. Restore its other nodes${same}, and start them all.${otherNodesAdvice(options, cluster)}`
        : `Start the cluster with \`${upCommand(dataDir, image)}\`.`,
    );
    if (tieredTopics.length > 0) {
      const text = `These topics are no longer tiered, and have their records on the disks: ${tieredTopics.join(", ")}. To tier one again, give the cluster an empty store and run \`holdfast topic alter TOPIC --config remote.storage.enable=true\`.`;
      print(withCommandPrefix(text));
    }
  }
  warnOfIncomplete(manifest, round);
  note(HOLD_SET);
}

/** Returns the options that select the same records, whatever is backed up later. */
function sameChoice(manifest: Manifest, round: number, options: RestoreOptions): string[] {
  return [
    ...(round === 0 ? ["--id", String(manifest.id)] : ["--at", momentText(manifest.takenAt)]),
    ...(isComplete(manifest, needsOf(options)) ? [] : ["--allow-incomplete"]),
    ...(options.topic ?? []).flatMap((name) => ["--topic", name]),
  ];
}

/** Says what is being restored, and how that may differ from what the user expects. */
function announce({ head: { mark } }: Timeline, { manifest, round }: Backup, { at }: Choice): void {
  if (round > 0 || at !== undefined) note(`Restoring ${describe(manifest, round)}.`);
  if (at !== undefined && at - manifest.takenAt > NEAR_MS)
    note(`That is ${formatDuration(at - manifest.takenAt)} before --at, because there is no restore point in between.`);
  if (mark !== null) note(`${promotedText(mark)} A restore makes another cluster, whose nodes cannot join that one.`);
}

/** A wrong time zone would otherwise restore the newest moment, with the mistake that --at should leave out. */
function requirePast({ manifest }: Backup, { at }: Choice): void {
  if (at === undefined || at <= wallMs() || at === manifest.takenAt) return;
  throw new Failure(
    `--at means ${momentText(at)}, which is in the future.`,
    `Check its time zone. For the newest restore point before it, give --at ${momentText(manifest.takenAt)}.`,
    ExitCode.usage,
  );
}

function needsOf({ topic, addScram = [] }: RestoreOptions): Needs {
  return { topics: topic, addsUsers: addScram.length > 0 };
}
