import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type Manifest, objectsOf, sizeOf } from "../../admin/backup/manifest.js";
import { Failure } from "../../admin/failure.js";
import type { Backup } from "../../cluster/backup/backup.js";
import { DAMAGE_ADVICE, Repository } from "../../cluster/backup/repository.js";
import { formatBytes } from "../../console/units.js";
import { isInternalTopic } from "../../core/metadata/coordinator-types.js";
import { wallMs } from "../../runtime/time/real-time.js";
import { counted, note, print, printJson, table } from "../output/output.js";
import { type CommonOptions, withAdmin } from "../with-admin.js";
import { openStore } from "./open-store.js";
import { chooseTarget, type TargetOptions } from "./target.js";

const PROGRESS_INTERVAL_MS = 5_000;
const OLD_BACKUP_MS = 86_400_000;

export interface CreateOptions extends CommonOptions {
  readonly keep?: number;
  readonly full?: boolean;
}

export interface ReadOptions {
  readonly id?: number;
  readonly json?: boolean;
}

export interface RestoreOptions extends ReadOptions, TargetOptions {}

interface Summary extends Pick<Manifest, "id" | "takenAt" | "clusterId" | "lacksUsers"> {
  readonly topics: number;
  readonly bytes: number;
}

export async function create(directory: string, options: CreateOptions): Promise<void> {
  const { createBackup } = await import("../../cluster/backup/create.js");
  const store = await openStore(directory);
  const report = progress("Copied");
  // On its own, V8 lets tens of megabytes of used receive buffers pile up before it collects them.
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("globalThis.gc") as ((options: { type: "minor" }) => void) | undefined;
  const onProgress = (bytes: number): void => {
    report(bytes);
    collectGarbage?.({ type: "minor" });
  };
  const { manifest, copiedBytes, removed } = await withAdmin(options, (admin) =>
    createBackup(admin, store, { ...options, onProgress }),
  );
  if (options.json) printJson({ ...summaryOf(manifest), copiedBytes, removed });
  else {
    print(`Created ${describe(manifest)}. Copied ${formatBytes(copiedBytes)} of records.`);
    if (removed.length > 0) print(`Removed ${counted(removed.length, "older backup")}.`);
  }
  warnOfMissingUsers(manifest);
}

export async function list(directory: string, options: ReadOptions): Promise<void> {
  const repository = await Repository.open(await openStore(directory));
  const backups: Summary[] = [];
  const damaged: number[] = [];
  for (const id of await repository.ids()) {
    const manifest = await repository.manifest(id);
    if (manifest === null) damaged.push(id);
    else backups.push(summaryOf(manifest));
  }
  const rows = backups.map(({ id, takenAt, topics, bytes }) => [id, timeText(takenAt), topics, formatBytes(bytes)]);
  if (options.json) printJson({ backups, damaged });
  else print(rows.length === 0 ? "No backups." : table(["ID", "TAKEN", "TOPICS", "SIZE"], rows));
  for (const id of damaged) note(`The manifest of backup ${id} is damaged.`);
}

export async function verify(directory: string, options: ReadOptions): Promise<void> {
  const backup = await open(directory, options, "Checked");
  const { manifest } = backup;
  const problems = await backup.verify();
  if (options.json) printJson({ ...summaryOf(manifest), problems });
  else print(problems.length === 0 ? `Verified ${describe(manifest)}.` : problems.join("\n"));
  warnOfMissingUsers(manifest);
  if (problems.length > 0)
    throw new Failure(`Backup ${manifest.id} is damaged in ${counted(problems.length, "partition")}.`, DAMAGE_ADVICE);
}

export async function restore(directory: string, options: RestoreOptions): Promise<void> {
  const { dataDir } = options;
  const target = await chooseTarget(options, "restore");
  const backup = await open(directory, options, "Restored");
  const { manifest, image } = backup;
  const restored = await target.write(backup);
  const { id, restoredClusterId } = manifest;
  if (options.json) printJson({ ...summaryOf(manifest), restoredClusterId, ...restored });
  else {
    const secure = image.acls.size + image.scram.size > 0 ? " --secure" : "";
    print(`Restored ${describe(manifest)} into ${restored.directories.join(", ")}.`);
    print(
      dataDir === undefined
        ? `The new cluster's id is ${restoredClusterId}. Restore its other nodes with --id ${id}, and start them all.`
        : `Start the cluster with \`holdfast up --data-dir ${dataDir}${secure}\`.`,
    );
  }
  warnOfMissingUsers(manifest);
  if (wallMs() - manifest.takenAt > OLD_BACKUP_MS) {
    note(
      "Records and group positions that have passed their retention time will be deleted. To keep them, start with high values for log.initial.task.delay.ms and offsets.retention.minutes.",
    );
  }
}

async function open(directory: string, { id }: ReadOptions, verb: string): Promise<Backup> {
  const backup = await (await import("../../cluster/backup/backup.js")).Backup.open(await openStore(directory), id);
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

function warnOfMissingUsers({ lacksUsers }: Manifest): void {
  if (!lacksUsers) return;
  note(
    "The backup lacks the SCRAM users. A cluster that allows everyone by default gives them only to its super.users.",
  );
}

function summaryOf(manifest: Manifest): Summary {
  const { id, takenAt, clusterId, lacksUsers, logs } = manifest;
  const topics = logs.filter(({ topic, partition }) => partition === 0 && !isInternalTopic(topic)).length;
  return { id, takenAt, clusterId, topics, bytes: sizeOf(objectsOf(manifest)), lacksUsers };
}

function describe(manifest: Manifest): string {
  const { id, takenAt, topics, bytes } = summaryOf(manifest);
  return `backup ${id} of ${timeText(takenAt)} (${counted(topics, "topic")}, ${formatBytes(bytes)})`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+/, "");
}
