// Operations whose cost could grow faster than their work, each on one broker.
import { randomUUID } from "node:crypto";
import { BrokerLink } from "../src/admin/client/broker-link.ts";
import { coordinatorOf } from "../src/admin/groups/groups.ts";
import { pause } from "../src/admin/readiness.ts";
import type { EngineName } from "../src/cluster/engine.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { Apis } from "../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../src/core/protocol/errors.ts";
import { batchOf } from "../src/core/storage/testing/batches.ts";
import { until, untilInSync, withAdmin } from "../test/support/cluster.ts";
import { cpuSeconds, onCluster, produceAcknowledged, RECORD_BYTES, runPerformanceTest } from "./instruments.ts";

type Figures = Record<string, number>;

const TIMEOUT_MS = 60_000;

/** Runs `work` with a cluster of one broker and a connection to it. */
function onBroker(
  engine: EngineName,
  work: (cluster: LocalCluster, link: BrokerLink) => Promise<Figures>,
): Promise<Figures> {
  return onCluster(engine, { brokers: 1 }, async (cluster) => {
    const link = await BrokerLink.open({ host: cluster.plan.host, port: cluster.brokers[0].plan.port }, TIMEOUT_MS);
    try {
      return await work(cluster, link);
    } finally {
      link.close();
    }
  });
}

/** Returns the processor time that the broker uses during `work`, in s. */
async function cpuDuring(cluster: LocalCluster, work: () => Promise<unknown>): Promise<number> {
  const before = cpuSeconds(cluster);
  await work();
  return cpuSeconds(cluster) - before;
}

function check(what: string, { errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== ErrorCode.NONE) throw new Error(`${what} failed: ${errorName(errorCode)}`);
}

async function createTopics(link: BrokerLink, names: readonly string[], numPartitions: number): Promise<void> {
  const topics = names.map((name) => ({ name, numPartitions, replicationFactor: 1 }));
  const response = await link.call(Apis.CreateTopics, { topics, timeoutMs: TIMEOUT_MS }, TIMEOUT_MS);
  for (const topic of response.topics) check(`Creating ${topic.name}`, topic);
}

const CODEC_RECORDS = 60_000;

/** Uses Java's producer, because its zstd frames omit their size and declare a large window. */
export function codecFigures(engine: EngineName): Promise<Figures> {
  return onBroker(engine, async (cluster, link) => {
    await createTopics(link, ["packed"], 1);
    const rateOf = async (codec: string): Promise<number> => {
      const send = (records: number) =>
        runPerformanceTest(cluster, "packed", records, { properties: [`compression.type=${codec}`] });
      await send(CODEC_RECORDS / 2);
      return (CODEC_RECORDS * RECORD_BYTES) / 1e6 / (await cpuDuring(cluster, () => send(CODEC_RECORDS)));
    };
    return {
      "gzip from Java's producer, per CPU second of one broker": await rateOf("gzip"),
      "zstd, the same": await rateOf("zstd"),
    };
  });
}

const MEMBERS = 100;
const TOPICS = 5000;
const JOINS = 200;

/** Measures a member that joins the group, together with its leaving again. */
export function regexJoinFigures(engine: EngineName): Promise<Figures> {
  return onBroker(engine, async (cluster, link) => {
    const names = Array.from({ length: TOPICS }, (_, index) => `events-${index}`);
    await createTopics(link, names, 1);
    const groupId = "all-events";
    const heartbeat = async (memberId: string, memberEpoch: number) => {
      const subscription = { rebalanceTimeoutMs: TIMEOUT_MS, subscribedTopicRegex: "events-.*", topicPartitions: [] };
      const request = { groupId, memberId, memberEpoch, ...(memberEpoch === 0 ? subscription : {}) };
      const response = await link.call(Apis.ConsumerGroupHeartbeat, request, TIMEOUT_MS);
      check("A heartbeat", response);
      return response;
    };
    const first = randomUUID();
    await until("the expression has matched the topics", TIMEOUT_MS, async () => {
      await withAdmin(cluster, (admin) => coordinatorOf(admin, groupId));
      return (await heartbeat(first, 0)).assignment?.topicPartitions.length === TOPICS;
    });
    await heartbeat(first, -1);
    const members = Array.from({ length: MEMBERS }, () => randomUUID());
    for (const memberId of members) await heartbeat(memberId, 0);
    await pause(SETTLE_MS);
    const seconds = await cpuDuring(cluster, async () => {
      for (let i = 0; i < JOINS; i++) {
        await heartbeat(members[i % MEMBERS], -1);
        await heartbeat(members[i % MEMBERS], 0);
      }
    });
    return { "CPU to join 100 members that match 5,000 topics": (1000 * seconds) / JOINS };
  });
}

/** Time for the broker to finish the work that new topics cause, in ms. */
const SETTLE_MS = 3000;
const BURSTS = 6;
const FETCHES_PER_BURST = 1500;

/** Alternates between two sessions, in each of which only partition 0 has a record to return. */
export function idleFetchFigures(engine: EngineName): Promise<Figures> {
  return onBroker(engine, async (cluster, link) => {
    await createTopics(link, ["wide"], 1001);
    await untilInSync(cluster, "wide");
    await produceAcknowledged(link, { topic: "wide", partition: 0 }, batchOf(["value"]));
    const sessions = [fetcherOf(link, 101), fetcherOf(link, 1001)];
    const seconds = [0, 0];
    for (let burst = 0; burst <= BURSTS; burst++) {
      for (const [at, fetch] of sessions.entries()) {
        const used = await cpuDuring(cluster, async () => {
          for (let i = 0; i < FETCHES_PER_BURST; i++) await fetch();
        });
        // The first burst only warms up.
        if (burst > 0) seconds[at] += used;
      }
    }
    return {
      "CPU of a consumer's fetch with 100 idle partitions": (1e6 * seconds[0]) / (BURSTS * FETCHES_PER_BURST),
      "with 1,000, as a multiple of that": seconds[1] / seconds[0],
    };
  });
}

/** Returns a function that sends the next fetch of a session with `count` partitions. */
function fetcherOf(link: BrokerLink, count: number): () => Promise<void> {
  let sessionId = 0;
  let sessionEpoch = 0;
  let topicId: string | undefined;
  return async () => {
    topicId ??= (await link.call(Apis.Metadata, { topics: [{ name: "wide" }] }, TIMEOUT_MS)).topics[0].topicId;
    const partitions = Array.from({ length: sessionEpoch === 0 ? count : 1 }, (_, partition) => ({
      partition,
      fetchOffset: 0,
      partitionMaxBytes: 1000,
    }));
    const limits = { maxWaitMs: 500, minBytes: 1, maxBytes: 1000 };
    const request = { ...limits, sessionId, sessionEpoch: sessionEpoch++, topics: [{ topicId, partitions }] };
    const response = await link.call(Apis.Fetch, request, TIMEOUT_MS);
    check("A fetch", response);
    ({ sessionId } = response);
  };
}
