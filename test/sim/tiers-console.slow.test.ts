import assert from "node:assert/strict";
import { before, test } from "node:test";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { RecordReader } from "../../src/admin/records/record-reader.ts";
import type { TopicReport } from "../../src/admin/reports.ts";
import { describeTopicsWithTiers, withTiers } from "../../src/admin/topics/tiers.ts";
import { createTopic, describeTopics } from "../../src/admin/topics/topics.ts";
import type { Message, TopicDetail } from "../../src/console/shapes.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { REMOTE_METADATA_TOPIC } from "../../src/core/config/tiered-storage.ts";
import { SimStore } from "../../src/sim/tiers/sim-store.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { ROUND_MS, WITH_TIERS } from "./story/options.ts";
import { TIERED } from "./story/tiers.ts";

// Tests what the console and `topic describe` report about tiers. The tests share one cluster, in this order.

let simulated: SimulatedConsole;
let store: SimStore;

before(async () => {
  simulated = await SimulatedConsole.start(({ simulation }, properties) => {
    store = new SimStore(simulation, new SeededRandom(1));
    return {
      tieredStorage: store.port,
      properties: {
        ...properties,
        ...WITH_TIERS,
        "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
      },
    };
  });
  await create("plain", {}, [1]);
});

async function create(name: string, configs: Readonly<Record<string, string>>, leaders: number[]): Promise<void> {
  const spec = { name, partitions: null, replicationFactor: null };
  const replicas = leaders.map((id) => [id]);
  await simulated.admin((admin) => createTopic(admin, spec, configs, false, replicas));
}

/** Sends records to partition 0, ten of which fill a segment, and lets the uploads finish. */
async function send(count: number): Promise<void> {
  for (let i = 0; i < count; i++)
    await simulated.route("/api/messages/send", { topic: "archive", partition: 0, value: "x".repeat(900) });
  await simulated.pass(4 * ROUND_MS);
}

function tiersIn({ partitions }: TopicReport): (string | null | undefined)[] {
  return partitions.map(
    ({ tiers }) =>
      tiers && [tiers.remoteOnly, tiers.both, tiers.localOnly].map(({ from, to }) => `${from}-${to}`).join(" "),
  );
}

async function assertTiers(topic: string, expected: ReturnType<typeof tiersIn>): Promise<void> {
  assert.deepEqual(tiersIn(await simulated.route<TopicDetail>(`/api/topics/${topic}`)), expected);
  const described = await simulated.admin((admin) => describeTopicsWithTiers(admin, [topic]));
  assert.deepEqual(described.map(tiersIn), [expected]);
}

test("a topic without tiers has no field for them, and costs no request", async (t) => {
  await assertTiers("plain", [undefined]);
  const { mock } = t.mock.method(BrokerLink.prototype, "call");
  const requestsOf = async (work: () => Promise<unknown>): Promise<string[]> => {
    mock.resetCalls();
    await work();
    return mock.calls.map(({ arguments: [api] }) => api.name);
  };
  assert.deepEqual(
    await requestsOf(() => simulated.admin((admin) => describeTopicsWithTiers(admin, ["plain"]))),
    await requestsOf(() => simulated.admin((admin) => describeTopics(admin, ["plain"]))),
  );
  const requests = await requestsOf(() => simulated.route("/api/topics/plain"));
  assert.equal(requests.filter((name) => name === "ListOffsets").length, 2, "only the start and the end");
});

test("offsets move from the local tier through both tiers to the remote one", async () => {
  await create("archive", { ...TIERED, "local.retention.bytes": "12000" }, [1, 2, 3]);
  const empty = ["0-0 0-0 0-0", "0-0 0-0 0-0"];
  await send(5);
  await assertTiers("archive", ["0-0 0-0 0-5", ...empty]);
  await send(10);
  await assertTiers("archive", ["0-0 0-10 10-15", ...empty]);
  await send(20);
  await assertTiers("archive", ["0-20 20-30 30-35", ...empty]);
  const all = await simulated.admin((admin) => describeTopicsWithTiers(admin, null));
  assert.deepEqual(
    all.filter(({ partitions }) => "tiers" in partitions[0]).map(({ name }) => name),
    ["archive"],
  );
});

test("the first request for a topic's oldest records gets those that are only remote", async () => {
  const { records } = await simulated.route<{ records: Message[] }>("/api/messages/merged", {
    topic: "archive",
    from: "oldest",
    limit: 35,
  });
  assert.deepEqual(
    records.map(({ offset }) => offset),
    Array.from({ length: 35 }, (_, offset) => offset),
  );
});

test("without the right to read configs, a topic counts as tiered if it has uploaded records", async () => {
  const found = await simulated.admin(async (admin) =>
    withTiers(admin, await describeTopics(admin, ["archive", "plain"]), () => undefined),
  );
  assert.deepEqual(
    found.map((topic) => tiersIn(topic)[0]),
    ["0-20 20-30 30-35", undefined],
  );
});

test("while the store is down, the tiers are reported and new offsets stay local", async () => {
  store.isDown = true;
  await send(10);
  await assertTiers("archive", ["0-20 20-30 30-45", "0-0 0-0 0-0", "0-0 0-0 0-0"]);
  store.isDown = false;
});

test("a reader of a missing remote segment says so, gives up, and names the offset", async () => {
  await send(10);
  const [id] = [...store.segments].find(([, { info }]) => info.startOffset === 30) ?? assert.fail("not uploaded");
  store.segments.delete(id);
  const ports = await recordPorts();
  for (const follow of [false, true]) {
    const endUs = simulated.cluster.simulation.nowUs + 90_000_000;
    const stop = () => simulated.cluster.simulation.nowUs > endUs;
    const notes: string[] = [];
    const onStorageError = (text: string) => notes.push(text);
    const options = { partitions: follow ? null : [0], fromBeginning: true, follow, stop, onStorageError };
    await assert.rejects(
      simulated.admin((admin) => new RecordReader(admin, "archive", ports, options).read(() => true)),
      /archive-0 cannot be read at offset 30: .*KAFKA_STORAGE_ERROR/,
    );
    assert.match(notes.join("\n"), /^archive-0 cannot be read at offset 30: .* Trying again for up to 60 s\.$/);
  }
});

test("a leader that waits for its remote log metadata delays the topic's page only briefly", async () => {
  const [{ partitions }] = await simulated.admin((admin) => describeTopics(admin, [REMOTE_METADATA_TOPIC]));
  const [id] = partitions[0].replicas;
  const others = [1, 2, 3].filter((each) => each !== id);
  await create("waiting", TIERED, others);
  const { cluster } = simulated;
  await cluster.faults.add({ kind: "partition", a: [id], b: others, oneWay: false });
  const beganUs = cluster.simulation.nowUs;
  const detail = await simulated.route<TopicDetail>("/api/topics/waiting");
  assert.deepEqual([tiersIn(detail), detail.records], [[null, null], 0]);
  assert.ok(cluster.simulation.nowUs - beganUs < 2_000_000, "virtual time");
});
