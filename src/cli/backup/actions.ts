import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { reportBackup } from "../../admin/backup/backup-report.js";
import { flawOf, lacks, type Manifest } from "../../admin/backup/manifest.js";
import type { Backup } from "../../backup/backup.js";
import { DAMAGE_ADVICE, Repository } from "../../backup/repository.js";
import { removeBackup } from "../../backup/repository-writer.js";
import { lossesIn } from "../../backup/rotation.js";
import { formatBytes } from "../../console/units.js";
import { Failure } from "../../runtime/failure.js";
import { wallMs } from "../../runtime/time/real-time.js";
import { confirmPlan } from "../confirm.js";
import { withCommandPrefix } from "../invocation.js";
import { counted, note, print, printJson, table } from "../output/output.js";
import { HOLD_SET } from "../retention/notices.js";
import { type CommonOptions, withAdmin } from "../with-admin.js";
import { openStore } from "./open-store.js";
import { describe, incompleteText, removalText, summaryOf, timeText, warnOfGaps } from "./report.js";
import { chooseTarget, type TargetOptions } from "./target.js";

const PROGRESS_INTERVAL_MS = 5_000;

export interface CreateOptions extends CommonOptions {
  readonly keep?: number;
  readonly full?: boolean;
  readonly localOnly?: boolean;
}

export interface ReadOptions {
  readonly id?: number;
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
  const report = progress("Copied");
  // On its own, V8 lets tens of megabytes of used receive buffers pile up before it collects them.
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("globalThis.gc") as ((options: { type: "minor" }) => void) | undefined;
  const onProgress = (bytes: number): void => {
    report(bytes);
    collectGarbage?.({ type: "minor" });
  };
  const { manifest, copiedBytes, removals } = await withAdmin(options, async (admin) => {
    const created = await createBackup(admin, store, { ...options, onProgress });
    const warning = flawOf(created.manifest) === null ? await reportBackup(admin, created.manifest.takenAt) : null;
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
  const rows = backups.map(({ id, takenAt, topics, bytes }) => [id, timeText(takenAt), topics, formatBytes(bytes)]);
  if (options.json) printJson({ backups, damaged, losses });
  else print(rows.length === 0 ? "No backups." : table(["ID", "TAKEN", "TOPICS", "SIZE"], rows));
  for (const id of damaged) note(`The manifest of backup ${id} is damaged or missing.`);
  for (const manifest of manifests) if (flawOf(manifest) !== null) note(incompleteText(manifest));
  for (const { id, what } of losses) note(`The backups after ${id} lack ${what}.`);
}

export async function verify(directory: string, options: ReadOptions): Promise<void> {
  const backup = await open(directory, options, "Checked");
  const { manifest } = backup;
  const problems = await backup.verify();
  if (options.json) printJson({ ...summaryOf(manifest), problems });
  else print(problems.length === 0 ? `Verified ${describe(manifest)}.` : problems.join("\n"));
  warnOfGaps(manifest);
  if (problems.length > 0)
    throw new Failure(`Backup ${manifest.id} is damaged in ${counted(problems.length, "partition")}.`, DAMAGE_ADVICE);
  if (flawOf(manifest) !== null) throw new Failure(incompleteText(manifest), "Make a new one when that has changed.");
}

export async function remove(directory: string, options: RemoveOptions): Promise<void> {
  const { id } = options;
  const repository = await Repository.open(await openStore(directory));
  const ids = await repository.requireId(id);
  const manifest = await repository.manifest(id);
  const lines = [`This removes ${manifest === null ? `backup ${id}, whose manifest is damaged` : describe(manifest)}.`];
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
  const backup = await open(directory, options, "Restored");
  const { manifest, image, tieredTopics } = backup;
  if (options.id === undefined && flawOf(manifest) !== null) {
    const advice = `Restore it with --id ${manifest.id}, or choose an earlier one from \`holdfast backup list\`.`;
    throw new Failure(incompleteText(manifest), advice);
  }
  const restored = await target.write(backup);
  const { id, restoredClusterId } = manifest;
  if (options.json) printJson({ ...summaryOf(manifest), restoredClusterId, ...restored, tieredTopics });
  else {
    const secure = image.acls.size + image.scram.size > 0 ? " --secure" : "";
    print(`Restored ${describe(manifest)} into ${restored.directories.join(", ")}.`);
    print(
      dataDir === undefined
        ? `The new cluster's id is ${restoredClusterId}. Restore its other nodes with --id ${id}, and start them all.`
        : `Start the cluster with \`holdfast up --data-dir ${dataDir}${secure}\`.`,
    );
    if (tieredTopics.length > 0) {
      const text = `These topics are no longer tiered, and have their records on the disks: ${tieredTopics.join(", ")}. To tier one again, give the cluster an empty store and run \`holdfast topic alter TOPIC --config remote.storage.enable=true\`.`;
      print(withCommandPrefix(text));
    }
  }
  warnOfGaps(manifest);
  for (const loss of manifest.losses ?? []) note(`This backup lacks ${loss.what}, which backup ${loss.id} had.`);
  note(HOLD_SET);
}

async function open(directory: string, { id }: ReadOptions, verb: string): Promise<Backup> {
  const backup = await (await import("../../backup/backup.js")).Backup.open(await openStore(directory), id);
  backup.onProgress = progress(verb);
  return backup;
}

function progress(verb: string): (bytes: number) => void {
  let total = 0;
  let reportedMs = wallMs();
  return (bytes) => {
    total += bytes;
    if (wallMs() < reportedMs + PROGRESS_INTERVAL_MS) return;
    reportedMs = wallMs();
    note(`${verb} ${formatBytes(total)} so far.`);
  };
}
