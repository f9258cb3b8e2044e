import { checkedBatches } from "../admin/backup/batches.ts";
import { derivedUuid, type Manifest } from "../admin/backup/manifest.ts";
import type { RecordPorts } from "../admin/client/client-runtime.ts";
import { recordPorts } from "../admin/client/record-ports.ts";
import { nameOf } from "../core/base/topic-partition.ts";
import { REMOTE_METADATA_TOPIC } from "../core/config/tiered-storage.ts";
import { isInternalTopic } from "../core/metadata/coordinator-types.ts";
import { ConfigResource, type MetadataImage } from "../core/metadata/image.ts";
import { imageFromSnapshot, snapshotRecords } from "../core/metadata/snapshot.ts";
import { isTieredTopic } from "../core/metadata/tiered-topics.ts";
import type { Digest } from "../core/ports/index.ts";
import { baseOffset, lastOffset } from "../core/protocol/records/batch.ts";
import { SCHEMAS_TOPIC } from "../core/replication/conditional-append.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { Lanes } from "./lanes.ts";
import { inParallel } from "./parallel.ts";
import { DAMAGE_ADVICE, Repository } from "./repository.ts";
import { requireRestorable } from "./restored-records.ts";
import { type LogTarget, SavedCluster } from "./saved-cluster.ts";
import type { BackupStore } from "./store.ts";

/** One backup, opened for reading. */
export class Backup extends SavedCluster<Manifest> {
  /** Called with the size of each piece that was read, and its time if it is from a round. */
  onProgress: ((bytes: number, timeMs?: number) => void) | null = null;
  /** The topics that were tiered. A restore writes all their records to the disks, and makes them ordinary topics. */
  readonly tieredTopics: readonly string[];
  private readonly repository: Repository;
  private readonly lanes: Lanes;

  /** With any `topics`, all others are left out, except for those of the coordinators and the schemas. */
  protected constructor(
    repository: Repository,
    manifest: Manifest,
    image: MetadataImage,
    ports: RecordPorts,
    topics: readonly string[],
  ) {
    const unknown = topics.find((topic) => !image.topics.byName.has(topic));
    if (unknown !== undefined) {
      const text = `The topic ${unknown} did not exist at ${new Date(manifest.takenAt).toISOString()}.`;
      throw new Failure(text, "Choose another time with --at.", ExitCode.usage);
    }
    const isKept = (topic: string): boolean =>
      topic !== REMOTE_METADATA_TOPIC &&
      (topics.length === 0 || topics.includes(topic) || isInternalTopic(topic) || topic === SCHEMAS_TOPIC);
    // Nodes with other topics must reject each other.
    const restoredClusterId =
      topics.length === 0
        ? manifest.restoredClusterId
        : derivedUuid([manifest.restoredClusterId, ...topics.toSorted()].join());
    const logs = manifest.logs.filter(({ topic }) => isKept(topic));
    const nextProducerId = Math.max(image.producerIds.nextProducerId, (manifest.highestProducerId ?? -1) + 1);
    super(
      { ...manifest, restoredClusterId, logs },
      reduced({ ...image, producerIds: { nextProducerId } }, isKept),
      ports,
    );
    this.repository = repository;
    this.lanes = new Lanes(repository.store);
    this.tieredTopics = [...this.image.topics.byName.keys()].filter((topic) => isTieredTopic(image, topic)).sort();
    for (const { name: topic, id: topicId, partitions } of this.image.topics.byId.values()) {
      for (const { index: partition } of partitions) {
        if (this.logs.get(nameOf({ topic, partition }))?.topicId !== topicId)
          throw new Failure(`Backup ${manifest.id} lacks ${topic}-${partition}.`, DAMAGE_ADVICE);
      }
    }
  }

  /** Opens a backup, by default the newest. */
  static async open(store: BackupStore, id?: number, topics: readonly string[] = []): Promise<Backup> {
    const repository = await Repository.open(store);
    if (id !== undefined) await repository.requireId(id);
    const manifest = await repository.choose(id);
    const image = await repository.image(manifest);
    requireRestorable(image);
    return new Backup(repository, manifest, image, await recordPorts(), topics);
  }

  /** Reads everything that a restore would read. Returns the first problem of each damaged log. */
  async verify(): Promise<string[]> {
    const problems = await inParallel(this.manifest.logs, this.repository.store.lanes ?? 1, async (log) => {
      try {
        await this.readRestored(log, () => undefined);
        return [];
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        return [error.message];
      }
    });
    return [...new Set(problems.flat())];
  }

  override async readMany(targets: readonly LogTarget[]): Promise<void> {
    const feeds = targets.map((target) => new LogFeed(target, this.ports.digest));
    await this.readChunks(feeds);
    await this.readRounds(feeds);
    for (const {
      isDone,
      end,
      target: { log },
    } of feeds)
      if (!isDone)
        throw new Failure(`${nameOf(log)}: the records end at offset ${end} instead of ${log.end}.`, DAMAGE_ADVICE);
  }

  /** Reads several chunks at a time, even of one log, and passes each log's chunks on in order. */
  private async readChunks(feeds: readonly LogFeed[]): Promise<void> {
    const { repository, lanes } = this;
    const wanted = feeds.flatMap((feed) => {
      const { chunks } = feed.target.log;
      return chunks.slice(chunks.findLastIndex(({ end }) => end <= feed.end) + 1).map((chunk) => ({ feed, chunk }));
    });
    const latest = new Map<LogFeed, Promise<void>>();
    await inParallel(wanted, repository.store.lanes ?? 1, ({ feed, chunk }) => {
      const previous = latest.get(feed);
      const passed = lanes.use(chunk.bytes, async (memory) => {
        // An error of the previous chunk takes precedence.
        await feed.take(await repository.read(chunk, nameOf(feed.target.log), { memory }).finally(() => previous));
        this.onProgress?.(chunk.bytes);
      });
      latest.set(feed, passed);
      return passed;
    });
  }

  /** Reads the batches that follow the chunks. */
  protected async readRounds(_feeds: readonly LogFeed[]): Promise<void> {}
}

/** Checks batches, and passes on those that a target lacks. */
export class LogFeed {
  readonly target: LogTarget;
  end: number;
  private readonly digest: Digest;

  constructor(target: LogTarget, digest: Digest) {
    this.target = target;
    this.end = Math.max(target.from, target.log.start);
    this.digest = digest;
  }

  get isDone(): boolean {
    return this.end === this.target.log.end;
  }

  async take(bytes: Uint8Array): Promise<void> {
    const { log } = this.target;
    let [from, to] = [0, 0];
    for (const batch of checkedBatches(bytes, this.digest, nameOf(log))) {
      if (from === to && lastOffset(batch, 0) < this.end) from += batch.length;
      else if (baseOffset(batch, 0) >= this.end || this.end === log.start) this.end = lastOffset(batch, 0) + 1;
      else throw new Failure(`${nameOf(log)}: the offsets fall back after ${this.end}.`, DAMAGE_ADVICE);
      to += batch.length;
    }
    if (from < to) await this.target.append(bytes.subarray(from, to));
  }
}

/** Returns the metadata with only some topics, and without anything that ties them to the original's remote store. */
function reduced(image: MetadataImage, isKept: (topic: string) => boolean): MetadataImage {
  const records = [...snapshotRecords(image)].filter(({ kind, value }) => {
    if (kind === "TopicRecord" || kind === "PartitionRecord")
      return isKept(image.topics.byId.get(value.topicId)?.name ?? "");
    if (kind !== "ConfigRecord" || value.resourceType !== ConfigResource.topic) return true;
    return isKept(value.resourceName) && value.name !== "remote.storage.enable";
  });
  return imageFromSnapshot(records, 0, 0);
}
