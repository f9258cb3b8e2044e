import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { Admin } from "../../src/admin/admin.ts";
import type { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import { waitOnEveryBroker } from "../../src/admin/every-broker.ts";
import { listGroups } from "../../src/admin/groups/groups.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { engine, leaderOf, makeTopic, restartStopped, startCluster, until, untilInSync, withAdmin } from "./cluster.ts";
import type { ExchangeClient } from "./exchange-client.ts";
import { type Acknowledged, assertExactlyOnceInOrder, type Read, withImplicitOffsets } from "./history.ts";
import { brokersToKill } from "./rolling-kills.ts";
import { sample, sampleSize, unlessAllVariants } from "./variants.ts";

const PARTITIONS = 3;
const GROUP_PARTITIONS = 6;
/**
 * Session timeout for members that get killed, in ms. It is long enough for live members to survive
 * a machine stall.
 */
const SESSION_TIMEOUT_MS = 10_000;
const SHORT_SESSIONS_ALLOWED = {
  "group.consumer.min.session.timeout.ms": String(SESSION_TIMEOUT_MS),
  "group.consumer.min.heartbeat.interval.ms": "1000",
};

export interface ClientUnderTest {
  readonly name: string;
  /** Compression codecs to produce with. If empty, only consumer groups are tested. */
  readonly codecs: readonly string[];
  /** Whether the client supports transactional producers. */
  readonly transacts?: boolean;
  /** Group protocol that the client uses, if the test must check it. */
  readonly groupProtocol?: "consumer" | "classic";
  /** Whether group members commit all consumed records before their partitions are revoked. */
  readonly commitsInTime?: boolean;
  start(args: readonly string[]): ExchangeClient;
}

/**
 * Declares the tests that every client must pass. All clients in a test file use the same cluster.
 * `prepare` downloads and builds what the clients need. `migrating` is a client whose members take
 * two extra arguments: the group protocol and the classic session timeout.
 */
export function testClients(
  prepare: () => Promise<void>,
  clients: readonly ClientUnderTest[],
  migrating?: ClientUnderTest,
): void {
  let cluster: LocalCluster;
  const running: ExchangeClient[] = [];

  before(async () => {
    await prepare();
    cluster = await startCluster(migrating === undefined ? {} : { properties: SHORT_SESSIONS_ALLOWED });
  });
  afterEach(() => restartStopped(cluster));
  after(async () => {
    for (const client of running) client.stop();
    await cluster?.stop();
  });

  function start(client: ClientUnderTest, command: string, ...args: (string | number)[]): ExchangeClient {
    const started = client.start([command, cluster.bootstrapServers, ...args.map(String)]);
    running.push(started);
    return started;
  }

  async function check(
    client: ClientUnderTest,
    producer: ExchangeClient,
    topic: string,
    count: number,
    reading: "read" | "committed" = "read",
  ): Promise<void> {
    await producer.ended;
    assert.deepEqual(producer.complaints, []);
    const reader = start(client, reading, topic, PARTITIONS, count);
    await reader.ended;
    assert.deepEqual(reader.complaints, []);
    assertExactlyOnceInOrder(acknowledgedTo(producer, reader.read), reader.read, count, PARTITIONS);
  }

  for (const client of clients) {
    const codecs = sample(client.codecs.toReversed(), 3);
    if (codecs.length > 0) {
      test(`${client.name}: sent records are read exactly once and in order`, { skip: unlessAllVariants }, async () => {
        for (const codec of client.codecs) {
          const topic = await makeTopic(cluster, `${client.name}-calm-${codec}:${PARTITIONS}:3`);
          await check(client, start(client, "produce", topic, PARTITIONS, 3000, 200, codec, 0), topic, 3000);
        }
      });

      test(`${client.name}, ${codecs.join(", ")}: records are read exactly once and in order even if a leader is killed`, async () => {
        const count = 1200;
        const topics = codecs.map((codec) => `${client.name}-killed-${codec}`);
        for (const topic of topics) await makeTopic(cluster, `${topic}:${PARTITIONS}:3`);
        const producers = codecs.map((codec, i) =>
          start(client, "produce", topics[i], PARTITIONS, count, 200, codec, 300),
        );
        await Promise.all(producers.map((producer) => producer.untilAcknowledged(count / 3)));
        // With three partitions on three brokers, each broker leads one partition of each topic.
        const leader = await leaderOf(cluster, topics[0]);
        await cluster.broker(leader).kill();
        // sarama's reader gives up on a dead leader, which Apache Kafka names until its session has expired.
        const unmoved = await withAdmin(cluster, (admin) =>
          waitOnEveryBroker(
            admin,
            topics,
            ({ partitions }) => partitions.every((each) => each.leaderId !== leader),
            60_000,
          ),
        );
        assert.deepEqual(unmoved, []);
        for (const [i, producer] of producers.entries()) await check(client, producer, topics[i], count);
        await cluster.restart(leader);
        for (const topic of topics) await untilInSync(cluster, topic);
      });
    }

    if (client.transacts) {
      test(`${client.name}: only committed records are read, each exactly once, even if the coordinator and leaders are killed`, async () => {
        const topic = await makeTopic(cluster, `${client.name}-transactions:${PARTITIONS}:3`);
        const transactions = sampleSize(100, 300);
        const ids = await brokersToKill(cluster, topic);
        const producer = start(client, "transact", topic, PARTITIONS, transactions, topic);
        for (const [round, id] of ids.entries()) {
          await producer.untilAcknowledged((round + 1) * 150);
          await cluster.broker(id).kill();
          await cluster.restart(id);
          await untilInSync(cluster, topic);
        }
        await check(client, producer, topic, transactions * PARTITIONS, "committed");
      });
    }

    test(`${client.name}: a group reads all records and keeps its offsets despite membership changes and a coordinator failure`, async () => {
      const group = `${client.name}-group`;
      const topic = await makeTopic(cluster, `${client.name}-shared:${GROUP_PARTITIONS}:3`);
      const first = start(client, "group", topic, group);
      await untilShared(first);
      const second = start(client, "group", topic, group);
      const producer = start(client, "produce", topic, GROUP_PARTITIONS, 3000, 100, "none", 400);
      await untilShared(first, second);
      if (client.groupProtocol !== undefined) {
        const groups = await withAdmin(cluster, listGroups);
        assert.equal(groups.find((each) => each.group === group)?.type, client.groupProtocol);
      }
      const coordinator = await withCoordinator(group, (_admin, _link, id) => Promise.resolve(id));
      await cluster.broker(coordinator).kill();
      await producer.ended;
      assert.deepEqual(producer.complaints, []);
      await first.leave();
      await untilShared(second);
      await until("all records are read", 60_000, async () => new Set(sequences(first, second)).size === 3000);
      await untilReadOrCommitted(second, group, topic);
      await second.leave();
      if (client.commitsInTime) assert.equal(sequences(first, second).length, 3000, "every record is read once");
      for (const member of [first, second]) {
        assert.deepEqual(member.complaints, []);
        const offsets = new Map(
          acknowledgedTo(producer, member.read).map(({ sequence, offset }) => [sequence, offset]),
        );
        for (const { sequence, offset } of member.read) assert.equal(offset, offsets.get(sequence));
      }
      assert.deepEqual(await committed(group, topic), new Array(GROUP_PARTITIONS).fill(3000 / GROUP_PARTITIONS));
      await cluster.restart(coordinator);
      await untilInSync(cluster, topic);
    });
  }

  if (migrating !== undefined) {
    const client = migrating;
    test(`${client.name}: a group migrates between protocols in both directions without losing records, even if members are killed`, async () => {
      const group = `${client.name}-migrating`;
      const topic = await makeTopic(cluster, `${group}:${GROUP_PARTITIONS}:3`);
      const configs = [
        { name: "consumer.session.timeout.ms", value: String(SESSION_TIMEOUT_MS) },
        { name: "consumer.heartbeat.interval.ms", value: "1000" },
      ];
      await withAdmin(cluster, (admin) => alterConfigs(admin, { type: "group", name: group }, configs));
      const typeOfGroup = async () => (await withAdmin(cluster, listGroups)).find((each) => each.group === group)?.type;
      const startClassic = () => start(client, "group", topic, group, "classic", SESSION_TIMEOUT_MS);
      const [survivor, classic] = [startClassic(), startClassic()];
      await untilShared(survivor, classic);
      assert.equal(await typeOfGroup(), "classic");

      const producer = start(client, "produce", topic, GROUP_PARTITIONS, 3000, 100, "none", 300);
      const migrated = start(client, "group", topic, group, "consumer");
      const members = [survivor, classic, migrated];
      await untilShared(...members);
      assert.equal(await typeOfGroup(), "consumer");
      await producer.untilAcknowledged(1000);

      // Both members die at the same time, so that the test waits for only one session timeout.
      classic.stop();
      migrated.stop();
      await untilShared(survivor);
      assert.equal(await typeOfGroup(), "classic");
      await producer.ended;
      await until("all records are read", 60_000, async () => new Set(sequences(...members)).size === 3000);
      await untilReadOrCommitted(survivor, group, topic);
      await survivor.leave();
      for (const { complaints } of [producer, ...members]) assert.deepEqual(complaints, []);
      assert.deepEqual(await committed(group, topic), new Array(GROUP_PARTITIONS).fill(3000 / GROUP_PARTITIONS));
    });
  }

  /** Waits until the last member of a group has read the records that the others did not commit. */
  function untilReadOrCommitted(member: ExchangeClient, group: string, topic: string): Promise<void> {
    const end = 3000 / GROUP_PARTITIONS;
    const hasRead = (partition: number) =>
      member.read.some((each) => each.partition === partition && each.offset === end - 1);
    return until("the last member has read the uncommitted records", 60_000, async () =>
      (await committed(group, topic)).every((offset, partition) => offset === end || hasRead(partition)),
    );
  }

  async function withCoordinator<R>(
    group: string,
    work: (admin: Admin, link: BrokerLink, id: number) => Promise<R>,
  ): Promise<R> {
    return withAdmin(cluster, async (admin) => {
      await admin.metadata([]);
      const { coordinators } = await (await admin.any()).call(Apis.FindCoordinator, { coordinatorKeys: [group] });
      const id = coordinators[0].nodeId;
      return work(admin, await admin.broker(id), id);
    });
  }

  function committed(group: string, topic: string): Promise<number[]> {
    return withCoordinator(group, async (admin, link) => {
      const { topicId } = (await admin.metadata([topic])).topics[0];
      const partitionIndexes = Array.from({ length: GROUP_PARTITIONS }, (_, index) => index);
      const { groups } = await link.call(Apis.OffsetFetch, {
        groups: [{ groupId: group, topics: [{ name: topic, topicId, partitionIndexes }] }],
      });
      const found = groups[0].topics[0].partitions.sort((a, b) => a.partitionIndex - b.partitionIndex);
      assert.ok(found.every(({ errorCode }) => errorCode === 0));
      return found.map(({ committedOffset }) => committedOffset);
    });
  }
}

const sequences = (...members: ExchangeClient[]) => members.flatMap(({ read }) => read.map(({ sequence }) => sequence));

/** Waits until each partition belongs to exactly one member and the shares are balanced. */
async function untilShared(...members: ExchangeClient[]): Promise<void> {
  const least = Math.floor(GROUP_PARTITIONS / members.length);
  await until("each partition has one owner", 60_000, async () => {
    const all = members.flatMap(({ assigned }) => assigned ?? []).sort((a, b) => a - b);
    return members.every(({ assigned }) => (assigned?.length ?? 0) >= least) && all.join() === "0,1,2,3,4,5";
  });
}

/** So far, only Apache Kafka has made librdkafka acknowledge records without an offset. */
function acknowledgedTo({ acknowledged }: ExchangeClient, read: readonly Read[]): readonly Acknowledged[] {
  return engine === "kafka" ? withImplicitOffsets(acknowledged, read) : acknowledged;
}
