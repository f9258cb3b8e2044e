import { batchBytes, batchFlaw, isControl } from "../../src/core/protocol/records/batch.ts";
import { RecordCursor } from "../../src/core/protocol/records/cursor.ts";
import type { SimDisk } from "../../src/sim/disk/sim-disk.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";

/**
 * Returns the values in a topic's first partition by offset, as stored on a simulated disk. Omits
 * transaction markers. Returns null if the disk has no log for this partition.
 */
export function logOn(disk: SimDisk, topic: string): ReadonlyMap<number, string> | null {
  const directory = `/data/${topic}-0`;
  if (disk.find(directory) === null) return null;
  const values = new Map<number, string>();
  const cursor = new RecordCursor(SIM_CODECS.compression);
  for (const [name, inode] of disk.filesBelow(directory)) {
    if (!name.endsWith(".log")) continue;
    const bytes = new Uint8Array(inode.size);
    inode.read(0, bytes, 0, bytes.length);
    for (let at = 0; batchFlaw(bytes, at, bytes.length) === null; at += batchBytes(bytes, at)) {
      if (isControl(bytes, at)) continue;
      for (cursor.reset(bytes, at); cursor.next();)
        values.set(cursor.offset, new TextDecoder().decode(cursor.value ?? undefined));
    }
  }
  return values;
}
