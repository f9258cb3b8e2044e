import { imageFromSnapshot, snapshotRecords } from "../../core/metadata/snapshot.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import { MemoryTree } from "../../core/storage/files/memory-tree.ts";
import { type ClusterSnapshot, memoryDirectoryOf } from "./cluster-snapshot.ts";

/** A snapshot that can be sent to another process. Unlike a snapshot file, it keeps its secrets and its clock. */
export interface PlainSnapshot extends Omit<ClusterSnapshot, "disks" | "image"> {
  readonly files: readonly (readonly { path: string; bytes: Uint8Array; modifiedMs: number }[])[];
  readonly records: readonly MetadataRecord[];
}

export function toPlainSnapshot({ disks, image, ...rest }: ClusterSnapshot): PlainSnapshot {
  const files = disks.map((disk, index) =>
    Array.from(disk.filesBelow(memoryDirectoryOf(index + 1)), ([path, file]) => ({
      path,
      bytes: file.copy(),
      modifiedMs: file.modifiedMs,
    })),
  );
  return { ...rest, files, records: [...snapshotRecords(image)] };
}

export function fromPlainSnapshot({ files, records, ...rest }: PlainSnapshot): ClusterSnapshot {
  const disks = files.map((ofBroker) => {
    const disk = new MemoryTree();
    for (const { path, bytes, modifiedMs } of ofBroker) {
      disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
      disk.replace(path, bytes, modifiedMs);
    }
    return disk;
  });
  return { ...rest, disks, image: imageFromSnapshot(records, 0, 0) };
}
