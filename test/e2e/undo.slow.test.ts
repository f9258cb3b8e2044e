import assert from "node:assert/strict";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { UndoList, UndoResult } from "../../src/admin/undo.ts";
import type { CopyList } from "../../src/admin/undo-reports.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { makeTopic, restartStopped, startCluster, until, untilServing } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { unlessAllVariants } from "../support/variants.ts";

// Makes each mistake on broker processes while a transactional producer writes, and undoes it with the command.

const SEGMENTS = { "internal.segment.bytes": "20000" };
const KINDS = {
  plain: SEGMENTS,
  compacted: { ...SEGMENTS, "cleanup.policy": "compact,delete", "min.cleanable.dirty.ratio": "0" },
  tiered: { ...SEGMENTS, "remote.storage.enable": "true", "local.retention.bytes": "1" },
};
const MISTAKES = ["deleted", "recreated", "shortened"] as const;
/** The gate has each mistake and each kind of topic once. */
const IN_GATE = ["deleted plain", "recreated compacted", "shortened tiered"];

let cli: CommandLine;
let cluster: LocalCluster;

before(async () => {
  cli = await CommandLine.open();
  await mkdir(join(cli.scratch, "store"));
  const properties = {
    "auto.create.topics.enable": "false",
    "offsets.topic.num.partitions": "3",
    "transaction.state.log.num.partitions": "3",
    "log.retention.check.interval.ms": "200",
    "log.cleaner.backoff.ms": "200",
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": "200",
    "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
    "rsm.config.dir": join(cli.scratch, "store"),
  };
  cluster = await startCluster({ dataDir: join(cli.scratch, "data"), properties });
});
after(async () => {
  await cluster?.stopNow();
  await cli?.close();
});

function out(...args: string[]): Promise<string> {
  return cli.out(...args, "--bootstrap-server", cluster.bootstrapServers);
}

async function json<T>(...args: string[]): Promise<T> {
  return JSON.parse(await out(...args, "--json")) as T;
}

/** Writes transactions to two partitions, and aborts every third. It ends at `stop`, or at its first error. */
function startLoad(topic: string) {
  /** The values that were committed or aborted, by "partition offset". */
  const committed = new Map<string, { readonly key: string; readonly value: string }>();
  const aborted = new Set<string>();
  const producer = kafkaJs(cluster.bootstrapServers).producer({
    transactionalId: topic,
    idempotent: true,
    maxInFlightRequests: 1,
    retry: { retries: 3, initialRetryTime: 50 },
  });
  let isStopped = false;
  async function run(): Promise<void> {
    await producer.connect();
    for (let round = 0; !isStopped; round++, await setImmediate()) {
      const transaction = await producer.transaction();
      const key = round % 2 === 0 ? "hot" : `key ${round}`;
      const value = `${round} `.padEnd(900, "-");
      try {
        const sent = await transaction.send({
          topic,
          messages: [0, 1].map((partition) => ({ partition, key, value })),
        });
        if (round % 3 === 2) aborted.add(value);
        await (round % 3 === 2 ? transaction.abort() : transaction.commit());
        if (round % 3 === 2) continue;
        for (const { partition, baseOffset } of sent) committed.set(`${partition} ${baseOffset}`, { key, value });
      } catch {
        // The topic is gone. The next producer with this id ends the transaction.
        return;
      }
    }
  }
  const running = run();
  const stop = async (): Promise<void> => {
    isStopped = true;
    await running;
    await producer.disconnect();
    const successor = kafkaJs(cluster.bootstrapServers).producer({ transactionalId: topic });
    await successor.connect();
    // kafkajs requests the producer's id only here, which aborts the transaction that the load has left open.
    await successor.transaction();
    await successor.disconnect();
  };
  return { committed, aborted, stop };
}

/** Returns the committed values of a topic by "partition offset". */
async function consume(topic: string): Promise<Map<string, string>> {
  const lines = (await out("consume", topic, "--from-beginning", "--isolation", "read_committed", "--json"))
    .split("\n")
    .filter(Boolean);
  const records = lines.map((line) => JSON.parse(line) as { partition: number; offset: number; value: string });
  return new Map(records.map(({ partition, offset, value }) => [`${partition} ${offset}`, value]));
}

for (const mistake of MISTAKES) {
  for (const [kind, configs] of Object.entries(KINDS)) {
    const options = IN_GATE.includes(`${mistake} ${kind}`) ? {} : { skip: unlessAllVariants };
    test(`a ${kind} topic that is ${mistake} under load is undone with a broker down`, options, async (context) => {
      const topic = await makeTopic(cluster, `${mistake}-${kind}:2:3`, configs);
      const load = startLoad(topic);
      context.after(async () => {
        await restartStopped(cluster);
        await untilServing(cluster);
      });
      await until("several segments are full", 120_000, async () => load.committed.size >= 100);
      await out("group", "reset", `${topic}-readers`, "--topic", topic, "--to-offset", "40", "--create", "--force");
      if (mistake === "shortened") {
        await out("topic", "alter", topic, "--config", "retention.ms=1");
        await until("records are removed from both partitions", 120_000, async () => {
          const entry = (await json<UndoList>("undo")).entries.find((each) => each.topic === topic);
          return entry?.partitions.every(({ to }) => to > 0) === true;
        });
        await out("topic", "alter", topic, "--config", "retention.ms=-1");
      } else await out("topic", "delete", topic);
      await load.stop();
      if (mistake === "recreated") await makeTopic(cluster, `${topic}:1:3`);
      const live = mistake === "shortened" ? await consume(topic) : new Map<string, string>();
      cluster.brokers[MISTAKES.indexOf(mistake)].kill();

      // The killed broker may have coordinated an aborted transaction, whose outcome is then unknown.
      const flags = ["--accept-loss", ...(mistake === "recreated" ? ["--replace"] : [])];
      const result = await json<UndoResult & { id: string }>("undo", "restore", topic, ...flags);
      assert.deepEqual(result.groups, mistake === "shortened" ? [] : [`${topic}-readers`]);
      assert.deepEqual(result.missing, []);
      assert.match(await out("undo", "restore", result.id, "--accept-loss"), /has been restored already/);
      const found = new Map([...live, ...(await consume(result.topic))]);
      for (const [place, { key, value }] of load.committed)
        if (kind !== "compacted" || key !== "hot" || found.has(place)) assert.equal(found.get(place), value, place);
      assert.deepEqual(
        [...found.values()].filter((value) => load.aborted.has(value)),
        [],
      );
    });
  }
}

test("a producer and a consumer keep running while their recreated topic is replaced", async (context) => {
  const topic = await makeTopic(cluster, "replaced:1:3");
  const kafka = kafkaJs(cluster.bootstrapServers);
  const producer = kafka.producer({ idempotent: true });
  // Once it is removed, kafkajs may join twice and forget a member, whose session the group then waits for.
  const timing = { heartbeatInterval: 200, sessionTimeout: 6000, maxWaitTimeInMs: 100 };
  const consumer = kafka.consumer({ groupId: "behind", ...timing });
  context.after(() => Promise.all([producer.disconnect(), consumer.disconnect()]));
  const send = (...values: string[]) => producer.send({ topic, messages: values.map((value) => ({ value })) });
  const read = new Set<string>();
  await producer.connect();
  await send("old 0", "old 1", "old 2", "old 3");
  await out("group", "reset", "behind", "--topic", topic, "--to-offset", "1", "--create");
  await out("topic", "delete", topic);
  await makeTopic(cluster, `${topic}:1:3`);
  await send("interim 0", "interim 1", "interim 2");
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async ({ message }) => void read.add(String(message.value)) });
  await until("the consumer has read the recreated topic", 60_000, async () => read.has("interim 2"));

  await out("undo", "restore", topic, "--replace");
  await send("new");
  const expected = ["old 1", "old 2", "old 3", "new"];
  await until("the consumer has skipped nothing", 120_000, async () => expected.every((value) => read.has(value)));
  assert.ok(!read.has("old 0"));
});

test("delete-records explains why a compacted topic keeps its records", async () => {
  const topic = await makeTopic(cluster, "table:1:3");
  await out("topic", "alter", topic, "--config", "cleanup.policy=compact");
  await out("produce", topic, "--key", "k", "v");
  const args = ["topic", "delete-records", topic, "--all", "--yes", "--bootstrap-server", cluster.bootstrapServers];
  assert.match((await cli.run(args)).stderr, /cleanup\.policy=compact\. Write a tombstone/);
});

test("the commands list, explain and purge what is kept", async () => {
  const topic = await makeTopic(cluster, "secret:1:3");
  const run = (...args: string[]) => cli.run([...args, "--bootstrap-server", cluster.bootstrapServers]);
  await cli.run(["produce", topic, "--bootstrap-server", cluster.bootstrapServers], "one\ntwo\nthree\n");
  await out("topic", "delete-records", topic, "--before-offset", "2", "--yes");
  await out("topic", "delete", topic);
  const listed = await out("undo");
  assert.match(listed, /-deleted +secret +topic deleted +User:ANONYMOUS at 127\.0\.0\.1 +\S+Z +1 /);
  assert.match(listed, /-removed +secret +records deleted +User:ANONYMOUS at 127\.0\.0\.1 +\S+Z +2 /);
  assert.match((await run("undo", "restore", topic)).stderr, /Several things are kept of secret.*Give the id/s);
  const id = /(\w+-deleted) +secret/.exec(listed)?.[1] ?? "";
  assert.match(
    (await run("undo", "restore", id, "--as", "__consumer_offsets")).stderr,
    /is the name of an internal topic/,
  );
  assert.match((await run("undo", "purge", topic)).stderr, /--yes/);
  assert.match(await out("undo", "purge", topic, "--yes"), /Purged/);
  assert.match((await run("undo", "restore", topic)).stderr, /Nothing is kept of secret/);
});

test("the commands that the list of copies names export, restore and erase them", async () => {
  const topic = await makeTopic(cluster, "ledger:1:3");
  const run = (...args: string[]) => cli.run([...args, "--bootstrap-server", cluster.bootstrapServers]);
  const copyOf = async (kind: string) =>
    (await json<CopyList>("undo", "copies", topic)).copies.find((each) => each.kind === kind && each.bytes > 0);
  await out("produce", topic, "entry");
  await out("topic", "reassign", topic, "--brokers", "1,2", "--replication-factor", "2");
  await out("topic", "alter", topic, "--config", "segment.ms=1");
  await out("produce", topic, "later");
  await out("topic", "delete-records", topic, "--before-offset", "1", "--yes");
  await until("the segment is kept", 30_000, async () => (await copyOf("removed")) !== undefined);
  const [spare, removed] = [await copyOf("spare"), await copyOf("removed")];
  assert.ok(spare?.commands.erase && removed?.commands.restore);
  const listed = await out("undo", "copies", topic);
  assert.match(
    listed,
    /^spare: .*moved.*\n.*\n +3 +ledger-0 +0 +\d+ B +\S+Z +\S+-stray\n +Export: .*\n.*\n +Erase: .*undo erase/m,
  );
  for (const { commands } of [spare, removed]) assert.match(await cli.out(...(commands.export ?? [])), /^entry$/m);
  assert.match(await out(...removed.commands.restore), /Restored ledger-restored: 1 offset/);
  assert.ok((await run("undo", "purge", topic)).stdout.includes(spare.path), "a purge names all that it would erase");
  assert.match((await run("undo", "erase", removed.path, "--broker", `${removed.broker}`)).stderr, /undo purge ledger/);
  assert.match((await run("undo", "erase", spare.path, "--broker", "1")).stderr, /Broker 1 has no retained copy in/);
  assert.match((await run(...spare.commands.erase)).stderr, /--yes/);
  await out(...spare.commands.erase, "--yes");
  assert.equal(await copyOf("spare"), undefined);
});
