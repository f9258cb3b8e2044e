// Decides what belongs to a file that owns some prefixes, and so may be pruned or exported.

import { PROTECTED } from "../../core/metadata/protection.ts";
import { THROTTLE_CONFIGS } from "../../core/replication/throttles/replication-throttles.ts";
import type { Acl } from "../access/acls.ts";
import type { ActualConfigs } from "../configs.ts";
import { isLedger } from "../dead-letters/ledger-names.ts";
import type { QuotaReport } from "../reports.ts";
import { internalContents } from "../topics/internal-contents.ts";

/** The topics that Kafka Streams creates for itself. */
const STREAMS_TOPIC = /-(changelog|repartition|subscription-(registration|response)-topic)$/;
/** A reassignment sets these for a while. */
const TEMPORARY_CONFIGS: readonly string[] = [THROTTLE_CONFIGS.leader.replicas, THROTTLE_CONFIGS.follower.replicas];
const ACL_TYPES = ["topic", "group", "transactional-id"];

export class Ownership {
  /** Null for everything. */
  private readonly prefixes: readonly string[] | null;

  constructor(prefixes: readonly string[] | null) {
    this.prefixes = prefixes;
  }

  get isEmpty(): boolean {
    return this.prefixes?.length === 0;
  }

  hasName(name: string | null): boolean {
    return this.prefixes?.some((prefix) => name?.startsWith(prefix)) ?? true;
  }

  /** No file owns a topic that the brokers, `dlq` or Kafka Streams manage. */
  hasTopic(name: string): boolean {
    return this.hasName(name) && internalContents([name]).length === 0 && !isLedger(name) && !STREAMS_TOPIC.test(name);
  }

  /** An entry belongs to the owner of its resource, whoever its principal is. */
  hasAcl({ resourceType, resourceName }: Acl): boolean {
    return this.hasName(ACL_TYPES.includes(resourceType) ? resourceName : null);
  }

  hasQuota({ clients }: QuotaReport): boolean {
    return clients.some(({ type, name }) => this.hasName(type === "ip" ? null : name));
  }
}

/** Returns the configs that somebody has set on a resource for good, apart from its protection. */
export function lastingConfigs(configs: ActualConfigs | undefined): [name: string, value: string][] {
  return [...(configs ?? [])].flatMap(([name, { value, isOwn }]): [string, string][] =>
    isOwn && value !== null && name !== PROTECTED && !TEMPORARY_CONFIGS.includes(name) ? [[name, value]] : [],
  );
}
