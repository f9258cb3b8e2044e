import { type Admin, findController } from "../../admin/admin.ts";
import { fetchPartition, recordsIn } from "../../admin/records/fetch-records.ts";
import type { Isolation } from "../../admin/records/isolation.ts";
import { LATEST, offsetsAt } from "../../admin/records/partition-offsets.ts";
import type { ConsoleFeed, ReportedEvent } from "../../console/server/feed/feed.ts";
import { findLeader } from "../../console/server/records/records.ts";
import type { Target } from "../../console/server/target.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { batchBytes, isControl, isTransactional, producerId } from "../../core/protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../core/protocol/records/control.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { runningBrokers, waitUntil } from "./chapter-topics.ts";

type Findings = Pick<ReportedEvent, "offset" | "leader" | "epoch" | "detail">;

const MAX_LOG_BYTES = 65_536;

/** Asks the brokers for a state that their events do not report, and publishes it as a `program` event. */
export async function runInspector(target: Target, feed: ConsoleFeed, topic: string, name: string): Promise<void> {
  if (name !== "quorum" && name !== "transactions")
    throw new Failure(`Only quorum and transactions can be inspected, not ${JSON.stringify(name)}.`);
  const found = await target.as("inspector", (admin) =>
    name === "quorum" ? inspectQuorum(target, admin) : inspectTransactions(admin, topic),
  );
  feed.add({ broker: -1, kind: "program", topic, ...found, detail: { ...found.detail, name, state: "inspected" } });
}

/**
 * Returns the active controller and the voters that follow it in its epoch. Waits for an election if a
 * majority is running.
 */
async function inspectQuorum(target: Target, admin: Admin): Promise<Findings> {
  let found: Findings = {};
  await waitUntil(admin, "the controllers have settled", async () => {
    const running = runningBrokers(target);
    const view = await findController(admin).catch((error: unknown) => {
      if (error instanceof NoResponseFailure) return null;
      throw error;
    });
    const quorum = view?.quorum ?? null;
    if (quorum === null) {
      found = { leader: -1 };
      return view !== null && running.length * 2 <= target.localIds.length;
    }
    const votes = quorum.currentVoters
      .filter(({ replicaId, logEndOffset }) => logEndOffset >= 0 && running.includes(replicaId))
      .map(({ replicaId }) => replicaId);
    found = { leader: quorum.leaderId, epoch: quorum.leaderEpoch, detail: { votes: votes.join() } };
    return votes.length === running.length && votes.length * 2 > quorum.currentVoters.length;
  });
  return found;
}

/** Returns the last stable offset, the state of each offset, and the offsets that each kind of consumer gets. */
async function inspectTransactions(admin: Admin, topic: string): Promise<Findings> {
  const ports = await admin.runtime.recordPorts();
  const leader = await findLeader(admin, topic, 0);
  const start = { topic, partition: 0, offset: 0 };
  const read = async (isolation: Isolation) => {
    const limits = { bytes: MAX_LOG_BYTES, waitMs: 0, isolation };
    const { records, aborted } = await fetchPartition(admin, leader, start, limits);
    const offsets = recordsIn(records, 0, MAX_LOG_BYTES, ports, aborted).records.map(({ offset }) => offset);
    return { batches: records ?? new Uint8Array(0), offsets: offsets.join() };
  };
  const all = await read("read_uncommitted");
  const stable = await read("read_committed");
  const lastStable = await offsetsAt(admin, [{ topic, partition: 0 }], LATEST, "read_committed");
  const states = offsetStates(all.batches, new RecordCursor(ports.compression)).join();
  return {
    offset: lastStable.get(nameOf(start)) ?? 0,
    detail: { states, read_uncommitted: all.offsets, read_committed: stable.offsets },
  };
}

/** Returns for each record whether it is plain, open, committed or aborted, or a commit or abort marker. */
function offsetStates(batches: Uint8Array, cursor: RecordCursor): string[] {
  const records: { readonly producer: number; state: string }[] = [];
  const { length } = batches;
  for (let at = 0; at + 12 <= length && at + batchBytes(batches, at) <= length; at += batchBytes(batches, at)) {
    const producer = producerId(batches, at);
    for (cursor.reset(batches, at); cursor.next();) {
      if (!isControl(batches, at)) {
        records.push({ producer, state: isTransactional(batches, at) ? "open" : "plain" });
        continue;
      }
      const isCommit = parseControlType(cursor.key) === ControlType.COMMIT;
      for (const each of records)
        if (each.producer === producer && each.state === "open") each.state = isCommit ? "committed" : "aborted";
      records.push({ producer, state: isCommit ? "commit" : "abort" });
    }
  }
  return records.map(({ state }) => state);
}
