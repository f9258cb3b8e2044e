import { DeniedFailure } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import { anyBroker, describeConfigs, type Resource } from "../configs.ts";
import { topicExists } from "../lookups.ts";

/** The settings that decide what becomes of the records that are sent to a topic. */
export interface TopicSettings {
  /** Age at which records are deleted, in ms; −1 if they stay. */
  readonly retentionMs: number;
  readonly usesAppendTime: boolean;
}

/**
 * Returns a topic's settings or, if it does not exist, those that it would get. Returns null if the user may not
 * describe them.
 */
export async function topicSettings(admin: Admin, topic: string): Promise<TopicSettings | null> {
  const exists = await topicExists(admin, topic);
  const configs = await configsOf(admin, exists ? { type: "topic", name: topic } : await anyBroker(admin));
  if (configs === null) return null;
  const read = (name: string): string | undefined => configs.get(exists ? name : `log.${name}`);
  const minutes = Number(read("retention.minutes") ?? Number(read("retention.hours")) * 60);
  const expires = read("cleanup.policy")?.includes("delete") === true;
  return {
    retentionMs: expires ? Math.max(-1, Number(read("retention.ms") ?? minutes * 60_000)) : -1,
    usesAppendTime: read("message.timestamp.type") === "LogAppendTime",
  };
}

/** Returns the number of partitions that a topic has, or would get; null if the user may not describe that. */
export async function expectedPartitions(admin: Admin, topic: string): Promise<number | null> {
  if (await topicExists(admin, topic)) return (await admin.metadata([topic])).topics[0].partitions.length || null;
  return Number((await configsOf(admin, await anyBroker(admin)))?.get("num.partitions")) || null;
}

/** Returns the size of the largest batch that a topic takes, or would take; null if the user may not describe that. */
export async function batchLimit(admin: Admin, topic: string): Promise<{ maxBytes: number; limitName: string } | null> {
  const exists = await topicExists(admin, topic);
  const resource: Resource = exists ? { type: "topic", name: topic } : await anyBroker(admin);
  const [name, owner] = exists ? ["max.message.bytes", topic] : ["message.max.bytes", `broker ${resource.name}`];
  const maxBytes = Number((await configsOf(admin, resource))?.get(name));
  return maxBytes > 0 ? { maxBytes, limitName: `${name} of ${owner}` } : null;
}

async function configsOf(admin: Admin, resource: Resource): Promise<Map<string, string | undefined> | null> {
  try {
    return new Map((await describeConfigs(admin, resource)).map(({ name, value }) => [name, value ?? undefined]));
  } catch (error) {
    if (error instanceof DeniedFailure) return null;
    throw error;
  }
}
