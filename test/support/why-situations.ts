// Situations with a known cause for a missing record, for testing `why` on simulated brokers.

import type { Admin } from "../../src/admin/admin.ts";
import { deleteGroup } from "../../src/admin/groups/groups.ts";
import { deleteRecords, planDeletion } from "../../src/admin/records/delete-records.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { Explanation } from "../../src/admin/reports.ts";
import type { Cause } from "../../src/admin/why/why-causes.ts";
import type { Protocol, ScriptedConsumer } from "./scripted-consumer.ts";

type Reason = Explanation["reason"];

/** A topic with records, and a consumer that has not joined its group yet. */
export interface Stage {
  readonly admin: Admin;
  readonly topic: string;
  readonly group: string;
  readonly protocol: Protocol;
  readonly consumer: ScriptedConsumer;
  /** Offset of a record in the log. At least one record precedes it. */
  readonly offset: number;
  /** Returns the offset after the last acknowledged record. */
  end(): number;
  /** Returns another consumer of the same group. */
  newConsumer(): Promise<ScriptedConsumer>;
  /** Repeats `step` until `why` has answered. */
  keepDoing(step: () => Promise<unknown>): void;
}

/** The truth about a situation. */
export interface Truth {
  readonly cause: Cause | Reason;
  /** The only reason that describes the situation correctly. */
  readonly reason: Reason;
  /** Offset to ask about; default: `Stage.offset`. */
  readonly offset?: number;
}

export const RECORD = { key: null, value: Uint8Array.of(1) };

/** Joins the group, and commits `committed` unless it is null. */
async function join({ consumer, topic }: Stage, committed: number | null): Promise<void> {
  await consumer.join(topic);
  if (committed !== null) await consumer.commit(topic, committed);
}

/** Returns a situation in which the consumer stays at `committed` because of `cause`. */
function standstill(cause: Cause, committed: (offset: number) => number | null) {
  return async (stage: Stage): Promise<Truth> => {
    const at = committed(stage.offset);
    await join(stage, at);
    if (stage.protocol !== "manual") return { cause, reason: at === null ? "nothing-committed" : "stuck" };
    return { cause: "manual-assignment", reason: at === null ? "no-group" : "no-members" };
  };
}

/** Returns a situation in which the consumer has committed beyond the record because of `cause`. */
function passed(cause: Cause) {
  return async (stage: Stage): Promise<Truth> => {
    await join(stage, stage.end());
    stage.keepDoing(() => stage.consumer.commit(stage.topic, stage.end()));
    return { cause, reason: "already-read" };
  };
}

/** Writes one record in a new transaction. */
async function writeInTransaction({
  admin,
  topic,
}: Stage): Promise<{ transaction: ProducerTransaction; offset: number }> {
  const transaction = new ProducerTransaction(admin, topic);
  const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), 0, { transaction });
  await sender.open();
  const [{ baseOffset: offset }] = await sender.sendTo(0, [RECORD]);
  return { transaction, offset };
}

export const SITUATIONS: Readonly<Record<string, (stage: Stage) => Promise<Truth>>> = {
  "a healthy consumer keeps up": passed("processed"),
  "latest skipped the record, and later records were committed": passed("skipped-by-latest"),
  "an offset reset skipped the record": passed("skipped-by-seek"),
  "the handler failed after an automatic commit": passed("committed-unprocessed"),
  "latest skipped the record, and nothing was committed": standstill("skipped-by-latest", () => null),
  "the handler throws on the first record": standstill("failing-handler", () => null),
  "the handler throws on this record": standstill("failing-handler", (offset) => offset),
  "the handler blocks on an earlier record": standstill("slow-handler", (offset) => offset - 1),
  "the consumer has stopped committing": standstill("not-committed", () => 0),
  "the consumer's fetches are delayed": standstill("request-problem", (offset) => offset),
  "the consumer has crashed": standstill("consumer-gone", (offset) => offset),
  "no consumer was started": async () => ({ cause: "not-running", reason: "no-group" }),
  "the record has not been written": async () => ({ cause: "not-written", reason: "not-written", offset: 1e9 }),

  async "the consumer was closed"(stage) {
    await join(stage, stage.offset);
    await stage.consumer.close();
    const isStatic = stage.protocol.endsWith("static");
    return isStatic ? { cause: "consumer-gone", reason: "stuck" } : { cause: "not-running", reason: "no-members" };
  },

  async "the group was deleted"(stage) {
    // A static member cannot leave, so the offset is committed without one.
    await stage.consumer.commit(stage.topic, 0);
    await deleteGroup(stage.admin, stage.group);
    return { cause: "group-deleted", reason: "no-group" };
  },

  async "the consumer works through earlier records"(stage) {
    const sender = new RecordSender(stage.admin, stage.topic, await stage.admin.runtime.recordPorts(), 0);
    await sender.open();
    const [{ baseOffset }] = await sender.sendTo(0, Array(100).fill(RECORD));
    let position = 0;
    await join(stage, position);
    stage.keepDoing(() => stage.admin.runtime.pause(50).then(() => stage.consumer.commit(stage.topic, ++position)));
    const offset = baseOffset + 99;
    if (stage.protocol === "manual") return { cause: "manual-assignment", reason: "no-members", offset };
    return { cause: "behind", reason: "behind", offset };
  },

  async "the consumer subscribes to another topic"({ consumer, protocol }) {
    await consumer.join("other");
    if (protocol === "manual") return { cause: "manual-assignment", reason: "no-group" };
    return { cause: "not-subscribed", reason: "not-assigned" };
  },

  async "a blocked member holds up a rebalance"(stage) {
    const truth = await standstill("slow-handler", (offset) => offset)(stage);
    const joining = (await stage.newConsumer()).join(stage.topic);
    if (!stage.protocol.startsWith("classic")) return joining.then(() => truth);
    // The newcomer waits until its connection is closed.
    joining.catch(() => undefined);
    await stage.admin.runtime.pause(300);
    return { ...truth, reason: "rebalancing" };
  },

  async "the assignment has a format of its own"(stage) {
    if (!stage.protocol.startsWith("classic")) return standstill("slow-handler", () => 0)(stage);
    await stage.consumer.join(stage.topic, Uint8Array.of(0, 0, 127, 1, 2));
    return { cause: "slow-handler", reason: "undetermined" };
  },

  async "a wrong offset was committed"(stage) {
    await join(stage, 1e9);
    return { cause: "wrong-commit", reason: "offset-beyond-log" };
  },

  async "the record was deleted"(stage) {
    await deleteBefore(stage, stage.offset + 1);
    return { cause: "deleted", reason: "deleted" };
  },

  async "latest skipped the record, because the committed offset was deleted"(stage) {
    await deleteBefore(stage, stage.offset);
    return standstill("skipped-by-latest", () => 0)(stage);
  },

  async "a consumer with read_committed waits for a transaction"(stage) {
    const { offset } = await writeInTransaction(stage);
    await join(stage, offset);
    return { cause: "transaction-open", reason: "transaction-open", offset };
  },

  async "a consumer with read_uncommitted fails behind an open transaction"(stage) {
    await writeInTransaction(stage);
    const sender = new RecordSender(stage.admin, stage.topic, await stage.admin.runtime.recordPorts(), 0);
    await sender.open();
    const [{ baseOffset: offset }] = await sender.sendTo(0, [RECORD]);
    return { ...(await standstill("failing-handler", () => offset)(stage)), offset };
  },

  async "the record's transaction is aborted while `why` watches"(stage) {
    const { transaction, offset } = await writeInTransaction(stage);
    await join(stage, offset);
    const aborting = stage.admin.runtime.pause(150).then(() => transaction.end(false));
    // Without members, there is nothing to watch.
    if (stage.protocol === "manual") await aborting.then(() => stage.admin.runtime.pause(200));
    return { cause: "aborted", reason: "aborted", offset };
  },
};

async function deleteBefore({ admin, topic }: Stage, offset: number): Promise<void> {
  await deleteRecords(admin, await planDeletion(admin, topic, null, { kind: "offset", offset }));
}
