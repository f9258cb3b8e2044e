import { LATEST, offsetsAt } from "../../admin/records/partition-offsets.ts";
import { ProducerTransaction } from "../../admin/records/producer-transaction.ts";
import { RecordSender } from "../../admin/records/record-sender.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import type { Target } from "../../console/server/target.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { waitUntil } from "./chapter-topics.ts";
import { announceRun, clientIdForRun } from "./story-actions.ts";

/**
 * Transactional id of the program. It never changes, so a restarted program aborts the transaction
 * that it left open.
 */
const TRANSACTIONAL_ID = "breakdown-bank";

export interface PaymentRequest {
  readonly topic: string;
  /** Values of the messages in the transaction, in order. */
  readonly values: readonly string[];
  /** Id of the producer run for each message. */
  readonly runs: readonly string[];
  /**
   * Whether the program commits the transaction. If false, the program crashes after sending the
   * messages and leaves the transaction open.
   */
  readonly commits: boolean;
}

/**
 * Runs a chapter's program, which sends several messages in one transaction. Returns the offset of
 * the last message.
 */
export async function runPayment(target: Target, feed: ConsoleFeed, request: PaymentRequest): Promise<object> {
  const { topic, values, runs, commits } = request;
  const place = { topic, partition: 0 };
  const client = clientIdForRun(runs[0]);
  const ports = await target.recordPorts();
  return target.as(client, async (admin) => {
    const transaction = new ProducerTransaction(admin, TRANSACTIONAL_ID);
    const sender = new RecordSender(admin, topic, ports, 0, { transaction });
    await sender.open();
    let offset = -1;
    for (const [index, text] of values.entries()) {
      const value = new TextEncoder().encode(text);
      const crc = ports.digest.crc32c(value, 0, value.length);
      const detail = { run: runs[index], client, acks: -1, bytes: value.length, crc };
      announceRun(feed, place, detail, { value: text, key: null });
      const [sent] = await sender.sendTo(0, [{ key: null, value }]);
      offset = sent.baseOffset;
    }
    if (commits) {
      await transaction.end(true);
      // The coordinator responds before it has written the marker.
      await waitUntil(admin, "the transaction's marker is written", async () => {
        const stable = await offsetsAt(admin, [place], LATEST, "read_committed");
        return (stable.get(nameOf(place)) ?? -1) > offset;
      });
    }
    const state = commits ? "done" : "crashed";
    const cause = commits ? "committed its transaction" : "crashed before its commit";
    feed.add({
      broker: -1,
      kind: "program",
      ...place,
      cause,
      detail: { name: "The payment program", state },
    });
    return { offset };
  });
}
