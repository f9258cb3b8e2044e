// `__remote_log_metadata` is the only index of the remote segments. Apache Kafka treats it like any other
// topic, so one request there can make all remote records unreadable.

import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import { ErrorCode } from "../protocol/errors.ts";

interface Refusal {
  readonly code: ErrorCode;
  readonly message: string;
}

/** The configs with which no record of the topic expires. */
export const KEEPS_EVERYTHING: ReadonlyMap<string, string> = new Map([
  ["cleanup.policy", "delete"],
  ["retention.bytes", "-1"],
  ["retention.ms", "-1"],
]);

const ROLE = `${REMOTE_METADATA_TOPIC} is the only index of the remote segments`;

/** Returns why a topic must not be deleted, or null. */
export function indexDeletionError(topic: string, hasTieredStorage: () => boolean): Refusal | null {
  if (topic !== REMOTE_METADATA_TOPIC || !hasTieredStorage()) return null;
  const remedy = "First delete the tiered topics, and restart all nodes with remote.log.storage.system.enable=false.";
  return { code: ErrorCode.POLICY_VIOLATION, message: `${ROLE}. ${remedy}` };
}

/** Returns why a topic must not get more partitions, or null. */
export function indexGrowthError(topic: string): Refusal | null {
  if (topic !== REMOTE_METADATA_TOPIC) return null;
  const message = `${ROLE}, and its number of partitions decides where they are listed, so it cannot change.`;
  return { code: ErrorCode.POLICY_VIOLATION, message };
}

/** Returns why a config of an existing topic must not be set to `value`, or null. */
export function indexConfigError(topic: string, key: string, value: string | null): Refusal | null {
  const required = topic === REMOTE_METADATA_TOPIC ? KEEPS_EVERYTHING.get(key) : undefined;
  if (required === undefined || value?.trim() === required) return null;
  const message = `Invalid value ${value ?? "(default)"} for configuration ${key}: ${ROLE}, so it must be ${required}.`;
  return { code: ErrorCode.INVALID_CONFIG, message };
}
