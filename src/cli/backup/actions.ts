import { reportBackup } from "../../admin/backup/backup-report.ts";
import { flawOf, lacks, type Manifest } from "../../admin/backup/manifest.ts";
import { incompleteText } from "../../backup/completeness.ts";
import { DAMAGE_ADVICE, type Damage } from "../../backup/repository.ts";
import { lossesIn } from "../../backup/rotation.ts";
import { distinct, Presence, presentMoments } from "../../backup/rounds/presence.ts";
import { momentText, type Span } from "../../backup/rounds/round.ts";
import { withSpan } from "../../backup/rounds/timeline.ts";
import { verifyTimeline } from "../../backup/rounds/verification.ts";
import { formatBytes } from "../../console/units.ts";
import { Failure } from "../../runtime/failure.ts";
import { counted, note, print, printJson, table } from "../output/output.ts";
import { type CommonOptions, withAdmin } from "../with-admin.ts";
import { type ReadOptions, timelineOf, withChosen } from "./chosen.ts";
import { openStore } from "./open-store.ts";
import { progress } from "./progress.ts";
import { describe, promotedText, removalText, summaryOf, warnOfGaps } from "./report.ts";
import { chooseSource, type SourceOptions } from "./source.ts";

export interface CreateOptions extends CommonOptions, SourceOptions {
  readonly keep?: number;
  readonly full?: boolean;
  readonly localOnly?: boolean;
  readonly withoutUsers?: boolean;
}

export async function create(directory: string, options: CreateOptions): Promise<void> {
  const { createBackup, repairText } = await import("../../backup/create.ts");
  const store = await openStore(directory);
  const onProgress = progress("Copied");
  const { manifest, copiedBytes, removals } = await withAdmin(options, async (admin) => {
    const source = await chooseSource(admin, options);
    const created = await createBackup(admin, store, { ...options, source, onProgress });
    const { id, takenAt } = created.manifest;
    const warning =
      flawOf(created.manifest) === null && !source.isForeign
        ? await reportBackup(admin, { location: store.location, takenAt, isFirst: id === 1 })
        : null;
    if (warning !== null) note(warning);
    if (created.damaged.length > 0) note(repairText(created.damaged));
    return created;
  });
  const removed = removals.flatMap(({ backups }) => backups);
  const freedBytes = removals.reduce((sum, { bytes }) => sum + bytes, 0);
  const kept = removals.flatMap((each) => each.kept);
  if (options.json) printJson({ ...summaryOf(manifest), copiedBytes, removed, freedBytes, kept });
  else {
    print(`Created ${describe(manifest)}. Copied ${formatBytes(copiedBytes)} of records.`);
    for (const text of removals.flatMap((each) => removalText(each) ?? [])) print(text);
  }
  warnOfGaps(manifest);
  for (const detail of new Set(kept.map((each) => each.detail))) note(detail);
  if (kept.length > 0 && flawOf(manifest) === null)
    note(`If you do not need such a backup, run \`holdfast backup remove ${directory} --id ID\`.`);
  if (flawOf(manifest) !== null) {
    const advice = lacks(manifest, "unreadable")
      ? "The brokers' logs say why the remote store cannot be read."
      : "It may lack records and split transactions.";
    throw new Failure(incompleteText(manifest), `It replaces no other backup. ${advice}`);
  }
  // The records are saved even so, because a refusal would protect nothing.
  if (manifest.lacksUsers && !options.withoutUsers)
    throw new Failure(
      `Backup ${manifest.id} has no users.`,
      "Run it as a super user, or accept that with --without-users.",
    );
}

export async function list(directory: string, options: ReadOptions): Promise<void> {
  const timeline = await timelineOf(directory);
  const { repository } = timeline.rounds;
  const manifests: Manifest[] = [];
  const damaged: number[] = [];
  for (const id of await repository.ids()) {
    const manifest = await repository.manifest(id);
    if (manifest === null) damaged.push(id);
    else manifests.push(manifest);
  }
  const backups = manifests.map(summaryOf);
  const losses = lossesIn(manifests);
  const rows = backups.map(({ id, takenAt, topics, bytes }) => [id, momentText(takenAt), topics, formatBytes(bytes)]);
  const { head, live } = timeline;
  const presence = new Presence(timeline.rounds);
  const { spans, missing: inMoments } = await presentMoments(timeline, presence);
  const inBackups = new Map<number, Damage[]>();
  for (const manifest of manifests) inBackups.set(manifest.id, await presence.missingInBackup(manifest));
  const missing = distinct([...[...inBackups.values()].flat(), ...inMoments].concat(head.damage ?? []));
  const missingFiles = missing.map(({ object }) => object);
  const moments = spans
    .reduce((joined: Span[], span) => withSpan(joined, span, head.round?.intervalMs ?? 0), [])
    .map(({ from, to, isComplete }) => ({ from, to, isComplete }));
  const promoted = head.mark && { takenAt: head.mark.takenAt, restoredClusterId: head.mark.restoredClusterId };
  if (options.json) printJson({ backups, damaged, losses, moments, promoted, missingFiles });
  else print(rows.length === 0 ? "No backups." : table(["ID", "TAKEN", "TOPICS", "SIZE"], rows));
  if (moments.length > 0 && !options.json) {
    const times = moments.map(({ from, to, isComplete }) => [
      momentText(from),
      momentText(to),
      isComplete ? "yes" : "no",
    ]);
    print(`\n${table(["RESTORE POINTS FROM", "TO", "COMPLETE"], times)}`);
    note("These restore points have their files. `holdfast backup verify` checks the contents.");
  }
  if (head.round?.flaw) note(`The newest restore point is incomplete, because ${head.round.flaw}.`);
  for (const { message } of missing) note(message);
  for (const [id, { length }] of inBackups) if (length > 0) note(`Backup ${id} lacks files, and cannot be restored.`);
  if (inMoments.length > 0)
    note("The restore points that lack files are not listed. `holdfast backup verify` names all.");
  if (promoted !== null) note(promotedText(promoted));
  for (const { base, hold } of live)
    if (hold !== null) note(`The restore points after backup ${base} are the last with ${hold.what}.`);
  for (const id of damaged) note(`The manifest of backup ${id} is damaged or missing.`);
  for (const manifest of manifests) if (flawOf(manifest) !== null) note(incompleteText(manifest));
  for (const { id, what } of losses) note(`The backups after ${id} lack ${what}.`);
}

export async function verify(directory: string, options: ReadOptions): Promise<void> {
  const timeline = await timelineOf(directory);
  const checksAll =
    options.id === undefined &&
    options.at === undefined &&
    (timeline.chains.length > 0 || timeline.head.damage !== null);
  const damage = checksAll ? await verifyTimeline(timeline, progress("Checked")) : [];
  if (damage.length > 0) {
    if (options.json) printJson({ problems: damage });
    else print(damage.join("\n"));
    const advice =
      "An increment cannot be replaced, but the restore points of the next full backup do not need it. Give up the others with `holdfast backup remove --id ID`, where ID is the full backup that they build on. `holdfast backup create --full` replaces the files in objects/ whose records the cluster still has.";
    throw new Failure("Some restore points cannot be restored.", advice);
  }
  const [{ manifest, round }, problems] = await withChosen(
    timeline,
    options,
    "Checked",
    async (backup) => [backup, await backup.verify()] as const,
  );
  const others = checksAll ? ", and the files of all earlier restore points" : "";
  if (options.json) printJson({ ...summaryOf(manifest), round, problems });
  else print(problems.length === 0 ? `Verified ${describe(manifest, round)}${others}.` : problems.join("\n"));
  warnOfGaps(manifest);
  if (problems.length > 0)
    throw new Failure(`Backup ${manifest.id} is damaged in ${counted(problems.length, "partition")}.`, DAMAGE_ADVICE);
  if (timeline.catalogue.isLost)
    throw new Failure("The catalogue is lost.", "Check with `holdfast backup list` that no backup is missing.");
  if (flawOf(manifest) !== null)
    throw new Failure(incompleteText(manifest, round), "Make a new one when that has changed.");
}
