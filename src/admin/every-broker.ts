import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import type { MetadataResponse } from "../core/protocol/messages/03-metadata.ts";
import { Failure } from "../runtime/failure.ts";
import type { Admin } from "./admin.ts";

type TopicMetadata = MetadataResponse["topics"][number];

const POLL_MS = 5;

export function isDeleted({ errorCode }: TopicMetadata): boolean {
  return errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

/** Returns whether each partition of a topic has a leader and all its replicas in sync. */
export function isInSync({ errorCode, partitions }: TopicMetadata): boolean {
  return (
    errorCode === ErrorCode.NONE &&
    partitions.every(({ leaderId, isrNodes, replicaNodes }) => leaderId >= 0 && isrNodes.length === replicaNodes.length)
  );
}

/**
 * Waits until the topics meet a condition on every unfenced broker that responds, because a client
 * may ask any broker, and the brokers learn of a change at different times. Returns the topics that
 * still do not meet the condition after `limitMs`.
 */
export async function waitOnEveryBroker(
  admin: Admin,
  names: readonly string[],
  isMet: (topic: TopicMetadata) => boolean,
  limitMs: number,
): Promise<string[]> {
  const { runtime } = admin;
  for (const deadline = runtime.wallMs() + limitMs; ; await runtime.pause(POLL_MS)) {
    const { brokers, topics } = await admin.metadata(names);
    const views = await Promise.all(brokers.map(({ nodeId }) => topicsOnBroker(admin, nodeId, names)));
    const unmet = [...topics, ...views.flat()].filter((topic) => !isMet(topic));
    if (unmet.length === 0 || runtime.wallMs() >= deadline) return [...new Set(unmet.map(({ name }) => name ?? ""))];
  }
}

async function topicsOnBroker(admin: Admin, id: number, names: readonly string[]): Promise<readonly TopicMetadata[]> {
  const request = { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false };
  try {
    return (await (await admin.broker(id)).call(Apis.Metadata, request)).topics;
  } catch (error) {
    // A broker that does not respond cannot return outdated metadata or deleted records either.
    if (!(error instanceof Failure)) throw error;
    return [];
  }
}
