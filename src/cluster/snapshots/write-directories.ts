import { closeSync, openSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { MetadataFloors } from "../../core/metadata/restored-metadata.ts";
import { adoptCopy } from "../../core/storage/directories/previous-run.ts";
import { NodeCompression } from "../../runtime/codecs/compression.ts";
import { loadDigest } from "../../runtime/codecs/digest.ts";
import { modesAt } from "../../runtime/disk/file-modes.ts";
import { makeDirectories } from "../../runtime/disk/make-directories.ts";
import { MemoryDisk } from "../../runtime/disk/memory-disk.ts";
import { bootId } from "../../runtime/time/boot-id.ts";
import type { SkippingClock } from "../../runtime/time/skipping-clock.ts";
import type { BrokerPlan } from "../plan.ts";
import { type ClusterSnapshot, memoryDirectoryOf, restoredDisks } from "./cluster-snapshot.ts";

/** Writes the files of a snapshot into the log directories of brokers that are not running yet. */
export function writeDirectories(
  snapshot: ClusterSnapshot,
  brokers: readonly BrokerPlan[],
  clock: SkippingClock,
): void {
  const ports = { clock, digest: loadDigest(), compression: new NodeCompression() };
  restoredDisks(snapshot, new MetadataFloors(), ports).forEach((tree, index) => {
    const root = memoryDirectoryOf(index + 1);
    const disk = new MemoryDisk(bootId());
    disk.restore(tree);
    adoptCopy(disk, root);
    for (const [path, file] of tree.filesBelow(root)) {
      const target = join(brokers[index].dataDir, path.slice(root.length));
      makeDirectories(dirname(target));
      const descriptor = openSync(target, "w", modesAt(target).file);
      try {
        // Unlike `writeSync`, this continues after a short write, so a full disk is an error.
        for (const piece of file.pieces()) writeFileSync(descriptor, piece);
      } finally {
        closeSync(descriptor);
      }
    }
  });
}
