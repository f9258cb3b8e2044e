// Compacted topics across upgrades, and next to Apache Kafka, which takes no part in the agreement on tombstones
// (decision 93).
import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { startMoves } from "../../src/admin/reassignments/execution.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { makeTopic, until, untilCoordinated, untilInSync, untilServing, withAdmin } from "../support/cluster.ts";
import { buildCommit, LAST_RELEASE } from "../support/commit-build.ts";
import { MAIN } from "../support/main-process.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { allRecords, WAIT_MS } from "../support/records.ts";

/** A commit before the last release. Its data must open, but its nodes need not work with ours. */
const EARLIER_COMMIT = "69123edb";
const TOPIC = "accounts";
const IDS = [1, 2, 3];

/** Three nodes with a compacted topic, in which each round deletes a session and aborts a change of a balance. */
class Accounts {
  readonly nodes: NodeGroup;
  private rounds = 0;

  private constructor(nodes: NodeGroup) {
    this.nodes = nodes;
  }

  static async start(t: TestContext, choosePrograms: (nodes: NodeGroup) => unknown): Promise<Accounts> {
    const { brokers, controllers } = await freePorts(3);
    const specs = IDS.map((id, at) => {
      const properties = {
        "process.roles": "broker,controller",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": IDS.map((voter) => `${voter}@127.0.0.1:${controllers[voter - 1]}`).join(),
        listeners: `PLAINTEXT://127.0.0.1:${brokers[at]},CONTROLLER://127.0.0.1:${controllers[at]}`,
        "transaction.state.log.num.partitions": "1",
        "log.cleaner.backoff.ms": "300",
      };
      return { id, port: brokers[at], properties };
    });
    const nodes = await NodeGroup.make(specs);
    t.after(() => nodes.end());
    for (const id of IDS) await nodes.format(id);
    await choosePrograms(nodes);
    await nodes.start();
    await untilServing(nodes, WAIT_MS);
    const often = { "segment.ms": "500", "delete.retention.ms": "1000", "min.cleanable.dirty.ratio": "0" };
    await makeTopic(nodes, `${TOPIC}:1:3`, { "cleanup.policy": "compact", ...often });
    await withAdmin(nodes, (admin) => untilCoordinated(admin, "bank"));
    return new Accounts(nodes);
  }

  private send(key: string, value: string | null, transaction?: ProducerTransaction): Promise<void> {
    return withAdmin(this.nodes, async (admin) => {
      const sender = new RecordSender(admin, TOPIC, await recordPorts(), 0, { transaction });
      await sender.open();
      await sender.sendTo(0, [{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }]);
    });
  }

  /** Stops a node that has the round's records, but neither their tombstone nor their marker. */
  async missRound(id: number): Promise<void> {
    const round = this.rounds++;
    await this.send(`balance-${round}`, "committed");
    await this.send(`session-${round}`, "deleted");
    await withAdmin(this.nodes, async (admin) => {
      const aborted = new ProducerTransaction(admin, "bank");
      await this.send(`balance-${round}`, "aborted", aborted);
      await this.nodes.node(id).stop(WAIT_MS);
      await aborted.end(false);
      const committed = new ProducerTransaction(admin, "bank");
      await this.send("clock", "tick", committed);
      await committed.end(true);
    });
    await this.send(`session-${round}`, null);
    await this.writeUntilGone(
      /deleted|aborted/,
      IDS.filter((other) => other !== id),
    );
  }

  async restart(id: number): Promise<void> {
    await this.nodes.node(id).start();
    for (const topic of [TOPIC, "__transaction_state"]) await untilInSync(this.nodes, topic, WAIT_MS);
  }

  writeUntilGone(pattern: RegExp, ids: readonly number[]): Promise<void> {
    return until(`nodes ${ids} have removed ${pattern}`, WAIT_MS, async () => {
      await this.send("clock", "tick");
      for (const id of ids) {
        const folder = join(this.nodes.node(id).plan.dataDir, `${TOPIC}-0`);
        for (const name of await readdir(folder))
          if (/\.log(\.swap)?$/.test(name) && pattern.test(await readFile(join(folder, name), "latin1"))) return false;
      }
      return true;
    });
  }

  /** Assigns these replicas, and lets the first one lead. */
  assign(after: readonly number[]): Promise<void> {
    return withAdmin(this.nodes, async (admin) => {
      const state = async () => (await describeTopics(admin, [TOPIC]))[0].partitions[0];
      await startMoves(admin, [{ topic: TOPIC, partition: 0, before: (await state()).replicas, after }], null);
      await until(`the replicas are ${after}`, WAIT_MS, async () => {
        const topicPartitions = [{ topic: TOPIC, partitions: [0] }];
        await (await admin.any()).call(Apis.ElectLeaders, { topicPartitions, timeoutMs: 5000 });
        const { replicas, isr, leader } = await state();
        return `${replicas}` === `${after}` && isr.length === after.length && leader === after[0];
      });
    });
  }

  /** Waits until the tombstones have gone, and asserts that each node serves only the committed balances. */
  async assertTables(): Promise<void> {
    await this.writeUntilGone(/session/, IDS);
    const expected = Array.from({ length: this.rounds }, (_, round) => `balance-${round}=committed`);
    for (const id of IDS) {
      await this.assign([id, ...IDS.filter((other) => other !== id)]);
      const records = (await allRecords(this.nodes, TOPIC, "read_committed")).filter(({ key }) => key !== "clock");
      assert.deepEqual(
        records.map(({ key, value }) => `${key}=${value}`),
        expected,
        `node ${id}`,
      );
    }
  }

  /** Lets a node fetch the whole log from `leader`. */
  async copy(id: number, leader: number): Promise<void> {
    const others = [leader, ...IDS.filter((other) => other !== id && other !== leader)];
    await this.assign(others);
    await this.assign([...others, id]);
  }
}

/** Sets the program that a node runs from its next start. */
function run(nodes: NodeGroup, id: number, main: string): void {
  const { command } = nodes.node(id);
  nodes.node(id).command = { ...command, args: command.args.with(0, main) };
}

async function startOnCommit(t: TestContext, commit: string): Promise<Accounts> {
  const { root } = await buildCommit(commit);
  return Accounts.start(t, (nodes) => IDS.map((id) => run(nodes, id, join(root, "bin", "holdfast.js"))));
}

test("a cluster of an earlier commit keeps its committed records if it is stopped, upgraded and started", async (t) => {
  const accounts = await startOnCommit(t, EARLIER_COMMIT);
  const { nodes } = accounts;
  await accounts.missRound(3);
  await accounts.restart(3);
  await Promise.all(IDS.map((id) => nodes.node(id).stop(WAIT_MS)));
  for (const id of IDS) run(nodes, id, MAIN);
  await nodes.start();
  await untilServing(nodes, WAIT_MS);
  await accounts.assertTables();
});

test("a compacted topic stays right, and loses its tombstones, at each stage of a rolling upgrade", async (t) => {
  const accounts = await startOnCommit(t, LAST_RELEASE);
  for (const id of IDS) {
    await accounts.missRound(id);
    run(accounts.nodes, id, MAIN);
    await accounts.restart(id);
    await accounts.assertTables();
    // A new node copies from an old one, and an old one from a new one.
    if (id === 1) await accounts.copy(1, 2);
    if (id === 2) await accounts.copy(3, 1);
  }
});

test("a compacted topic stays right, and loses its tombstones, whether Apache Kafka leads or follows", async (t) => {
  const accounts = await Accounts.start(t, (nodes) => nodes.setEngine(1, "kafka"));
  await accounts.assign([1, 2, 3]);
  await accounts.missRound(3);
  await accounts.writeUntilGone(/session/, [1]);
  await accounts.restart(3);
  await accounts.assertTables();
  await accounts.copy(2, 1);
  await accounts.copy(1, 3);
  await accounts.missRound(1);
  await accounts.restart(1);
  await accounts.assertTables();
});
