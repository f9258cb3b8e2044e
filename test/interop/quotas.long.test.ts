import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { type Api, Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { makeTopic, startCluster, until } from "../support/cluster.ts";
import { HostClient } from "../support/host-client.ts";
import { KafkaTools } from "../support/java.ts";

// Sets quotas and exceeds them, on Holdfast and on Apache Kafka. Both must react in the same way.

const HOST = "127.0.0.1";
/** Client id of `HostClient`. */
const CLIENT_ID = "tester";
const CLIENT = { "client-id": CLIENT_ID };
/** Windows are long, so that the results do not depend on the machine's speed. */
const WINDOW_SECONDS = 100;

type Entity = Readonly<Record<string, string | null>>;
type Quotas = Readonly<Record<string, number | null>>;

/** A broker with the topic "orders". */
class Side {
  readonly engine: EngineName;
  readonly cluster: LocalCluster;
  private readonly port: number;

  private constructor(engine: EngineName, cluster: LocalCluster) {
    this.engine = engine;
    this.cluster = cluster;
    this.port = cluster.brokers[0].plan.port;
  }

  static async start(engine: EngineName): Promise<Side> {
    const cluster = await startCluster({
      engine,
      brokers: 1,
      properties: { "quota.window.size.seconds": String(WINDOW_SECONDS) },
    });
    await makeTopic(cluster, "orders:1:1");
    return new Side(engine, cluster);
  }

  /** Sends a request on its own connection, so that earlier requests do not delay it. */
  async call<A extends Api>(api: A, version: number, body: Input<A["request"]>): Promise<ResponseOf<A>> {
    const client = await HostClient.open(this.port, HOST);
    try {
      const response = await client.call(api, version, body);
      assert.ok(response !== null, `${api.name}: the connection was closed`);
      return response as ResponseOf<A>;
    } finally {
      client.close();
    }
  }

  /**
   * Sets quotas, and removes those whose value is null. Returns the name of the response's error
   * code.
   */
  async alter(of: Entity, quotas: Quotas): Promise<string> {
    const entity = Object.entries(of).map(([entityType, entityName]) => ({ entityType, entityName }));
    const ops = Object.entries(quotas).map(([key, value]) => ({ key, value: value ?? 0, remove: value === null }));
    const { entries } = await this.call(Apis.AlterClientQuotas, 1, { entries: [{ entity, ops }] });
    return errorName(entries[0].errorCode);
  }

  /** Replaces the quotas of `CLIENT` with `quotas`, and waits until the broker has applied them. */
  async limit(quotas: Quotas): Promise<void> {
    const none = { producer_byte_rate: null, consumer_byte_rate: null, controller_mutation_rate: null };
    assert.equal(await this.alter(CLIENT, { ...none, ...quotas }), "NONE");
    await until("the broker knows the quotas", 30_000, async () => {
      const { entries } = await this.call(Apis.DescribeClientQuotas, 1, { components: [], strict: false });
      const own = entries?.find(({ entity }) => entity.length === 1 && entity[0].entityName === CLIENT_ID);
      const known = Object.fromEntries(own?.values.map(({ key, value }) => [key, value]) ?? []);
      return JSON.stringify(known) === JSON.stringify(quotas);
    });
  }

  /** Produces a record of `bytes` bytes. Returns whether the broker throttles the producer. */
  async produce(bytes: number): Promise<boolean> {
    const value = new Uint8Array(bytes).fill(65);
    const records = buildBatch({ timestamp: Date.now() }, [{ key: null, value }], await recordPorts());
    const topicData = [{ name: "orders", partitionData: [{ index: 0, records }] }];
    const response = await this.call(Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    assert.equal(errorName(response.responses[0].partitionResponses[0].errorCode), "NONE");
    return response.throttleTimeMs > 0;
  }

  async fetch(): Promise<boolean> {
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }];
    const topics = [{ topic: "orders", partitions }];
    const request = { replicaId: -1, maxWaitMs: 100, minBytes: 1, maxBytes: 1_000_000, topics };
    return (await this.call(Apis.Fetch, 11, request)).throttleTimeMs > 0;
  }

  /** Fetches from the start again and again, each time on a new connection. Returns the bytes received. */
  async fetchRepeatedly(times: number): Promise<number> {
    const topics = [{ topic: "orders", partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] }];
    let bytes = 0;
    for (let i = 0; i < times; i++) {
      const { responses } = await this.call(Apis.Fetch, 11, { replicaId: -1, maxBytes: 1_000_000, topics });
      bytes += responses[0]?.partitions[0].records?.length ?? 0;
    }
    return bytes;
  }

  async createTopic(version: number, name: string, numPartitions: number): Promise<readonly [string, boolean]> {
    const topics = [{ name, numPartitions, replicationFactor: 1 }];
    const response = await this.call(Apis.CreateTopics, version, { topics, timeoutMs: 10_000 });
    return [errorName(response.topics[0].errorCode), response.throttleTimeMs > 0];
  }
}

let sides: readonly Side[] = [];
before(async () => {
  sides = [await Side.start("holdfast"), await Side.start("kafka")];
});
after(async () => {
  for (const { cluster } of sides) await cluster.stop();
});

/** Asserts that both engines give the expected result. */
async function assertSame<T>(expected: T, act: (side: Side) => Promise<T>): Promise<void> {
  for (const side of sides) assert.deepEqual(await act(side), expected, side.engine);
}

test("both engines accept and reject the same quotas", async () => {
  const cases: readonly (readonly [string, Entity, Quotas])[] = [
    ["NONE", { user: "a" }, { producer_byte_rate: 10, consumer_byte_rate: 20 }],
    ["NONE", { user: "a", "client-id": null }, { request_percentage: 0.5, controller_mutation_rate: 0.5 }],
    ["NONE", { user: "a" }, { producer_byte_rate: null, consumer_byte_rate: null }],
    ["NONE", { user: "a" }, { unknown: null }],
    ["NONE", { ip: "10.0.0.1" }, { connection_creation_rate: 5 }],
    ["INVALID_REQUEST", {}, { producer_byte_rate: 10 }],
    ["INVALID_REQUEST", { group: "a" }, { producer_byte_rate: 10 }],
    ["INVALID_REQUEST", { user: "" }, { producer_byte_rate: 10 }],
    ["INVALID_REQUEST", { user: "a", ip: "10.0.0.1" }, { producer_byte_rate: 10 }],
    ["INVALID_REQUEST", { user: "a" }, { producer_byte_rate: 0 }],
    ["INVALID_REQUEST", { user: "a" }, { producer_byte_rate: 1.5 }],
    ["INVALID_REQUEST", { user: "a" }, { producer_byte_rate: 1e30 }],
    ["INVALID_REQUEST", { user: "a" }, { connection_creation_rate: 10 }],
    ["INVALID_REQUEST", { user: "a" }, { unknown: 10 }],
    ["INVALID_REQUEST", { ip: "10.0.0.1" }, { producer_byte_rate: 10 }],
  ];
  for (const [expected, entity, quotas] of cases) await assertSame(expected, (side) => side.alter(entity, quotas));
});

test("both engines throttle producers and consumers that exceed their quotas", async () => {
  await assertSame([false, true], async (side) => {
    await side.limit({ producer_byte_rate: 1000 / WINDOW_SECONDS });
    return [await side.produce(5000), await side.produce(10_000)];
  });
  await assertSame([false, true], async (side) => {
    await side.limit({ consumer_byte_rate: 2000 / WINDOW_SECONDS });
    return [await side.fetch(), await side.fetch()];
  });
});

test("a consumer that reconnects for every fetch gets as much as from Apache Kafka, within 20 %", async () => {
  const received: number[] = [];
  for (const side of sides) {
    await side.limit({ consumer_byte_rate: 20_000 / WINDOW_SECONDS });
    received.push(await side.fetchRepeatedly(100));
  }
  const [own, theirs] = received;
  assert.ok(
    theirs > 100_000 && Math.abs(own - theirs) <= 0.2 * theirs,
    `${own} bytes, and ${theirs} from Apache Kafka`,
  );
});

test("a client that creates too many partitions gets the same errors from both engines", async () => {
  const expected = [
    ["NONE", false],
    ["THROTTLING_QUOTA_EXCEEDED", true],
    ["NONE", true],
  ] as const;
  await assertSame<readonly (readonly [string, boolean])[]>(expected, async (side) => {
    // At this rate, the next partition can be created only after an hour.
    await side.limit({ controller_mutation_rate: 0.001 });
    return [await side.createTopic(7, "a", 5), await side.createTopic(7, "b", 1), await side.createTopic(5, "c", 1)];
  });
});

test("Apache Kafka's ConfigCommand sets and shows quotas", async () => {
  const [{ cluster }] = sides;
  const tools = await KafkaTools.start();
  try {
    const configs = (...args: string[]) =>
      tools.run("org.apache.kafka.tools.ConfigCommand", [
        ...["--bootstrap-server", `${HOST}:${cluster.brokers[0].plan.port}`],
        ...["--entity-type", "users", "--entity-name", "billing", ...args],
      ]);
    await configs("--alter", "--add-config", "producer_byte_rate=1048576,request_percentage=50");
    // The tool refuses to delete a quota that the broker does not know yet.
    await until("the broker knows both quotas", 30_000, async () =>
      /request_percentage/.test(await configs("--describe")),
    );
    await configs("--alter", "--delete-config", "request_percentage");
    await until("the broker knows the quota", 30_000, async () =>
      /Quota configs for user-principal 'billing' are producer_byte_rate=1048576\.0\s*$/.test(
        await configs("--describe"),
      ),
    );
  } finally {
    tools.stop();
  }
});
