import { commitOffsets, committedOffsets } from "../../admin/groups/groups.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { fetchSlice, findLeader } from "../../console/server/records/records.ts";
import type { Target } from "../../console/server/target.ts";
import type { Slice } from "../../console/shapes.ts";
import { nameOf } from "../../core/base/topic-partition.ts";

/**
 * When the program commits its offset: after processing an order, before processing it, or never.
 */
export type CommitTime = "after" | "before" | "never";

export interface KitchenRequest {
  readonly topic: string;
  readonly group: string;
  readonly saves: CommitTime;
}

const LIMITS = { bytes: 65_536, waitMs: 0, records: 1 };

/**
 * Runs a chapter's order-processing program. The program starts at its group's committed offset,
 * processes the orders one by one up to the end of the topic, and crashes on an invalid order.
 * Returns the offset at which it stopped.
 */
export async function runKitchen(target: Target, feed: ConsoleFeed, request: KitchenRequest): Promise<object> {
  const { topic, group, saves } = request;
  const ports = await target.recordPorts();
  const place = { topic, partition: 0 };
  return target.as(group, async (admin) => {
    const committed = saves === "never" ? undefined : (await committedOffsets(admin, group)).get(nameOf(place));
    let position = committed ?? null;
    const publish = (offset: number, state: "done" | "crashed", cause: string): void =>
      feed.add({ broker: -1, kind: "program", ...place, offset, cause, detail: { group, state, position } });
    const leader = await findLeader(admin, topic, 0);
    for (let offset = committed ?? 0; ; offset++) {
      let slice: Slice;
      // The response is empty while the remote store is still delivering the order.
      do slice = await fetchSlice(admin, leader, { ...place, offset }, LIMITS, ports);
      while (slice.next === offset && offset < slice.highWatermark && slice.batchError === null);
      const order = slice.records[0]?.value?.text;
      if (order === undefined || order === null) return { offset };
      const commit = async (): Promise<void> => {
        await commitOffsets(admin, group, [{ ...place, before: null, after: offset + 1 }]);
        position = offset + 1;
      };
      if (saves === "before") await commit();
      if (!/^[a-z]+$/i.test(order)) {
        publish(offset, "crashed", `${JSON.stringify(order)} is not a dish`);
        return { offset };
      }
      if (saves === "after") await commit();
      publish(offset, "done", order);
    }
  });
}
