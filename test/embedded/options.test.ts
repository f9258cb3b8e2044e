import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { saveClusterState } from "../../src/cluster/data-directory.ts";
import {
  type ClusterOptions,
  type FaultSpec,
  Holdfast,
  HoldfastError,
  type HoldfastErrorCode,
} from "../../src/index.ts";

/** Invalid options, each with a pattern that the error message must match. */
const INVALID_OPTIONS: readonly [unknown, RegExp][] = [
  [null, /`options` is null/],
  ["x", /"x", but must be an object/],
  [{ broker: 3 }, /Unknown option `broker`. The options are brokers, /],
  [{ brokers: 0 }, /`brokers` is 0, but must be a whole number from 1 to 9/],
  [{ brokers: 2.5 }, /`brokers` is 2.5/],
  [{ brokers: "3" }, /`brokers` is "3"/],
  [{ brokers: 10 }, /`brokers` is 10/],
  [{ brokers: Number.NaN }, /`brokers` is NaN/],
  [{ ports: "some" }, /`ports` is "some", but must be "any"/],
  [{ ports: [1, 2] }, /one port for each of the 3 brokers/],
  [{ ports: [9001, 9001, 9002] }, /must be different ports/],
  [{ ports: [9001, 0, 9002] }, /`ports\[1\]` is 0, but must be a whole number from 1 to 65535/],
  [{ ports: [9001, "x", 9002] }, /`ports\[1\]` is "x"/],
  [{ from: { takenAt: 1 } }, /`from` is \{"takenAt":1\}, but must be a snapshot/],
  [{ dataDir: "" }, /`dataDir` is "", but must be the path/],
  [{ dataDir: 3 }, /`dataDir` is 3/],
  [{ mode: "threads" }, /`mode` is "threads", but must be "in-process" or "processes"/],
  [{ engine: "redpanda" }, /`engine` is "redpanda", but must be "holdfast" or "kafka"/],
  [{ engine: "kafka", mode: "in-process" }, /requires "processes"/],
  [{ properties: [] }, /`properties` is \[\], but must be an object/],
  [{ properties: { "num.partitions": 3 } }, /for num.partitions, is 3, but must be a string, such as "3"/],
  [{ properties: { "node.id": "7" } }, /must not set node.id, .*use `brokerIds`/],
  [{ properties: { listeners: "PLAINTEXT://:1" } }, /use `ports`/],
  [{ properties: { "num.partitions": "many" } }, /num\.partitions.*many/],
  [{ topics: "orders" }, /`topics` is "orders", but must be an array/],
  [{ topics: ["a b"] }, /`topics\[0\]` is "a b"/],
  [{ topics: ["orders:0"] }, /"orders:0"/],
  [{ topics: ["orders:1:4"] }, /replication factor of at most 3/],
  [{ topics: [7] }, /`topics\[0\]` is 7/],
  [{ topics: ["a", "a:2"] }, /`topics\[1\]` is "a:2", but must be a topic that appears only once/],
  [{ topics: [{ name: ".." }] }, /`topics\[0\]`\.name is "\.\."/],
  [{ topics: [{ name: "a", partition: 1 }] }, /unknown field `partition`\. A topic has name, partitions/],
  [{ topics: [{ name: "a", partitions: -1 }] }, /partitions is -1/],
  [{ topics: [{ name: "a", configs: { "retention.ms": 1 } }] }, /retention.ms/],
  [{ topics: [{ name: "a", configs: { "no.such": "1" } }] }, /no\.such/],
  [{ console: "yes" }, /`console` is "yes", but must be true, false or \{ port \}/],
  [{ console: { port: -1 } }, /`console.port` is -1/],
  [{ console: { host: "x" } }, /`console` is /],
  [{ readyTimeoutMs: 0 }, /`readyTimeoutMs` is 0/],
];

/** Returns the resources that keep this process alive, except its standard streams. */
function resources(): string[] {
  // The first two resources belong to the test runner. The other two are about to be released
  // anyway.
  const expected = ["PipeWrap", "TTYWrap", "CloseReq", "Immediate"];
  return process.getActiveResourcesInfo().filter((name) => !expected.includes(name));
}

for (const [options, message] of INVALID_OPTIONS) {
  test(`start(${JSON.stringify(options)}) is rejected with a clear error`, async () => {
    await assert.rejects(Holdfast.start(options as ClusterOptions), (error: HoldfastError) => {
      assert.ok(error instanceof HoldfastError);
      assert.match(error.message, message);
      // Only the broker knows the topic configs, so it reports the unknown config.
      assert.equal(error.code, /no\.such/.test(error.message) ? "FAILED" : "INVALID_OPTION");
      return true;
    });
  });
}

/** Values in `CANDIDATES` that are valid, by option. */
const VALID_VALUES: Readonly<Record<keyof ClusterOptions, readonly unknown[]>> = {
  brokers: [],
  brokerIds: [],
  kafkaConfig: ["{}"],
  container: ["{}"],
  compose: ["x y"],
  ports: [],
  from: [],
  dataDir: ["x y"],
  seedFile: ["x y"],
  mode: [],
  engine: [],
  properties: ["{}"],
  topics: ["[]"],
  console: [true, false, "{}"],
  secure: [true, false, "{}"],
  strict: [true, false],
  placement: [0],
  readyTimeoutMs: [],
};
const CANDIDATES = [
  null,
  0,
  -1,
  1.5,
  Number.NaN,
  "",
  "x y",
  true,
  false,
  [],
  [null],
  {},
  { a: 1 },
  () => 1,
  Symbol("s"),
  10n,
];

test("the error for an invalid value of any option names the option and describes valid values", async () => {
  for (const [name, right] of Object.entries(VALID_VALUES)) {
    for (const junk of CANDIDATES) {
      const text = typeof junk === "object" && junk !== null ? JSON.stringify(junk) : junk;
      if (right.includes(text)) continue;
      const what = `${name}: ${String(text)}`;
      await assert.rejects(Holdfast.start({ [name]: junk } as ClusterOptions), (error: unknown) => {
        assert.ok(error instanceof HoldfastError, `${what}: ${String(error)}`);
        assert.equal(error.code, "INVALID_OPTION", what);
        assert.match(error.message, new RegExp(`\`${name}(\\[0\\])?\`.*must be `), what);
        return true;
      });
    }
  }
});

test("rejected options leave no resources open", () => {
  assert.deepEqual(resources(), []);
});

test("the error for a port in use names the port", async () => {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as { port: number };
  try {
    await assert.rejects(Holdfast.start({ brokers: 1, ports: [port] }), {
      code: "PORT_TAKEN",
      message: new RegExp(`Port ${port} is taken`),
    });
  } finally {
    server.close();
  }
});

test("options that contradict the cluster in a data directory are rejected in both modes", async () => {
  const dataDir = await mkdtemp(join(tmpdir(), "holdfast-contradicted-"));
  try {
    const ports = { brokers: [19001], controllers: [19002], http: [19003], advertised: [[]], console: 19004 };
    const clusterId = "MkU3OEVBNTcwNTJENDM2Qg";
    await saveClusterState(dataDir, { format: 1, engine: "holdfast", clusterId, ports });
    for (const mode of ["in-process", "processes"] as const) {
      await assert.rejects(Holdfast.start({ dataDir, mode, brokers: 3 }), {
        message: /number of brokers in the data directory .* is 1, not 3/,
      });
      await assert.rejects(Holdfast.start({ dataDir, mode, ports: [19011] }), {
        message: /belongs to a cluster on ports 19001/,
      });
    }
  } finally {
    await rm(dataDir, { recursive: true, force: true });
  }
});

describe("methods of a running cluster", () => {
  let cluster: Holdfast;
  before(async () => {
    cluster = await Holdfast.start({ brokers: 2, console: true });
  });
  after(() => cluster.stop());

  const FAULTS: readonly [unknown, RegExp, HoldfastErrorCode][] = [
    [undefined, /must be an object/, "INVALID_ARGUMENT"],
    [{ type: "fire" }, /`type` is "fire", but must be one of/, "INVALID_ARGUMENT"],
    [{ type: "delay", api: "Produce" }, /`ms` is undefined/, "INVALID_ARGUMENT"],
    [{ type: "delay", api: "Produce", ms: 1, error: "X" }, /Unknown field `error`/, "INVALID_ARGUMENT"],
    [{ type: "delay", api: "Prod", ms: 1 }, /`api` is "Prod"/, "INVALID_ARGUMENT"],
    [{ type: "delay", api: "Vote", ms: 1 }, /`api` is "Vote"/, "INVALID_ARGUMENT"],
    [{ type: "delay", api: [], ms: 1 }, /at least one API/, "INVALID_ARGUMENT"],
    [{ type: "error", api: "Fetch", error: "NONE" }, /`error` is "NONE"/, "INVALID_ARGUMENT"],
    [{ type: "reset", api: "Fetch", times: 0 }, /`times` is 0/, "INVALID_ARGUMENT"],
    [{ type: "reset", api: "Fetch", clientId: 1 }, /`clientId` is 1/, "INVALID_ARGUMENT"],
    [{ type: "reset", api: "Fetch", broker: 3 }, /Broker 3 does not exist\. The brokers are 1, 2/, "UNKNOWN_BROKER"],
    [{ type: "partition", a: [1], b: [] }, /`b` is \[\]/, "INVALID_ARGUMENT"],
    [{ type: "partition", a: [1], b: [1] }, /without broker 1/, "INVALID_ARGUMENT"],
    [{ type: "partition", a: [1], b: [2], oneWay: 1 }, /`oneWay` is 1/, "INVALID_ARGUMENT"],
    [{ type: "slow-disk", broker: 1, msPerWrite: -1 }, /`msPerWrite` is -1/, "INVALID_ARGUMENT"],
    [{ type: "pause", broker: 9 }, /Broker 9 does not exist/, "UNKNOWN_BROKER"],
  ];
  for (const [spec, message, code] of FAULTS) {
    test(`fault(${JSON.stringify(spec)}) is rejected with a clear error`, async () => {
      await assert.rejects(cluster.fault(spec as FaultSpec), { name: "HoldfastError", code, message });
    });
  }

  test("unknown brokers, events, matches and prefixes are rejected with a clear error", async () => {
    assert.throws(() => cluster.broker(3), {
      code: "UNKNOWN_BROKER",
      message: /Broker 3 does not exist\. The brokers are 1, 2/,
    });
    await assert.rejects(cluster.waitFor("isrs" as "isr", { topic: "a" }), { message: /"isrs", but must be one of/ });
    await assert.rejects(cluster.waitFor("isr", { topics: "a" } as never), { message: /Unknown field `topics`/ });
    await assert.rejects(cluster.waitFor("hw", { topic: "a" } as never), { message: /`hw` is undefined/ });
    for (const [event, match, message] of [
      ["isr", { topic: "" }, /`topic` is "", but must be a name/],
      ["isr", { topic: "a", partition: "0" }, /`partition` is "0", but must be a partition number/],
      ["isr", { topic: "a", isr: 3 }, /`isr` is 3, but must be an array of broker ids/],
      ["leader", { topic: "a", leader: "1" }, /`leader` is "1", but must be a broker id/],
      ["leader", { topic: "a", not: -1 }, /`not` is -1, but must be a broker id/],
      ["hw", { topic: "a", hw: -1 }, /`hw` is -1, but must be an offset/],
      ["group", { group: "g", members: 1.5 }, /`members` is 1.5, but must be a number of members/],
      ["group", { group: "g", state: 1 }, /`state` is 1, but must be the name of a state/],
    ] as const) {
      await assert.rejects(cluster.waitFor(event, match as never), { code: "INVALID_ARGUMENT", message });
    }
    await assert.rejects(cluster.leader("a", "x" as never), { message: /`partition` is "x"/ });
    assert.throws(() => cluster.events({ from: 1 } as never), { message: /must be \{ since, signal \}/ });
    assert.throws(() => cluster.events({ signal: 1 } as never), {
      message: /`signal` is 1, but must be an AbortSignal/,
    });
    await assert.rejects(cluster.broker(1).slowDisk(5 as never), { message: /`msPerWrite` is undefined/ });
    await assert.rejects(cluster.broker(1).slowDisk({ msPerWrite: 1, for: 2 } as never), {
      message: /Unknown field `for`/,
    });
    await assert.rejects(cluster.stop({ keep: true } as never), { message: /must be \{ keepData \}/ });
    await assert.rejects(cluster.stop({ keepData: 1 } as never), {
      message: /`keepData` is 1, but must be true or false/,
    });
    await assert.rejects(cluster.namespace("a b"), { message: /Invalid prefix: "a b"/ });
    await assert.rejects(cluster.createTopic("a:1:3"), { message: /at most 2/ });
    await assert.rejects(cluster.stop({ keepData: true }), { message: /the cluster has no data directory/ });
  });

  test("creating an existing topic is rejected", async () => {
    await cluster.createTopic("twice");
    await assert.rejects(cluster.createTopic("twice"), { message: /TOPIC_ALREADY_EXISTS/ });
  });

  test("`leader` fails for an unknown topic, with an error that lists the existing topics", async () => {
    await cluster.createTopic("payments");
    await assert.rejects(cluster.leader("payment"), {
      code: "TIMEOUT",
      message: /^Topic payment does not exist\. The topics are .*\bpayments\b/,
    });
  });

  test("the cluster serves the console if the `console` option is set", async () => {
    const response = await fetch(new URL("/api/status", cluster.consoleUrl), { headers: { connection: "close" } });
    assert.equal(response.status, 200);
    await response.text();
  });

  test("a misspelt property causes a warning that names the likely one", async (context) => {
    const emitted = context.mock.method(process, "emitWarning", () => undefined);
    const properties = { "auto.create.topic.enable": "false", "num.partitions": "2" };
    await using other = await Holdfast.start({ brokers: 1, properties });
    assert.equal(other.warnings.length, 1);
    assert.match(other.warnings[0], /auto.create.topic.enable.*did you mean auto.create.topics.enable\?/);
    assert.deepEqual(emitted.mock.calls[0].arguments, other.warnings);
  });

  test("after `stop`, every method except `stop` reports that the cluster is stopped", async () => {
    const other = await Holdfast.start({ brokers: 1 });
    await Promise.all([other.stop(), other.stop(), other[Symbol.asyncDispose]()]);
    const stopped = { code: "STOPPED" };
    await assert.rejects(other.createTopic("a"), stopped);
    await assert.rejects(other.leader("a"), stopped);
    await assert.rejects(other.fault({ type: "pause", broker: 1 }), stopped);
    assert.throws(() => other.events(), stopped);
    assert.throws(() => other.broker(1).kill(), stopped);
  });
});
