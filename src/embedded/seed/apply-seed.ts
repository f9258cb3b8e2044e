import { ACLS_PER_REQUEST, createAcls } from "../../admin/access/acls.ts";
import { describeQuotas } from "../../admin/access/quotas.ts";
import { DeniedFailure } from "../../admin/access/rights.ts";
import type { Admin } from "../../admin/admin.ts";
import { quotaChanges } from "../../admin/apply/changes.ts";
import { Ownership } from "../../admin/apply/ownership.ts";
import { sendStep } from "../../admin/apply/steps.ts";
import { topicExists } from "../../admin/lookups.ts";
import { LATEST, offsetsAt } from "../../admin/records/partition-offsets.ts";
import { OutOfOrderFailure, RecordSender } from "../../admin/records/record-sender.ts";
import type { RegistryAccess } from "../../admin/registry/registry-access.ts";
import type { QuotaReport } from "../../admin/reports.ts";
import { topicDifferences } from "../../admin/topics/topic-differences.ts";
import { partitionForKey } from "../../core/base/partitioner.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { AccessControl } from "../access-control.ts";
import { ClusterClient } from "../cluster-client.ts";
import type { ClusterAccess } from "../lifecycle/cluster-access.ts";
import { placeholderFailure } from "./seed-access.ts";
import type { Seed, SeedTopic } from "./seed-file.ts";
import { registerSchemas } from "./seed-schemas.ts";
import { recordSeeded, unappliedAccess } from "./seeded-access.ts";

/**
 * The producer id of all seeded records, far beyond those that controllers hand out. If several
 * nodes apply the same seed at once, the leaders recognize the duplicates.
 */
const SEED_PRODUCER_ID = 2 ** 52;

const MIN_ISR = "min.insync.replicas";

export interface SeedTarget {
  readonly access: ClusterAccess;
  readonly accessControl: Pick<AccessControl, "createUser" | "createAcl">;
  /** Timeout for each topic, user and ACL, in ms. */
  readonly timeoutMs: number;
  /** Default timestamp of the records, in ms since 1970. */
  readonly now: number;
  warn(text: string): void;
}

/**
 * Creates missing schemas, topics, quotas and ACLs, sets new passwords and the groups' configs, and writes the
 * records of topics that never had any. Applying a seed again adds nothing, not even a deleted user, password or ACL.
 */
export async function applySeed(seed: Seed, target: SeedTarget): Promise<void> {
  const { topics, schemas, groups, quotas = [] } = seed;
  const { access, accessControl, timeoutMs, warn } = target;
  const client = new ClusterClient(access);
  const hasAccess = seed.users.size + seed.acls.length > 0;
  const { users, acls } = hasAccess
    ? await client.retry((admin) => unappliedAccess(admin, seed, warn), timeoutMs)
    : seed;
  for (const user of seed.placeholders ?? []) {
    // A cluster that has had this password from the seed must go on starting.
    if (users.get(user.name) === user.password) throw placeholderFailure(user);
    const { message, advice } = placeholderFailure(user, "In the seed, ");
    warn(`${message} ${advice}`);
  }
  for (const [name, password] of users) await client.retry(() => accessControl.createUser(name, password), timeoutMs);
  if (schemas.length > 0) await registerSchemas(schemas, requireRegistry(access));
  for (const topic of topics) {
    // An existing topic need not be in sync, because other nodes may be down.
    if (await client.retry((admin) => topicExists(admin, topic.name), timeoutMs))
      await client.retry((admin) => warnOfDifferences(admin, topic, warn), timeoutMs);
    else await client.createInSync(topic, true, timeoutMs);
    if (topic.records.length > 0) await writeRecords(await access.admin(), topic, target);
  }
  for (const { name, configs } of groups) {
    const changes = Object.entries(configs).map(([key, value]) => ({ name: key, value }));
    await client.alterGroup(name, changes, timeoutMs);
  }
  if (quotas.length > 0) await client.retry((admin) => addQuotas(admin, quotas, warn), timeoutMs);
  // ACLs come last, because they may take rights away from this client. Brokers apply them in order, so it is enough to
  // wait for the last one.
  for (const rest = acls.slice(0, -1); rest.length > 0;) {
    const next = rest.splice(0, ACLS_PER_REQUEST);
    await client.retry((admin) => createAcls(admin, next), timeoutMs);
  }
  for (const acl of acls.slice(-1)) await client.retry(() => accessControl.createAcl(acl), timeoutMs);
  if (hasAccess) await client.retry((admin) => recordSeeded(admin, seed, warn), timeoutMs);
}

/** An operator may have changed the topic on purpose, which must not keep a node from starting. */
async function warnOfDifferences(admin: Admin, topic: SeedTopic, warn: SeedTarget["warn"]): Promise<void> {
  try {
    for (const text of await topicDifferences(admin, topic, topic.configs))
      warn(`${text} A seed does not change existing topics, but \`holdfast apply\` does.`);
  } catch (error) {
    if (!(error instanceof DeniedFailure)) throw error;
    warn(`Topic ${topic.name} exists, and was not compared with the seed. ${error.message}`);
  }
}

/** Sets the limits that the cluster lacks, and warns of those that have another value. */
async function addQuotas(admin: Admin, wanted: readonly QuotaReport[], warn: SeedTarget["warn"]): Promise<void> {
  for (const change of quotaChanges(wanted, (await describeQuotas(admin)).quotas, new Ownership([]))) {
    for (const { name, from, to } of change.values)
      if (from !== null)
        warn(
          `The quota ${name} of ${change.name} is ${from} instead of ${to}. A seed does not change existing quotas, but \`holdfast apply\` does.`,
        );
    const values = change.values.filter(({ from }) => from === null);
    const [failure] = values.length === 0 ? [] : (await sendStep(admin, [{ ...change, values }], false)).values();
    if (failure !== undefined) throw failure;
  }
}

/** Returns a seed whose topics need at most this number of brokers, if it is portable. */
export function fitted(seed: Seed, brokers: number): Seed {
  const fit = ({ replicationFactor, configs, ...topic }: SeedTopic): SeedTopic => ({
    ...topic,
    replicationFactor: replicationFactor && Math.min(replicationFactor, brokers),
    configs: Number(configs[MIN_ISR]) > brokers ? { ...configs, [MIN_ISR]: String(brokers) } : configs,
  });
  return seed.isPortable ? { ...seed, topics: seed.topics.map(fit) } : seed;
}

async function writeRecords(admin: Admin, topic: SeedTopic, { access, now, warn }: SeedTarget): Promise<void> {
  const { name, records } = topic;
  const sender = new RecordSender(admin, name, await admin.runtime.recordPorts(), 0, { producerId: SEED_PRODUCER_ID });
  await sender.open();
  const count = sender.partitionCount;
  const partitions = Array.from({ length: count }, (_, partition) => ({ topic: name, partition }));
  const written = [...(await offsetsAt(admin, partitions, LATEST)).values()].reduce((sum, end) => sum + end, 0);
  if (written > 0) {
    if (written < records.length)
      warn(
        `Topic ${name} is not seeded again, although it has only ${written} of ${records.length} records. To seed it, delete it and restart.`,
      );
    return;
  }
  const byPartition = partitions.map((): RecordInput[] => []);
  for (const { partition: chosen, ...record } of await encodedRecords(topic, access)) {
    const partition = chosen ?? (record.key === null ? 0 : partitionForKey(record.key, count));
    if (partition >= count) {
      const text = `Topic ${name} has no partition ${partition}; its last partition is ${count - 1}.`;
      throw new Failure(text, "Set the topic's `partitions`.", ExitCode.usage);
    }
    byPartition[partition].push({ timestamp: now, ...record });
  }
  for (const [partition, each] of byPartition.entries()) {
    await sender.sendTo(partition, each).catch((error: unknown) => {
      // Another node is ahead in this partition, and writes the rest.
      if (!(error instanceof OutOfOrderFailure)) throw error;
    });
  }
}

async function encodedRecords(topic: SeedTopic, access: ClusterAccess): Promise<SeedTopic["records"]> {
  if (topic.schema === undefined && topic.keySchema === undefined) return topic.records;
  const { recordEncoder } = await import("../../admin/registry/record-encoder.ts");
  const encode = await recordEncoder(requireRegistry(access), topic);
  return topic.records.map((record, at) => encode(record, `records[${at}] in ${topic.name}`));
}

function requireRegistry({ registry }: ClusterAccess): RegistryAccess {
  if (registry !== undefined) return registry;
  throw new Failure(
    "schemas require the built-in schema registry.",
    "It needs Holdfast's brokers with holdfast.schema.registry=true and, in a container, http.listeners.",
    ExitCode.usage,
  );
}
