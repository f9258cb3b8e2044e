import { ZERO_UUID } from "../../core/base/uuid.ts";
import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.ts";
import { GROUP_COORDINATOR, isInternalTopic } from "../../core/metadata/coordinator-types.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { MetadataResponse } from "../../core/protocol/messages/03-metadata.ts";
import { abbreviate } from "../../core/server/health/findings.ts";
import { onTopic } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import { RESOURCE_TYPES } from "../configs.ts";
import type { GroupPlaces } from "./kafka-groups.ts";
import type { ForeignTopic } from "./kafka-metadata.ts";
import { derivedUuid } from "./manifest.ts";

type ListedTopic = MetadataResponse["topics"][number] & { readonly name: string };

/** `leaders` has null for a partition without one. */
export type LedTopic = ForeignTopic & { readonly leaders: readonly (number | null)[] };

export interface TopicReading {
  readonly clusterId: string;
  readonly topics: readonly LedTopic[];
  /** The names of the internal topics that only this kind of cluster has. */
  readonly internal: readonly string[];
  readonly groupPlaces: GroupPlaces;
  /** The leaders of `__consumer_offsets`; empty if the cluster does not show that topic. */
  readonly groupLeaders: LedTopic["leaders"];
  /** Why topics may be missing, as a clause; null if none are. */
  readonly flaw: string | null;
}

/** Reads the topics of another Kafka. */
export class TopicReader {
  private readonly admin: Admin;
  /** The topics that were listed, and are not known to be deleted. */
  private readonly known = new Set<string>();

  constructor(admin: Admin) {
    this.admin = admin;
  }

  async read(): Promise<TopicReading> {
    const metadata = await this.admin.metadata(null);
    const clusterId = metadata.clusterId ?? "unknown";
    const brokers = metadata.brokers.map(({ nodeId }) => nodeId);
    const listed = copiedIn(metadata);
    const resources = listed.map(({ name }) => ({
      resourceType: RESOURCE_TYPES.topic,
      resourceName: name,
      configurationKeys: null,
    }));
    const { results } = await (await this.admin.any()).call(Apis.DescribeConfigs, { resources });
    const described = new Map(results.map((each) => [each.resourceName, each]));
    const topics = listed.map(({ name, topicId, errorCode: listingCode, partitions }) => {
      const { errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, configs = [] } = described.get(name) ?? {};
      throwIfError(listingCode || errorCode, null, `The topic ${name}`, onTopic("describe-configs", "*"));
      const id = topicId === ZERO_UUID ? derivedUuid(`${clusterId} ${name}`) : topicId;
      return { name, topicId: id, configs, ...leadershipOf(partitions, brokers) };
    });
    const offsets = metadata.topics.find(({ name }) => name === GROUP_COORDINATOR.topic);
    const groupLeaders = leadershipOf(offsets?.partitions ?? [], brokers).leaders;
    const unlisted = await this.unlisted(listed, groupLeaders.length === 0);
    const hidden = unlisted.filter((name) => name !== GROUP_COORDINATOR.topic);
    return {
      clusterId,
      topics,
      internal: metadata.topics.flatMap(({ name, isInternal }) => (isInternal && !isKafkas(name) ? (name ?? "") : [])),
      groupPlaces: {
        brokers,
        partitions: groupLeaders.length || (hidden.length < unlisted.length ? "denied" : "absent"),
      },
      groupLeaders,
      flaw: hidden.length === 0 ? null : `${abbreviate(hidden)} could no longer be described`,
    };
  }

  /** Returns whether the cluster has other topics or partitions than at a reading. */
  async hasChanged({ topics }: TopicReading): Promise<boolean> {
    const now = copiedIn(await this.admin.metadata(null)).map(({ name, partitions }) => `${name} ${partitions.length}`);
    return now.join() !== topics.map(({ name, leaders }) => `${name} ${leaders.length}`).join();
  }

  /** Returns the topics that a list lacks although they may exist. A list omits what the user may not describe. */
  private async unlisted(listed: readonly ListedTopic[], lacksOffsets: boolean): Promise<string[]> {
    const { known } = this;
    const names = new Set(listed.map(({ name }) => name));
    for (const name of names) known.add(name);
    const missing = [...known].filter((name) => !names.has(name)).concat(lacksOffsets ? GROUP_COORDINATOR.topic : []);
    const { topics } = missing.length === 0 ? { topics: [] } : await this.admin.metadata(missing);
    const gone = topics.filter(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    for (const { name } of gone) known.delete(name ?? "");
    const isDenied = topics.some(
      ({ name, errorCode }) => name === GROUP_COORDINATOR.topic && errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    );
    return missing.filter((name) => (name === GROUP_COORDINATOR.topic ? isDenied : known.has(name)));
  }
}

function isKafkas(name: string | null): boolean {
  return isInternalTopic(name ?? "") || name === REMOTE_METADATA_TOPIC;
}

/** Returns the topics that a backup copies, sorted by name. */
function copiedIn({ topics }: MetadataResponse): ListedTopic[] {
  return topics
    .filter(({ name, isInternal }) => !isInternal && !isKafkas(name))
    .map((each) => ({ ...each, name: each.name ?? "" }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** A partition that the response omits, or whose leader it omits, has no leader. */
function leadershipOf(
  partitions: ListedTopic["partitions"],
  brokers: readonly number[],
): Pick<LedTopic, "epochs" | "leaders"> {
  const byIndex = new Map(partitions.map((each) => [each.partitionIndex, each]));
  const length = partitions.reduce((count, { partitionIndex }) => Math.max(count, partitionIndex + 1), 0);
  const all = Array.from({ length }, (_, index) => byIndex.get(index) ?? { leaderId: -1, leaderEpoch: -1 });
  return {
    epochs: all.map(({ leaderEpoch }) => leaderEpoch),
    leaders: all.map(({ leaderId }) => (brokers.includes(leaderId) ? leaderId : null)),
  };
}
