import { recordPorts } from "../src/admin/client/record-ports.ts";
import { RecordReader } from "../src/admin/records/record-reader.ts";
import type { LibraryName } from "./clients/libraries.ts";
import type { Testbed } from "./testbed.ts";

/** The topic whose records each overwrite a draft, if the load sends drafts. */
export const COMPACTED_TOPIC: LibraryName = "librdkafka";

export function compactedConfigs(topic: string): Record<string, string> {
  return topic === COMPACTED_TOPIC ? { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01" } : {};
}

export async function untilCompacted(bed: Testbed): Promise<void> {
  if (!bed.load.topics.includes(COMPACTED_TOPIC)) return;
  await bed.query("compaction to remove drafts", async (admin) => {
    const options = { partitions: null, fromBeginning: true, follow: false, isolation: "read_uncommitted" } as const;
    let isCompacted = true;
    await new RecordReader(admin, COMPACTED_TOPIC, await recordPorts(), options).read(({ offset }) => {
      // Each partition began with a draft.
      isCompacted &&= offset > 0;
      return isCompacted;
    });
    return isCompacted;
  });
}
