import type { Disk } from "../../ports/index.ts";
import { BATCH_HEADER_BYTES, crc } from "../../protocol/records/batch.ts";
import { removeFile } from "../../storage/deletion/files.ts";
import { OWN_FILES } from "../../storage/files/own-files.ts";

// Nothing in a snapshot says at which offset it ends. So before a snapshot gets its name, an empty file announces which
// content belongs to that name. The label's own name has the size and the first CRC, which covers the time of writing.
// All functions throw DiskError.

const PREFIX: string = OWN_FILES["snapshot-label"].name;

/** Returns the folder of a complete or partial snapshot, and the beginning of its labels' names. */
function placeOf(path: string): { folder: string; prefix: string } {
  const nameAt = path.lastIndexOf("/") + 1;
  return { folder: path.slice(0, nameAt - 1), prefix: PREFIX + path.slice(nameAt, path.indexOf(".", nameAt) + 1) };
}

function labelsOf(disk: Disk, path: string): string[] {
  const { folder, prefix } = placeOf(path);
  return disk.list(folder).flatMap(({ name }) => (name.startsWith(prefix) ? `${folder}/${name}` : []));
}

function labelOfContent(disk: Disk, path: string): string {
  const { folder, prefix } = placeOf(path);
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  const file = disk.open(path, false);
  try {
    file.readSync(header, 0, header.length, 0);
    return `${folder}/${prefix}${file.size()}.${crc(header, 0)}`;
  } finally {
    file.close();
  }
}

/** Labels the snapshot at `path` with its present content. The caller syncs the folder. */
export function addLabel(disk: Disk, path: string): void {
  disk.open(labelOfContent(disk, path), true).close();
}

/** Returns whether a snapshot has labels, and none has its content. Apache Kafka and earlier releases write none. */
export function contradictsLabels(disk: Disk, path: string): boolean {
  const labels = labelsOf(disk, path);
  return labels.length > 0 && !labels.includes(labelOfContent(disk, path));
}

export function removeLabels(disk: Disk, path: string): void {
  for (const label of labelsOf(disk, path)) removeFile(disk, label, "marker");
}

/** Removes the labels in `folder` that belong to none of the snapshots at `paths`, and labels those that have none. */
export function completeLabels(disk: Disk, folder: string, paths: readonly string[]): void {
  const labels = disk.list(folder).flatMap(({ name }) => (name.startsWith(PREFIX) ? name : []));
  const orphans = new Set(labels);
  for (const path of paths) {
    const { prefix } = placeOf(path);
    const own = labels.filter((name) => name.startsWith(prefix));
    if (own.length === 0) addLabel(disk, path);
    for (const name of own) orphans.delete(name);
  }
  for (const name of orphans) removeFile(disk, `${folder}/${name}`, "marker");
}
