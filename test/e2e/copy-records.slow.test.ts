import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { committedEnds } from "../../src/admin/records/committed-ends.ts";
import { PARTITIONERS } from "../../src/admin/records/partitioners.ts";
import { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { searchRecords } from "../../src/admin/search/search-records.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import type { RecordInput } from "../../src/core/protocol/records/builder.ts";
import { makeTopic, startCluster, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

// Tests that exit code 0 of `consume` and `produce` means that nothing was dropped, changed or missed.

const DAY_MS = 86_400_000;
const SEED = Number(process.env.HOLDFAST_TEST_SEED ?? 1);

let cli: CommandLine;
let cluster: Awaited<ReturnType<typeof startCluster>>;

before(async () => {
  cli = await CommandLine.open();
  cluster = await startCluster({ brokers: 1 });
});
after(async () => {
  await cluster?.stop();
  await cli?.close();
});

function run(command: string, input: string | Uint8Array = "") {
  return cli.run([...command.split(" "), "--bootstrap-server", cluster.bootstrapServers], input);
}

async function out(command: string, input = ""): Promise<string> {
  const { code, stdout, stderr } = await run(command, input);
  assert.equal(code, 0, `${command}: ${stderr}`);
  return stdout;
}

async function assertRefused(command: string, input: string, message: RegExp): Promise<void> {
  const { code, stderr } = await run(command, input);
  assert.equal(code, 1, command);
  assert.match(stderr, message);
}

type Ending = "none" | "commit" | "abort" | "open";

async function send(topic: string, partition: number, records: readonly RecordInput[], ending: Ending): Promise<void> {
  await withAdmin(cluster, async (admin) => {
    const transaction = ending === "none" ? undefined : new ProducerTransaction(admin, crypto.randomUUID());
    const sender = new RecordSender(admin, topic, await recordPorts(), 0, { transaction });
    await sender.open();
    await sender.sendTo(partition, records);
    if (ending !== "open") await transaction?.end(ending === "commit");
  });
}

const hex = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString("hex");

function describe({ key, value, headers = [], timestamp }: RecordInput): string {
  return JSON.stringify([hex(key), hex(value), headers.map((each) => [hex(each.key), hex(each.value)]), timestamp]);
}

/** Returns all records of a topic, by partition. */
function stored(topic: string, partitions: number): Promise<string[][]> {
  return withAdmin(cluster, async (admin) => {
    const found = Array.from({ length: partitions }, (): string[] => []);
    await searchRecords(
      admin,
      topic,
      await recordPorts(),
      {},
      (each) => found[each.partition].push(describe(each)) > 0,
    );
    return found;
  });
}

/** Data that an export could mistake for its own syntax, or that text cannot hold. */
const TEXTS = [
  "",
  " ",
  "null",
  "1.50",
  '"',
  "a\r\nb\r",
  "\uFEFFa",
  "\u2028🦀",
  "\0",
  '{"base64":"AA=="}',
  '{"value":1}',
];

function drawRecord(random: SeededRandom, hasLongKeys: boolean, oddTimestamps: readonly number[]): RecordInput {
  const bytes = (length: number): Uint8Array => Uint8Array.from({ length }, () => random.below(256));
  const data = (): Uint8Array => (random.chance(0.6) ? Buffer.from(random.pick(TEXTS)) : bytes(random.below(12)));
  const orNull = (part: Uint8Array): Uint8Array | null => (random.chance(0.2) ? null : part);
  const header = () => ({ key: Buffer.from(random.pick(["a", "1", "", "ü"])), value: orNull(data()) });
  return {
    key: orNull(hasLongKeys ? bytes(8) : data()),
    value: orNull(data()),
    headers: Array.from({ length: random.below(4) }, header),
    timestamp: random.pick([Date.now() - random.below(DAY_MS), ...oddTimestamps]),
  };
}

test("`consume --json | produce --input json` reproduces what a read_committed consumer sees, or refuses", async () => {
  const outcomes = new Set<string>();
  for (let round = 0; round < 24; round++) {
    const random = new SeededRandom(SEED * 1000 + round);
    const [source, copy, context] = [`source-${round}`, `copy-${round}`, `seed ${SEED}, round ${round}`];
    const [partitions, hasLongKeys] = [1 + random.below(3), random.chance(0.3)];
    const oddTimestamps = round % 3 === 2 ? [random.pick([-1, 0, Date.now() - 30 * DAY_MS])] : [];
    const configs = random.pick<Record<string, string>>([{}, { "retention.ms": "-1" }, {}]);
    if (round % 8 === 7) configs["message.timestamp.type"] = "LogAppendTime";
    await makeTopic(cluster, `${source}:${partitions}:1`, { "retention.ms": "-1" });
    await makeTopic(cluster, `${copy}:${partitions}:1`, configs);
    const expected = Array.from({ length: partitions }, (): string[] => []);
    const held = new Set<number>();
    for (let step = 0; step < 8; step++) {
      const partition = random.below(partitions);
      const ending = random.chance(0.08) ? "open" : random.pick<Ending>(["none", "commit", "abort"]);
      const records = Array.from({ length: 1 + random.below(4) }, () => drawRecord(random, hasLongKeys, oddTimestamps));
      await send(source, partition, records, ending);
      if (ending === "open") held.add(partition);
      if (ending !== "abort" && !held.has(partition)) expected[partition].push(...records.map(describe));
    }
    const exported = await run(`consume ${source} --from-beginning --json${hasLongKeys ? " --key-format long" : ""}`);
    assert.equal(exported.code, 0, exported.stderr);
    assert.equal(exported.stderr.match(/An open transaction hides/g)?.length ?? 0, held.size, context);
    const keeps = partitions > 1 ? " --keep-partitions" : "";
    const { code, stderr } = await run(`produce ${copy} --input json${keeps}`, exported.bytes);
    outcomes.add(code === 0 ? "copied" : "refused");
    if (code === 0) assert.deepEqual(await stored(copy, partitions), expected, context);
    else {
      assert.ok(oddTimestamps.length > 0 || "message.timestamp.type" in configs, `${context}: ${stderr}`);
      assert.match(stderr, /--new-timestamps/, context);
    }
  }
  assert.equal(outcomes.size, 2);
});

test("an import that the topic would not keep is refused before the topic is created", async () => {
  const old = JSON.stringify({ value: "tea", partition: 1, timestamp: Date.now() - 8 * DAY_MS });
  await assertRefused("produce history --input json", old, /^holdfast: line 1: .*expire at once.*\n.*--accept-expiry/);
  await assertRefused("produce history --input json --keep-partitions --accept-expiry", old, /no partition 1/);
  await assertRefused("produce history --key k --tombstone", "", /does not exist, so a tombstone would delete nothing/);
  assert.doesNotMatch(await out("topic list"), /history/);
  await out("produce history --input json --new-timestamps", old);
  assert.equal(await out("consume history --since 1h"), "tea\n");
  await out("produce history --input json --accept-expiry", old);
  await makeTopic(cluster, "states:1:1", { "cleanup.policy": "compact" });
  await out("produce states --input json", old.replace("{", '{"key":"k",'));
});

test("`produce` replaces and deletes the keys of a topic that librdkafka's partitioner wrote", async () => {
  await makeTopic(cluster, "users:4:1", { "cleanup.policy": "compact" });
  const keys = ["ann", "bob", "cy", "dee", "eve", "fay"];
  const lines = (value: string): string => keys.map((key) => `${key}=${value}\n`).join("");
  await out("produce users --key-separator = --partitioner crc32", lines("old"));
  await out("produce users --key-separator =", lines("new"));
  for (const key of keys) await out(`produce users --tombstone --key ${key}`);
  const records = (await out("consume users --from-beginning --json"))
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  assert.equal(records.length, 3 * keys.length);
  for (const { key, partition } of records) assert.equal(partition, PARTITIONERS.crc32(Buffer.from(key), 4), key);
  await assertRefused("produce users --tombstone --key Ann", "", /would delete nothing\.\n.*--partition/);
  await out("produce users --tombstone --key Ann --partition 0");
});

test("`consume` does not end with 0 if it has missed records or its target", async () => {
  await makeTopic(cluster, "short:1:1");
  await out('produce short {"n":0} {"n":1} {"n":2} text');
  await out("consume short --from-beginning --group late --max-messages 1");
  await out("topic delete-records short --before-offset 2 --yes");
  await assertRefused("consume short --partition 0 --offset 1", "", /before offset 2 were deleted/);
  await assertRefused("consume short --partition 0 --offset 5", "", /next offset of short-0 is only 4/);
  await assertRefused("consume short --partition 0 --partition 3 --from-beginning", "", /no partition 3/);
  const late = await run("consume short --from-beginning --group late");
  assert.deepEqual([late.code, late.stdout], [5, '{"n":2}\ntext\n']);
  assert.match(late.stderr, /Skipped offset 1 of short-0/);
  const search = "consume short --from-beginning --where json.n>0";
  assert.equal((await run(search)).code, 5);
  assert.equal(await out(`${search} --accept-incomplete`), '{"n":2}\n');
});

test("`recover export` leaves out aborted records, and reports a transaction whose end it does not know", async () => {
  await makeTopic(cluster, "ledger:1:1");
  for (const ending of ["commit", "abort"] as const)
    await send("ledger", 0, [{ key: null, value: Buffer.from(ending) }], ending);
  await withAdmin(cluster, (admin) => committedEnds(admin, [{ topic: "ledger", partition: 0 }]));
  await send("ledger", 0, [{ key: null, value: Buffer.from("open") }], "open");
  await assertRefused(
    "consume ledger --partition 0 --offset 2 --max-messages 1",
    "",
    /no committed record at offset 2/,
  );
  const exporting = ["recover", "export", `${cluster.brokers[0].plan.dataDir}/ledger-0`];
  const { code, stdout, stderr } = await cli.run(exporting);
  assert.deepEqual([code, stdout], [5, "commit\n"]);
  assert.match(stderr, /1 record of aborted transactions.*\n.*1 record of transactions that are still open/);
  assert.equal(await cli.out(...exporting, "--isolation", "read_uncommitted"), "commit\nabort\nopen\n");
});
