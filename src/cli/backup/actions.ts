import { reportBackup } from "../../admin/backup/backup-report.js";
import { flawOf, lacks, type Manifest } from "../../admin/backup/manifest.js";
import type { Backup } from "../../backup/backup.js";
import { DAMAGE_ADVICE, Damage, Repository } from "../../backup/repository.js";
import { removeBackup } from "../../backup/repository-writer.js";
import { lossesIn } from "../../backup/rotation.js";
import { type Choice, incompleteMoment, openChosen } from "../../backup/rounds/choice.js";
import { momentText, type Span } from "../../backup/rounds/round.js";
import { Timeline, withSpan } from "../../backup/rounds/timeline.js";
import { verifyTimeline } from "../../backup/rounds/verification.js";
import { formatBytes, formatDuration } from "../../console/units.js";
import { Failure } from "../../runtime/failure.js";
import { wallMs } from "../../runtime/time/real-time.js";
import { confirmPlan } from "../confirm.js";
import { withCommandPrefix } from "../invocation.js";
import { counted, note, print, printJson, table } from "../output/output.js";
import { HOLD_SET } from "../retention/notices.js";
import { type CommonOptions, withAdmin } from "../with-admin.js";
import { openStore } from "./open-store.js";
import { progress } from "./progress.js";
import { describe, incompleteText, removalText, summaryOf, warnOfGaps } from "./report.js";
import { chooseSource, type SourceOptions } from "./source.js";
import { chooseTarget, type TargetOptions } from "./target.js";

/** Distance between --at and the moment that needs no mention, in ms. */
const NEAR_MS = 10_000;

export interface CreateOptions extends CommonOptions, SourceOptions {
  readonly keep?: number;
  readonly full?: boolean;
  readonly localOnly?: boolean;
}

export interface ReadOptions extends Choice {
  readonly json?: boolean;
}

export interface RemoveOptions {
  readonly id: number;
  readonly yes?: boolean;
  readonly json?: boolean;
}

export interface RestoreOptions extends ReadOptions, TargetOptions {}

export async function create(directory: string, options: CreateOptions): Promise<void> {
  const { createBackup } = await import("../../backup/create.js");
  const store = await openStore(directory);
  const onProgress = progress("Copied");
  const { manifest, copiedBytes, removals } = await withAdmin(options, async (admin) => {
    const source = await chooseSource(admin, options);
    const created = await createBackup(admin, store, { ...options, source, onProgress });
    const warning =
      flawOf(created.manifest) === null && !source.isForeign
        ? await reportBackup(admin, created.manifest.takenAt)
        : null;
    if (warning !== null) note(warning);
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
}

export async function list(directory: string, options: ReadOptions): Promise<void> {
  const repository = await Repository.open(await openStore(directory));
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
  const { spans, head, live } = await Timeline.read(repository);
  const moments = spans
    .reduce((joined: Span[], span) => withSpan(joined, span, head.round?.intervalMs ?? 0), [])
    .map(({ from, to, isComplete }) => ({ from, to, isComplete }));
  const promoted = head.mark && { takenAt: head.mark.takenAt, restoredClusterId: head.mark.restoredClusterId };
  if (options.json) printJson({ backups, damaged, losses, moments, promoted });
  else print(rows.length === 0 ? "No backups." : table(["ID", "TAKEN", "TOPICS", "SIZE"], rows));
  if (moments.length > 0 && !options.json) {
    const times = moments.map(({ from, to, isComplete }) => [
      momentText(from),
      momentText(to),
      isComplete ? "yes" : "no",
    ]);
    print(`\n${table(["MOMENTS FROM", "TO", "COMPLETE"], times)}`);
    note("This list comes from summaries. `holdfast backup verify` checks the files.");
  }
  if (head.round?.flaw) note(`The newest moment is incomplete, because ${head.round.flaw}.`);
  if (head.damage !== null) note(head.damage.message);
  if (promoted !== null) note(promotedText(promoted));
  for (const { base, hold } of live)
    if (hold !== null) note(`The moments after backup ${base} are the last with ${hold.what}.`);
  for (const id of damaged) note(`The manifest of backup ${id} is damaged or missing.`);
  for (const manifest of manifests) if (flawOf(manifest) !== null) note(incompleteText(manifest));
  for (const { id, what } of losses) note(`The backups after ${id} lack ${what}.`);
}

export async function verify(directory: string, options: ReadOptions): Promise<void> {
  const timeline = await timelineOf(directory);
  const checksAll = options.id === undefined && options.at === undefined && timeline.head.number > 0;
  const damage = checksAll ? await verifyTimeline(timeline, progress("Checked")) : [];
  if (damage.length > 0) {
    if (options.json) printJson({ problems: damage });
    else print(damage.join("\n"));
    const advice =
      "The moments of the next base do not need an earlier round. To replace damaged objects, run `holdfast backup create --full`.";
    throw new Failure("Some moments cannot be restored.", advice);
  }
  const [{ manifest, round }, problems] = await withChosen(
    timeline,
    options,
    "Checked",
    async (backup) => [backup, await backup.verify()] as const,
  );
  const others = checksAll ? ", and the files of all earlier moments" : "";
  if (options.json) printJson({ ...summaryOf(manifest), round, problems });
  else print(problems.length === 0 ? `Verified ${describe(manifest, round)}${others}.` : problems.join("\n"));
  warnOfGaps(manifest);
  if (problems.length > 0)
    throw new Failure(`Backup ${manifest.id} is damaged in ${counted(problems.length, "partition")}.`, DAMAGE_ADVICE);
  if (flawOf(manifest) !== null)
    throw new Failure(incompleteText(manifest, round), "Make a new one when that has changed.");
}

export async function remove(directory: string, options: RemoveOptions): Promise<void> {
  const { id } = options;
  const repository = await Repository.open(await openStore(directory));
  const ids = await repository.requireId(id);
  const manifest = await repository.manifest(id);
  const lines = [`This removes ${manifest === null ? `backup ${id}, whose manifest is damaged` : describe(manifest)}.`];
  if (manifest?.isBase) lines.push("The moments from then until the next base go with it.");
  if (ids.length === 1) lines.push("It is the only backup.");
  const newest = await repository.manifest(ids[ids.length - 1]);
  const loss = newest?.losses?.find((each) => each.id === id);
  if (loss !== undefined) lines.push(`Later backups lack ${loss.what}. --keep will then remove the earlier ones.`);
  const deletion = newest?.deletions?.find((each) => each.id === id);
  if (deletion !== undefined) lines.push(`It is the last backup with ${deletion.what}.`);
  const plan = lines.join(" ");
  if (!options.json) print(plan);
  await confirmPlan(plan, options);
  const removal = await removeBackup(repository, id);
  if (options.json) printJson({ removed: removal.backups, freedBytes: removal.bytes });
  else print(removalText(removal) ?? "");
}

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

function promotedText({ takenAt, restoredClusterId }: Pick<Manifest, "takenAt" | "restoredClusterId">): string {
  return `The moment ${momentText(takenAt)} was promoted to the cluster ${restoredClusterId}.`;
}

function requireComplete(timeline: Timeline, { manifest, round }: Backup): void {
  const flaw = flawOf(manifest);
  if (flaw === null) return;
  if (round > 0) throw incompleteMoment(timeline, manifest.takenAt, flaw);
  const advice = `Restore it with --id ${manifest.id}, or choose an earlier one from \`holdfast backup list\`.`;
  throw new Failure(incompleteText(manifest), advice);
}

/** Opens the chosen backup or moment for `read`, and explains what is missing or damaged. */
async function withChosen<R>(
  timeline: Timeline,
  choice: Choice,
  verb: string,
  read: (backup: Backup) => Promise<R>,
): Promise<R> {
  let id: number | null = null;
  try {
    const backup = await openChosen(timeline, choice);
    backup.onProgress = progress(verb);
    id = backup.manifest.id;
    return await read(backup);
  } catch (error) {
    if (error instanceof Damage && id !== null && !(await timeline.rounds.repository.ids()).includes(id))
      throw new Failure(`Backup ${id} was removed while it was read.`, "Choose a newer one.");
    throw await timeline.explain(error);
  }
}

async function timelineOf(directory: string): Promise<Timeline> {
  return Timeline.read(await Repository.open(await openStore(directory)));
}
