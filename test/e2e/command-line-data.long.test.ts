import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { MAIN, type Outcome, type Running } from "../support/main-process.ts";
import { unlessOnWindows } from "../support/windows.ts";

// Tests the group, config, record and trace commands on one cluster, including every kind of
// invalid input.

let cli: CommandLine;
let cluster: Running;
let servers = "";

before(async () => {
  cli = await CommandLine.open();
  cluster = cli.start(["up", "--any-port", "--no-console", "--json", "--topic", "orders:3:3"]);
  const [ready] = await cluster.lines(1);
  servers = (JSON.parse(ready) as { bootstrapServers: string }).bootstrapServers;
});
after(async () => {
  cluster?.child.kill("SIGTERM");
  await cluster?.ended;
  await cli?.close();
});

async function json(...args: string[]): Promise<unknown[]> {
  const text = await cli.out(...args, "--json");
  return text
    .trim()
    .split("\n")
    .map((each) => JSON.parse(each) as unknown);
}

function assertRejected(outcome: Outcome, code: number, message: RegExp): void {
  assert.equal(outcome.code, code, outcome.stderr);
  assert.match(outcome.stderr, message);
  assert.equal(outcome.stdout, "");
  assert.doesNotMatch(outcome.stderr, /\n\s+at |bug in Holdfast/, "no stack trace");
}

interface Position {
  readonly partition: number;
  readonly before: number | null;
  readonly after: number;
}

test("a consumer group resumes from its committed offsets, including those set by `group reset`", async () => {
  await cli.out("produce", "orders", "--partition", "0", "a", "b", "c");
  const read = ["consume", "orders", "--group", "turns", "--from-beginning"];
  assert.equal(await cli.out(...read, "--max-messages", "2"), "a\nb\n");
  assert.equal(await cli.out(...read), "c\n");
  assert.equal(await cli.out(...read), "");
  const [[described]] = (await json("group", "describe", "turns")) as [{ state: string; offsets: { lag: number }[] }][];
  assert.equal(described.state, "Empty");
  assert.deepEqual(
    described.offsets.map(({ lag }) => lag),
    [0, 0, 0],
  );

  const reset = async (...args: string[]): Promise<Position> => {
    const [{ offsets }] = (await json("group", "reset", "turns", "--topic", "orders:0", ...args)) as {
      offsets: Position[];
    }[];
    return offsets[0];
  };
  assert.equal((await reset("--shift-by", "-2", "--dry-run")).after, 1);
  assert.equal(await cli.out(...read), "", "a dry run changes nothing");
  assert.equal((await reset("--shift-by", "-2")).after, 1);
  assert.equal(await cli.out(...read), "b\nc\n");
  assert.equal((await reset("--shift-by", "-10")).after, 0, "no record lies before offset 0");
  for (const option of ["--to-offset", "--shift-by"]) {
    const beyond = await cli.run(["group", "reset", "turns", "--topic", "orders:0", option, "99"]);
    assertRejected(beyond, 1, /Offset 99 is outside orders-0, whose nearest offset is 3\.\n.*--force/);
  }
  const forced = await reset("--to-offset", "99", "--force");
  assert.deepEqual([forced.before, forced.after], [0, 3]);
  assert.equal((await reset("--to-datetime", "2020-01-01T00:00:00Z")).after, 0);
  assert.equal((await reset("--to-datetime", "2099-01-01T00:00:00Z")).after, 3);
  assert.equal((await reset("--to-earliest")).before, 3);
  assert.equal((await reset("--to-latest")).after, 3);
  await cli.out("group", "delete", "turns");
  assertRejected(await cli.run(["group", "describe", "turns"]), 1, /Group turns does not exist/);
});

test("`group create` never overwrites offsets, and `group reset` creates a missing group only with --create", async () => {
  await cli.out("group", "create", "fresh", "--topic", "orders:0", "--to-earliest");
  const again = await cli.run(["group", "create", "fresh", "--topic", "orders"]);
  assertRejected(again, 1, /^holdfast: Group fresh already has committed offsets\.\nUse `holdfast group reset`/);
  const [{ offsets }] = (await json("group", "reset", "fresh", "--topic", "orders:0", "--to-earliest")) as {
    offsets: Position[];
  }[];
  assert.equal(offsets[0].before, 0, "unchanged");

  const args = ["group", "reset", "frehs", "--topic", "orders:0", "--to-earliest"];
  assertRejected(await cli.run(args), 1, /Group frehs does not exist\.\n.*--create/);
  const { code, stderr } = await cli.run([...args, "--create"]);
  assert.equal(code, 0, stderr);
  assert.equal(stderr, "Group frehs did not exist and was created.\n");
  assert.equal((await cli.run(args)).stderr, "");
});

test("a group cannot be reset or deleted until its members have left", {
  skip: unlessOnWindows("Ctrl-C for one program"),
}, async () => {
  // The first member may join alone and own all partitions, some of which it must then give up.
  const member = ["consume", "orders", "--group", "pair", "-f"];
  const members = [cli.start(member), cli.start([...member, "--assignor", "cooperative-sticky"])];
  for (;;) {
    const { code, stdout } = await cli.run(["group", "describe", "pair", "--json"]);
    if (code !== 0) continue;
    const [{ members: found }] = JSON.parse(stdout) as { members: { partitions: unknown[] }[] }[];
    const shares = found.map(({ partitions }) => partitions.length).sort();
    if (shares.join() === "1,2") break;
  }
  assertRejected(
    await cli.run(["group", "reset", "pair", "--all-topics", "--to-earliest"]),
    1,
    /pair has active members/,
  );
  assertRejected(await cli.run(["group", "delete", "pair"]), 1, /pair has active members/);
  for (const partition of ["0", "1", "2"])
    await cli.out("produce", "orders", "--partition", partition, `to-${partition}`);
  const counts = await Promise.race([members[0].lines(1), members[1].lines(1)]);
  assert.match(counts[0], /^to-\d$/);
  for (const { child } of members) child.kill("SIGTERM");
  const outcomes = await Promise.all(members.map(({ ended }) => ended));
  assert.deepEqual(
    outcomes.map(({ code }) => code),
    [0, 0],
  );
  const [[{ state }]] = (await json("group", "describe", "pair")) as [{ state: string }][];
  assert.equal(state, "Empty", "members that left do not delay the group");
});

test("keys, headers, partitions and tombstones can be produced and consumed", async () => {
  await cli.out("topic", "create", "kinds:2:3");
  await cli.out("produce", "kinds", "--partition", "1", "--key", "k", "--header", "a=1", "--header", "b=", "value");
  await cli.out("produce", "kinds", "--key", "k", "--tombstone", "--compression", "zstd");
  const records = (await json("consume", "kinds", "--from-beginning")) as { value: string | null; headers: unknown }[];
  const [sent] = records.filter(({ value }) => value !== null);
  assert.deepEqual(sent.headers, [
    { key: "a", value: "1" },
    { key: "b", value: "" },
  ]);
  assert.equal(records.filter(({ value }) => value === null).length, 1);
  const [one] = await json("consume", "kinds", "--partition", "1", "--offset", "0", "--max-messages", "1");
  assert.equal((one as { value: string }).value, "value");
});

test("a topic's configs and partition count can be changed, subject to the broker's validation", async () => {
  await cli.out("topic", "create", "altered:1:3");
  const changed = [{ name: "retention.ms", value: "60000" }];
  assert.deepEqual(await json("topic", "alter", "altered", "--partitions", "3", "--config", "retention.ms=60000"), [
    { type: "topic", name: "altered", partitions: 3, changed },
  ]);
  const [configs] = (await json("config", "describe", "topic/altered")) as { name: string; value: string }[][];
  assert.equal(configs.find(({ name }) => name === "retention.ms")?.value, "60000");
  await cli.out("config", "delete", "topic/altered", "retention.ms");
  assert.doesNotMatch(await cli.out("config", "describe", "topic/altered"), /retention\.ms/);
  assert.match(await cli.out("config", "describe", "topic/altered", "--all"), /retention\.ms +604800000 +default/);
  assertRejected(await cli.run(["config", "alter", "topic/altered", "retention.ms=soon"]), 1, /retention\.ms/);
  assertRejected(await cli.run(["topic", "alter", "altered", "--partitions", "2"]), 1, /altered/);
  const wrong = ["topic", "alter", "altered", "--partitions", "5", "--config", "retention.ms=soon"];
  assertRejected(await cli.run(wrong), 1, /retention\.ms/);
  const [[{ partitions }]] = (await json("topic", "describe", "altered")) as [{ partitions: unknown[] }][];
  assert.equal(partitions.length, 3);
  assertRejected(await cli.run(["config", "describe", "topic/nowhere"]), 1, /nowhere/);
  assertRejected(await cli.run(["acl", "list"]), 1, /SECURITY_DISABLED/);
  const entry = ["--topic", "orders", "--principal", "User:a", "--operation", "read"];
  assertRejected(await cli.run(["acl", "create", ...entry]), 1, /SECURITY_DISABLED/);
});

test("per-client and default quotas can be set, listed and deleted", async () => {
  await cli.out(
    "quota",
    "set",
    "--user",
    "alice",
    "--client-id",
    "app",
    "producer_byte_rate=1000",
    "request_percentage=0.5",
  );
  await cli.out("quota", "set", "--client-id", "*", "consumer_byte_rate=2000");
  assert.equal(
    await cli.out("quota", "list"),
    `
client                     quota               value
client-id *                consumer_byte_rate  2000
user alice, client-id app  producer_byte_rate  1000
user alice, client-id app  request_percentage  0.5
`.trimStart(),
  );
  await cli.out("quota", "delete", "--user", "alice", "--client-id", "app", "producer_byte_rate", "request_percentage");
  const limits = [{ name: "consumer_byte_rate", value: 2000 }];
  assert.deepEqual(await json("quota", "list"), [[{ clients: [{ type: "client-id", name: null }], limits }]]);
  assertRejected(await cli.run(["quota", "set", "--user", "alice", "producer_rate=5"]), 1, /producer_rate/);
  const ofDefault = ["quota", "delete", "--client-id", "app", "consumer_byte_rate"];
  assertRejected(await cli.run(ofDefault), 1, /no quota consumer_byte_rate for client-id app\..*\n.*--force/);
  await cli.out(...ofDefault, "--force");
  await cli.out("quota", "delete", "--client-id", "*", "consumer_byte_rate");
});

interface Trace {
  readonly ok: boolean;
  readonly verdict: string;
  readonly elr: readonly number[];
  readonly replicas: readonly {
    readonly holds: boolean | null;
    readonly end: number | null;
    readonly crc: string | null;
  }[];
}

test("`trace` compares a record across replicas, or explains why an offset has no record", async () => {
  await cli.out("topic", "create", "traced:1:3");
  await cli.out("produce", "traced", "one", "two");
  const [found] = (await json("trace", "traced:0@1")) as Trace[];
  assert.match(found.verdict, /^Committed\. 3 of 3/);
  assert.equal(new Set(found.replicas.map(({ crc }) => crc)).size, 1);
  assert.deepEqual([found.elr, ...found.replicas.map(({ end }) => end)], [[], 2, 2, 2]);
  const [whole] = (await json("trace", "traced")) as Trace[];
  assert.match(whole.verdict, /All 3 replicas are in sync/);
  const beyond = await cli.run(["trace", "traced:0@7"]);
  assert.equal(beyond.code, 1);
  assert.match(beyond.stdout, /Does not exist: the log ends at 2/);
  assertRejected(await cli.run(["trace", "traced:4"]), 1, /traced has no partition 4; its last partition is 0/);
  assertRejected(await cli.run(["trace", "traced@1"]), 2, /Invalid partition or record: "traced@1"/);
});

test("a traced record's journey includes the leader, every follower and the consumer, ordered by time", {
  skip: engine === "kafka" && "Apache Kafka has no event feed",
}, async () => {
  await cli.out("topic", "create", "journey:2:3");
  const [sent] = (await json("trace", "journey:1", "--send", "on its way")) as (Trace & Sent)[];
  assert.deepEqual([sent.partition, sent.offset, sent.record.value, sent.unreachableBrokers], [1, 0, "on its way", []]);
  const { leader } = sent;
  const followers = [1, 2, 3].filter((each) => each !== leader);
  const at = new Map(sent.journey.map(({ key, broker, ns }) => [key, { broker, ns }]));
  const ways = followers.flatMap((each) => [`sent-${each}`, `copied-${each}`, `told-${each}`]);
  const stops = ["received", "validated", "appended", ...ways, "committed", "acknowledged", "read"];
  assert.deepEqual([...at.keys()].sort(), stops.sort());
  const inOrder = (...keys: string[]): void => {
    const times = keys.map((key) => at.get(key)?.ns ?? Number.NaN);
    assert.deepEqual(
      times,
      times.toSorted((a, b) => a - b),
      keys.join(),
    );
  };
  for (const each of followers) {
    assert.equal(at.get(`copied-${each}`)?.broker, each);
    inOrder("received", "validated", "appended", `sent-${each}`, `copied-${each}`, `told-${each}`);
    inOrder(`sent-${each}`, "read");
  }
  inOrder("appended", "committed", "acknowledged");
  const text = await cli.out("trace", "journey", "--send", "again");
  assert.match(text, /broker \d +Acknowledgement sent +\+\d+\.\d{3} ms/);
  assert.match(text, /journey-0 at 0: Committed\. 3 of 3/);
  assertRejected(
    await cli.run(["trace", "journey:2", "--send", "x"]),
    1,
    /journey has no partition 2; its last partition is 1/,
  );
  const values = (await cli.out("consume", "journey", "--from-beginning", "--max-messages", "2")).trim().split("\n");
  assert.deepEqual(values.sort(), ["again", "on its way"]);
});

interface Sent {
  readonly partition: number;
  readonly offset: number;
  readonly leader: number;
  readonly record: { readonly value: string };
  readonly journey: readonly { readonly key: string; readonly broker: number; readonly ns: number }[];
  readonly unreachableBrokers: readonly number[];
}

test("`events` prints the events of all brokers that match the filters", {
  skip: engine === "kafka" && "Apache Kafka has no event feed",
}, async () => {
  await cli.out("topic", "create", "watched:1:3");
  const events = cli.start(["events", "--json", "--topic", "watched", "--kind", "replica-appended"]);
  // The command prints only the events that happen after it has connected to a broker.
  let received: { kind: string; topic: string; broker: number }[] = [];
  await until("both followers have reported a record", 60_000, async () => {
    await cli.out("produce", "watched", "x");
    received = (await events.lines(0)).map((each) => JSON.parse(each));
    return new Set(received.map(({ broker }) => broker)).size >= 2;
  });
  assert.ok(received.every(({ kind, topic }) => kind === "replica-appended" && topic === "watched"));
  events.child.kill("SIGTERM");
  await events.ended;
});

test("`consume` exits with code 0 when its output pipe is closed", {
  skip: unlessOnWindows("programs as shell scripts"),
}, async () => {
  const script = `"$0" "$1" consume orders -f --from-beginning --bootstrap-server ${servers} | head -n 1; echo "\${PIPESTATUS[0]}"`;
  const shell = spawn("bash", ["-c", script, process.execPath, MAIN], { stdio: ["ignore", "pipe", "inherit"] });
  let text = "";
  shell.stdout.on("data", (chunk: Buffer) => {
    text += chunk.toString();
  });
  // The command notices the closed pipe only at its next write, so keep sending records.
  const feed = (async () => {
    while (shell.exitCode === null) await cli.out("produce", "orders", "more");
  })();
  await new Promise((resolve) => shell.once("close", resolve));
  await feed;
  assert.match(text, /^a\n0\n$/);
});

for (const [args, message] of [
  [["up", "--set", "log.retention.hours=soon"], /--set log\.retention\.hours=soon: it must be a whole number/],
  [["group", "reset", "g", "--all-topics", "--to-datetime", "noon"], /--to-datetime noon: invalid time/],
] as const) {
  test(`holdfast ${args.join(" ")} fails with exit code 2 and a clear error`, async () => {
    assertRejected(await cli.run(args), 2, message);
  });
}

test("`up` merges and validates configs from --config, the environment and --set, in that order", {
  skip: engine === "kafka" && "Apache Kafka validates its own properties",
}, async () => {
  const file = join(cli.scratch, "broker.properties");
  await writeFile(file, "log.retention.hours=1\nlog.segment.bytes=2000000\nnum.partitions=2\n");
  const environment = { KAFKA_LOG_RETENTION_HOURS: "2", KAFKA_LOG_SEGMENT_BYTES: "3000000", KAFKA_NODE_ID: "7" };
  const args = ["up", "-n", "1", "--any-port", "--no-console", "--json", "--config", file];
  const up = cli.start([...args, "--set", "log.retention.hours=3"], "", environment);
  const [ready] = await up.lines(1);
  const { bootstrapServers } = JSON.parse(ready) as { bootstrapServers: string };
  const text = await cli.out("config", "describe", "broker/1", "--bootstrap-server", bootstrapServers);
  assert.match(text, /log\.retention\.hours +3 /);
  assert.match(text, /log\.segment\.bytes +3000000 /);
  assert.match(text, /num\.partitions +2 /);
  const { code, stderr } = await cli.stop(up);
  assert.equal(code, 0);
  assert.match(stderr, /Ignored, because the cluster sets them itself: KAFKA_NODE_ID\./);
  await writeFile(file, "# ours\nlog.retention.hours=1\nlog.segment.bytes=-1\n");
  assertRejected(await cli.run(["up", "--config", file]), 2, /log\.segment\.bytes=-1 \(line 3\)/);
});

test("rejected commands leave no cluster running", async () => {
  const records = (await readdir(join(cli.scratch, "holdfast"))).filter((name) => name.endsWith(".json"));
  assert.equal(records.length, 1);
});

/** Runs `produce` with the given input, and then runs `consume` from the beginning of the topic. */
async function produceAndConsume(
  topic: string,
  input: string | Uint8Array,
  produce: string[] = [],
  consume: string[] = [],
) {
  const sent = await cli.run(["produce", topic, ...produce], input);
  const read = (await cli.run(["consume", topic, "--from-beginning", ...consume])).bytes;
  return { sent, read };
}

test("produced lines are consumed byte for byte, apart from byte order marks, line endings and UTF-16 conversion", async () => {
  const latin1 = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, "latin1"));
  const excel = await produceAndConsume(
    "excel",
    latin1("\xef\xbb\xbf1;M\xfcller\r\n2;\xef\xbb\xbfBOM\r\n"),
    ["--key-separator", ";", "--partition", "0"],
    ["--key-separator", ";"],
  );
  assert.equal(excel.sent.code, 0, excel.sent.stderr);
  assert.equal(Buffer.from(excel.read).toString("latin1"), "1;M\xfcller\n2;\xef\xbb\xbfBOM\n");
  const utf16 = await produceAndConsume("utf16", Buffer.from("\uFEFFMünchen\r\n", "utf16le"));
  assert.match(utf16.sent.stderr, /UTF-16LE\. Records are sent as UTF-8/);
  assert.equal(Buffer.from(utf16.read).toString("utf8"), "München\n");
  const tab = await produceAndConsume("tab", "1\tAnna\n", ["--key-separator", "\\t"], ["--key-separator", "="]);
  assert.equal(Buffer.from(tab.read).toString(), "1=Anna\n");
});

test("`produce` stops at the first line without the key separator and reports its line number", async () => {
  const { sent, read } = await produceAndConsume("separated", "a:1\nb:2\nno separator\nd:4\n", [
    "--key-separator",
    ":",
    "--partition",
    "0",
  ]);
  assert.equal(sent.code, 1);
  assert.match(sent.stderr, /line 3: the key separator ":" is missing\.\n2 records acknowledged by/);
  assert.equal(Buffer.from(read).toString(), "1\n2\n");
});

test("`produce` fits lines into a topic's small batch limit and immediately rejects a line that cannot fit", async () => {
  await cli.out("topic", "create", "small:1", "--config", "max.message.bytes=2048");
  const numbers = Array.from({ length: 3000 }, (_, index) => `${index}\n`).join("");
  const { sent, read } = await produceAndConsume("small", numbers);
  assert.equal(sent.code, 0, sent.stderr);
  assert.equal(Buffer.from(read).toString(), numbers);
  const long = await cli.run(["produce", "small"], `short\n${"x".repeat(5000)}`);
  assert.equal(long.code, 1);
  assert.match(long.stderr, /line 2 has 5000 bytes or more: max\.message\.bytes of small is 2048/);
});

test("`produce --input json` reads the output of `consume --json`, including keys, tombstones, headers and line breaks", async () => {
  for (const topic of ["source:1", "copy:1"]) await cli.out("topic", "create", topic);
  await cli.out("produce", "source", "--key", "gone", "--tombstone");
  await cli.out("produce", "source", "--header", "a=1", "two\nlines", "\u{FEFF}marked");
  await cli.run(["produce", "source"], Uint8Array.of(0xff, 0x00, 0x80, 10));
  const all = async (topic: string) =>
    (await json("consume", topic, "--from-beginning")).map((each) => ({ ...(each as object), topic: "" }));
  const exported = await cli.out("consume", "source", "--from-beginning", "--json");
  assert.equal((await cli.run(["produce", "copy", "--input", "json"], exported)).code, 0);
  assert.deepEqual(await all("copy"), await all("source"));
  const wrong = await cli.run(["produce", "copy", "--input", "json"], '{"value":"right"}\n{"val":"wrong"}\n');
  assert.match(wrong.stderr, /line 2: invalid record, because "value" is missing/);
  assert.equal((await cli.out("consume", "copy", "--last", "1")).trim(), "right");
});

test("`produce` serializes numeric keys like Java, and `consume --last` finds the newest records across partitions", async () => {
  await cli.out("topic", "create", "numbered:3");
  const { read } = await produceAndConsume(
    "numbered",
    "7:a\n-1:b\n",
    ["--key-separator", ":", "--key-format", "long"],
    ["--key-separator", ":", "--key-format", "long"],
  );
  assert.deepEqual(Buffer.from(read).toString().trim().split("\n").sort(), ["-1:b", "7:a"]);
  for (const partition of ["2", "0", "1"])
    await cli.out("produce", "numbered", "--partition", partition, `to ${partition}`);
  assert.equal(await cli.out("consume", "numbered", "--last", "2"), "to 0\nto 1\n");
  const wrong = await cli.run(["produce", "numbered", "--key-separator", ":", "--key-format", "int"], "4294967296:x\n");
  assert.match(wrong.stderr, /key "4294967296": --key-format int requires a 32-bit integer/);
});
