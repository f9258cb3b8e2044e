import { connect } from "node:net";
import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import { decodeResponse, FrameReader } from "../../src/core/protocol/frames.ts";
import { untilInSync } from "../../test/support/cluster.ts";
import { PARTITIONS, startClusterOf } from "../instruments.ts";
import { Feed } from "./feed.ts";
import { framesOf, type Load, PRODUCE_VERSION, type Target, TOPIC } from "./load.ts";

const TIMEOUT_MS = 30_000;
const MAX_RESPONSE_BYTES = 65_536;
/** With this timeout set, a broker that stalls is not probed, and remains the leader. */
const PROPERTIES = { "broker.session.timeout.ms": "60000" };
const FETCHES = /^kafka_network_requestmetrics_requests_total\{request="Fetch"\} (\d+)$/m;

/**
 * Starts brokers with the build in `root`. Broker 1 leads all partitions, like the first of
 * the bare processes.
 */
export async function startBrokers(root: string, engine: EngineName, load: Load, brokers = 3): Promise<Target> {
  const cluster = await startClusterOf(root, { engine, brokers, properties: PROPERTIES });
  try {
    const { host } = cluster.plan;
    const { port, httpPort } = cluster.broker(1).plan;
    await createTopic(
      host,
      port,
      cluster.brokers.map(({ plan }) => plan.id),
    );
    await untilInSync(cluster, TOPIC);
    let redirects = 0;
    const feed = produceFeed(host, port, load, () => redirects++);
    const fetches = async (): Promise<number> =>
      Number(FETCHES.exec(await (await fetch(`http://${host}:${httpPort}/metrics`)).text())?.[1]);
    return {
      pids: cluster.brokers.map(({ pid }) => pid as number),
      send: (requests) => feed.send(requests),
      redirects: () => redirects,
      ...(httpPort === null ? {} : { fetches }),
      stop: () => cluster.stopNow(),
    };
  } catch (error) {
    await cluster.stopNow();
    throw error;
  }
}

async function createTopic(host: string, port: number, brokerIds: readonly number[]): Promise<void> {
  const link = await BrokerLink.open({ host, port }, TIMEOUT_MS);
  try {
    const assignments = Array.from({ length: PARTITIONS }, (_, at) => ({ partitionIndex: at, brokerIds }));
    const topics = [{ name: TOPIC, numPartitions: -1, replicationFactor: -1, assignments }];
    const [{ errorCode }] = (await link.call(Apis.CreateTopics, { topics, timeoutMs: TIMEOUT_MS }, TIMEOUT_MS)).topics;
    if (errorCode !== ErrorCode.NONE) throw new Error(`Creating ${TOPIC} failed: ${errorName(errorCode)}`);
  } finally {
    link.close();
  }
}

/**
 * Connects to the leader of the topic's partitions. The feed fails if a batch is rejected, except
 * with NOT_LEADER_OR_FOLLOWER if there is an `onRedirect` to call.
 */
export function produceFeed(host: string, port: number, load: Load, onRedirect?: () => void): Feed {
  const reader = new FrameReader(MAX_RESPONSE_BYTES);
  return new Feed(connect({ host, port, noDelay: true }), framesOf(load), load.inFlight, (bytes) => {
    reader.push(bytes);
    let count = 0;
    for (let frame = reader.next(); frame !== null; frame = reader.next(), count++) {
      const [{ partitionResponses }] = decodeResponse(Apis.Produce, PRODUCE_VERSION, frame).body.responses;
      for (const { index, errorCode } of partitionResponses) {
        if (errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER && onRedirect !== undefined) onRedirect();
        else if (errorCode !== ErrorCode.NONE) throw new Error(`${TOPIC}-${index}: ${errorName(errorCode)}`);
      }
    }
    return count;
  });
}
