import type { Admin } from "../../../src/admin/admin.ts";
import { isLedger } from "../../../src/admin/dead-letters/ledger-names.ts";
import { committedOffsets, listGroups } from "../../../src/admin/groups/groups.ts";
import { EARLIEST, LATEST, offsetsAt } from "../../../src/admin/records/partition-offsets.ts";
import type { Subjects } from "../../../src/admin/registry/subjects.ts";
import type { InProcessCluster } from "../../../src/cluster/in-process/in-process-cluster.ts";
import { latestImage } from "../../../src/cluster/in-process/restored-brokers.ts";
import { nameOf } from "../../../src/core/base/topic-partition.ts";
import { ConfigResource, type MetadataImage } from "../../../src/core/metadata/image.ts";
import { NOTE_RESOURCE } from "../../../src/core/metadata/undo-notes.ts";
import { until } from "../../support/cluster.ts";
import { HANG_MS } from "../pages.ts";

/** One thing that a cluster stores, such as the end of a partition or an offset of a group. */
export interface Fact {
  readonly kind: "topic" | "start" | "end" | "offset" | "config" | "user" | "acl" | "quota" | "subject";
  /** Name of the topic, group, user or subject; "" if the fact belongs to the cluster or a broker. */
  readonly owner: string;
  /** The partition's name, the config's name, or "". */
  readonly detail: string;
  readonly value: string;
}

/** Facts by `factKey`. */
export type Facts = ReadonlyMap<string, Fact>;

export function factKey({ kind, owner, detail }: Omit<Fact, "value">): string {
  return `${kind} “${owner}” ${detail}`.trim();
}

export function factsOf(facts: readonly Fact[]): Facts {
  return new Map(facts.map((each) => [factKey(each), each]));
}

/** Returns whether the brokers or the console write to a topic for their own purposes. */
export function isBookkeeping(topic: string): boolean {
  return topic.startsWith("_") || isLedger(topic);
}

/** Reads everything that the console can change, except the places of replicas. It does not use the console's server. */
export async function readFacts(cluster: InProcessCluster, admin: Admin, subjects: Subjects): Promise<Facts> {
  const image = await commonImage(cluster);
  const topics = [...image.topics.byName.values()].filter(({ name }) => !isBookkeeping(name));
  const partitions = topics.flatMap(({ name, partitions }) =>
    partitions.map((_, partition) => ({ topic: name, partition })),
  );
  const facts: Fact[] = [];
  const add = (kind: Fact["kind"], owner: string, detail: string, value: unknown): void =>
    void facts.push({ kind, owner, detail, value: typeof value === "string" ? value : JSON.stringify(value) });
  for (const { name, id } of topics) add("topic", name, "", id);
  for (const [kind, time] of [
    ["start", EARLIEST],
    ["end", LATEST],
  ] as const) {
    const offsets = await offsetsAt(admin, partitions, time);
    for (const each of partitions) add(kind, each.topic, nameOf(each), offsets.get(nameOf(each)));
  }
  const names = new Set(partitions.map(nameOf));
  for (const { group } of await listGroups(admin))
    for (const [partition, offset] of await committedOffsets(admin, group))
      if (names.has(partition)) add("offset", group, partition, offset);
  for (const [key, values] of image.configs.byResource) {
    const [, type, name] = /^(\d+):(.*)$/s.exec(key) ?? [];
    const isBroker = Number(type) === ConfigResource.broker;
    // The controller keeps its notes for Undo as configs.
    if (!isBookkeeping(name) && Number(type) !== NOTE_RESOURCE)
      for (const [config, value] of values)
        add("config", isBroker ? "" : name, isBroker ? `${config} ${name}` : config, value);
  }
  for (const { name, mechanism, salt } of image.scram.values()) add("user", name, String(mechanism), salt);
  for (const [id, acl] of image.acls) add("acl", "", id, acl);
  for (const [key, quota] of image.clientQuotas) add("quota", "", key, [...quota.quotas]);
  for (const { name } of await subjects.names()) add("subject", name, "", await subjects.versions(name));
  return factsOf(facts);
}

/** Waits until all brokers have the newest metadata, and returns it. */
async function commonImage({ brokers }: InProcessCluster): Promise<MetadataImage> {
  await until("the brokers have the same metadata", HANG_MS, async () =>
    brokers.every(({ image }) => image?.offset === latestImage(brokers)?.offset),
  );
  return latestImage(brokers) as MetadataImage;
}
