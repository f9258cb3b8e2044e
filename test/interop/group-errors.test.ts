import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { EngineName } from "../../src/cluster/engine.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { type Api, Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { makeTopic, startCluster, until } from "../support/cluster.ts";
import { HostClient } from "../support/host-client.ts";

// Sends generated requests, most of them invalid, to a consumer group and a classic group. The
// error codes must be the same as Apache Kafka's.

const REQUESTS = 400;
const HOST = "127.0.0.1";
const CONSUMERS = "consumers";
const CLASSIC = "classic";
const MEMBER = "11111111-2222-3333-4444-55";

type ApiRequest = readonly [Api, number, object];

/** Returns a request whose fields are drawn from valid and invalid values. */
function randomRequest(random: SeededRandom): ApiRequest {
  const groupId = random.pick([CONSUMERS, CONSUMERS, CONSUMERS, CLASSIC, CLASSIC, "absent", ""]);
  const memberId = random.pick([MEMBER, MEMBER, "unknown", ""]);
  const epoch = random.pick([-3, -2, -1, 0, 1, 2, 7]);
  const topics = [{ name: random.pick(["orders", "absent"]), partitions: [{ partitionIndex: random.pick([0, 9]) }] }];
  const kinds: readonly (() => ApiRequest)[] = [
    () => [
      Apis.ConsumerGroupHeartbeat,
      1,
      {
        groupId,
        // A new member would change the group, and the engines differ in when they assign
        // partitions.
        memberId: random.pick([MEMBER, ""]),
        memberEpoch: random.pick([-3, -2, 1, 2, 7]),
        instanceId: random.pick([null, null, "", "static"]),
        rackId: random.pick([null, null, ""]),
        rebalanceTimeoutMs: random.pick([-1, 0, 60_000]),
        subscribedTopicNames: random.pick([null, [], ["orders"]]),
        subscribedTopicRegex: random.pick([null, null, "("]),
        serverAssignor: random.pick([null, null, "other"]),
        topicPartitions: random.pick([null, null, []]),
      },
    ],
    () => [
      Apis.JoinGroup,
      9,
      {
        groupId,
        memberId: random.pick(["unknown", ""]),
        sessionTimeoutMs: random.pick([1, 10_000, 2_000_000_000]),
        rebalanceTimeoutMs: 1000,
        protocolType: random.pick(["consumer", "other", ""]),
        protocols: random.pick([[], [{ name: "range", metadata: new Uint8Array(0) }]]),
      },
    ],
    () => [
      Apis.SyncGroup,
      5,
      { groupId, memberId, generationId: epoch, protocolType: random.pick([null, "consumer", "other"]) },
    ],
    () => [Apis.Heartbeat, 4, { groupId, memberId, generationId: epoch }],
    () => [
      Apis.LeaveGroup,
      5,
      { groupId, members: [{ memberId: "unknown", groupInstanceId: random.pick([null, "s"]) }] },
    ],
    () => [
      Apis.OffsetCommit,
      9,
      { groupId, memberId, generationIdOrMemberEpoch: epoch, groupInstanceId: random.pick([null, null, "s"]), topics },
    ],
    () => [
      Apis.OffsetFetch,
      9,
      {
        groups: [
          {
            groupId,
            topics: random.pick([null, []]),
            // Apache Kafka fails with an internal error if a request has an epoch but no member id.
            ...random.pick([
              { memberId: null, memberEpoch: -1 },
              { memberId: random.pick([MEMBER, "unknown", ""]), memberEpoch: epoch },
            ]),
          },
        ],
      },
    ],
    () => [Apis.OffsetDelete, 0, { groupId, topics }],
    () => [Apis.ConsumerGroupDescribe, 1, { groupIds: [groupId] }],
    () => [Apis.DescribeGroups, 6, { groups: [groupId] }],
    () => [Apis.DeleteGroups, 2, { groupsNames: [random.pick([CONSUMERS, "absent", ""])] }],
  ];
  return random.pick(kinds)();
}

/** Returns all error codes of a response, in order. */
function collectErrorCodes(response: object | null): string {
  if (response === null) return "the connection was closed";
  const codes = [...JSON.stringify(response).matchAll(/"errorCode":(-?\d+)/g)];
  return codes.map(([, code]) => errorName(Number(code))).join(" ");
}

/** The member sends no heartbeats, and must outlast the test on a busy machine. */
const LONG_SESSIONS = {
  "group.consumer.session.timeout.ms": "3600000",
  "group.consumer.max.session.timeout.ms": "3600000",
};

/** A cluster with a consumer group that has one member, and a classic group that has offsets. */
class Side {
  readonly cluster: LocalCluster;
  private readonly port: number;
  private client: HostClient;

  private constructor(cluster: LocalCluster, port: number, client: HostClient) {
    this.cluster = cluster;
    this.port = port;
    this.client = client;
  }

  static async start(engine: EngineName): Promise<Side> {
    const cluster = await startCluster({ engine, brokers: 1, properties: LONG_SESSIONS });
    await makeTopic(cluster, "orders:1:1");
    const { port } = cluster.brokers[0].plan;
    const side = new Side(cluster, port, await HostClient.open(port, HOST));
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "" }];
    await until("the classic group has offsets", 60_000, async () => {
      await side.errors([Apis.FindCoordinator, 4, { keyType: 0, coordinatorKeys: [CLASSIC] }]);
      const request = { groupId: CLASSIC, generationIdOrMemberEpoch: -1, topics: [{ name: "orders", partitions }] };
      return (await side.errors([Apis.OffsetCommit, 8, request])) === "NONE";
    });
    const joining = { groupId: CONSUMERS, memberId: MEMBER, rebalanceTimeoutMs: 300_000, topicPartitions: [] };
    const heartbeat = { ...joining, memberEpoch: 0, subscribedTopicNames: ["orders"] };
    assert.equal(await side.errors([Apis.ConsumerGroupHeartbeat, 1, heartbeat]), "NONE");
    return side;
  }

  async errors([api, version, body]: ApiRequest): Promise<string> {
    const response = await this.client.call(api, version, body as Input<Api["request"]>);
    if (response === null) this.client = await HostClient.open(this.port, HOST);
    return collectErrorCodes(response);
  }

  async stop(): Promise<void> {
    this.client.close();
    await this.cluster.stop();
  }
}

let sides: readonly Side[] = [];
before(async () => {
  sides = [await Side.start("holdfast"), await Side.start("kafka")];
});
after(async () => {
  for (const side of sides) await side.stop();
});

test("error codes for generated group requests match Apache Kafka's", async () => {
  const random = new SeededRandom(1);
  const differences: string[] = [];
  const errors = new Set<string>();
  for (let i = 0; i < REQUESTS; i++) {
    const request = randomRequest(random);
    const [own, apache] = await Promise.all(sides.map((side) => side.errors(request)));
    errors.add(apache);
    if (own !== apache)
      differences.push(`${request[0].name} ${JSON.stringify(request[2])}: ${own}, Apache Kafka: ${apache}`);
  }
  assert.deepEqual(differences, []);
  assert.ok(errors.size >= 10, [...errors].join(", "));
});
