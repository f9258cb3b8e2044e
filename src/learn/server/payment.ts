import { ProducerTransaction } from "../../admin/records/producer-transaction.js";
import { RecordSender } from "../../admin/records/record-sender.js";
import type { ConsoleFeed } from "../../console/server/feed/feed.js";
import type { Target } from "../../console/server/target.js";
import { announceRun, clientIdForRun } from "./story-actions.js";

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
    if (commits) await transaction.end(true);
    const state = commits ? "done" : "crashed";
    const cause = commits ? "all of it was committed" : "it had not sent everything";
    feed.add({
      broker: -1,
      kind: "program",
      ...place,
      offset,
      cause,
      detail: { name: "that pays", writes: true, state },
    });
    return { offset };
  });
}
