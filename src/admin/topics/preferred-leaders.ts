import { Apis } from "../../core/protocol/apis.ts";
import { type Address, BrokerLink } from "../client/broker-link.ts";
import { pause, type ReadinessOptions } from "../readiness.ts";

const POLL_MS = 10;
/** Maximum number of polls, because a damaged replica may never be able to lead. */
const MAX_POLLS = 500;
const PREFERRED_ELECTION = 0;
const ELECTION_TIMEOUT_MS = 5_000;

/**
 * Hands each partition to its first replica, and waits until all brokers know that. In a cluster that starts from a
 * snapshot, the first broker to start is elected for all its partitions.
 */
export async function restorePreferredLeaders(addresses: readonly Address[], options: ReadinessOptions): Promise<void> {
  const links: BrokerLink[] = [];
  try {
    for (const address of addresses) links.push(await BrokerLink.open(address, undefined, undefined, options.runtime));
    const election = { electionType: PREFERRED_ELECTION, topicPartitions: null, timeoutMs: ELECTION_TIMEOUT_MS };
    for (let polls = 0; polls < MAX_POLLS; polls++) {
      if ((await Promise.all(links.map(isSettled))).every(Boolean)) return;
      await links[0].call(Apis.ElectLeaders, election, 2 * ELECTION_TIMEOUT_MS);
      await options.check();
      await pause(POLL_MS);
    }
  } finally {
    for (const link of links) link.close();
  }
}

/** Returns whether a broker reports each partition as in sync, and led by its first replica. */
async function isSettled(link: BrokerLink): Promise<boolean> {
  const { topics } = await link.call(Apis.Metadata, { topics: null, allowAutoTopicCreation: false });
  return topics
    .flatMap(({ partitions }) => partitions)
    .every(
      ({ leaderId, replicaNodes, isrNodes }) => leaderId === replicaNodes[0] && isrNodes.length === replicaNodes.length,
    );
}
