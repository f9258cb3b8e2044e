import { checkedBatches } from "../../admin/backup/batches.ts";
import { keyOf } from "../../admin/backup/manifest.ts";
import type { RecordPorts } from "../../admin/client/client-runtime.ts";
import { counted } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.ts";
import { isInternalTopic } from "../../core/metadata/coordinator-types.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { imageFromSnapshot, snapshotRecords } from "../../core/metadata/snapshot.ts";
import { isTieredTopic } from "../../core/metadata/tiered-topics.ts";
import type { RemotePartition, RemoteSegmentName } from "../../core/ports/remote-store.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import { lastOffset } from "../../core/protocol/records/batch.ts";
import { decodeBootstrap } from "../../core/server/bootstrap-file.ts";
import { type BrokerReport, clusterFolder, logFolder, type SavedState } from "../../core/tiers/saved/format.ts";
import { SAVED_TOPICS } from "../../core/tiers/saved/internal-log.ts";
import { encodePortableMetadata } from "../../core/tiers/saved/portable-metadata.ts";
import { Failure } from "../../runtime/failure.ts";
import { inParallel } from "../parallel.ts";
import { PRODUCER_ID_MARGIN } from "../restored-records.ts";
import { openTransactions } from "../saved-cluster.ts";
import { type Bucket, PARALLEL } from "./bucket.ts";
import { type Plan, plannedState, type RecoveredPartition, stateText } from "./plan.ts";
import { type CheckedLog, checkRemoteLog, type MissingRange, segmentsIn } from "./remote-log.ts";

type ReportedLog = BrokerReport["logs"][number];

const EMPTY: SavedState = { savedAt: 0, leaderEpoch: 0, start: 0, end: 0, epochs: [], batches: new Uint8Array(0) };

/** Returns the image in the state of the metadata. */
export function imageIn({ batches }: SavedState, ports: RecordPorts): MetadataImage {
  try {
    return imageFromSnapshot(decodeBootstrap(batches, ports), 0, 0);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    const advice = "Use the release of Holdfast that the brokers ran, or a newer one.";
    throw new Failure(`The saved metadata cannot be read: ${error.message}.`, advice);
  }
}

export function partitionsOf({ topics }: MetadataImage): RemotePartition[] {
  return [...topics.byId.values()]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name, id, partitions }) =>
      partitions.map(({ index }) => ({ topic: name, topicId: id, partition: index })),
    );
}

/** Works out what can be recovered from the objects of a lost cluster. It changes nothing. */
export class Planner {
  private readonly bucket: Bucket;
  private readonly ports: RecordPorts;
  private readonly clusterId: string;
  /** The plan from which the lost cluster began; null if it was not recovered itself. */
  private readonly origin: Plan | null;
  /** The newest report of each partition's offsets. */
  private readonly reported = new Map<string, ReportedLog>();

  constructor(bucket: Bucket, ports: RecordPorts, clusterId: string, origin: Plan | null) {
    this.bucket = bucket;
    this.ports = ports;
    this.clusterId = clusterId;
    this.origin = origin;
  }

  async plan(
    reports: ReadonlyMap<number, BrokerReport | null>,
    onProgress: (done: number, total: number) => void,
  ): Promise<Omit<Plan, "recoveredClusterId" | "plannedAt" | "isWhole">> {
    const { ports, clusterId } = this;
    const problems: string[] = [];
    const { image, metadata } = await this.readMetadata(problems);
    let { savedAt } = metadata;
    for (const [id, report] of reports) {
      if (report === null)
        problems.push(`The report of broker ${id} is damaged, so more may be missing than is shown.`);
      savedAt = Math.max(savedAt, report?.savedAt ?? 0);
      for (const log of report?.logs ?? []) {
        const other = this.reported.get(keyOf(log)) ?? log;
        if ((log.leaderEpoch - other.leaderEpoch || log.end - other.end) >= 0) this.reported.set(keyOf(log), log);
      }
    }
    const names = partitionsOf(image);
    let done = 0;
    const logs = await inParallel(names, PARALLEL, async (name) => {
      const found: string[] = [];
      const log = await this.planLog(name, image, found);
      onProgress(++done, names.length);
      return { ...log, name, found };
    });
    const states: Record<string, string> = {};
    const snapshots: Record<string, string> = {};
    const partitions: RecoveredPartition[] = [];
    const epochs = new Map<string, number>();
    for (const { name, state, producers, missing, found } of logs) {
      const { topic, partition } = name;
      const { start, end, leaderEpoch } = state;
      for (const problem of found) problems.push(problem);
      if (state !== EMPTY) states[logFolder(name)] = stateText(ports.digest, state);
      if (producers !== null) snapshots[logFolder(name)] = Buffer.from(producers).toString("base64");
      epochs.set(keyOf(name), Math.max(leaderEpoch, this.reported.get(keyOf(name))?.leaderEpoch ?? 0));
      if (isInternalTopic(topic) || topic === REMOTE_METADATA_TOPIC) continue;
      const abortedTransactions = producers === null ? 0 : openTransactions(producers, ports).size;
      const ranges = missing.filter(({ from, to }) => from < to);
      partitions.push({ topic, partition, start, end, missing: ranges, abortedTransactions });
    }
    // A log may have been saved in a later leader epoch than the metadata.
    const records = Array.from(snapshotRecords(image), (record): MetadataRecord => {
      if (record.kind !== "PartitionRecord") return record;
      const { topicId, partitionId: partition, leaderEpoch } = record.value;
      const known = epochs.get(keyOf({ topicId, partition })) ?? 0;
      return { ...record, value: { ...record.value, leaderEpoch: Math.max(leaderEpoch, known) } };
    });
    const batches = encodePortableMetadata(imageFromSnapshot(records, 0, 0), ports, { showsUsers: true });
    states.metadata = stateText(ports.digest, { ...metadata, batches });
    return { clusterId, savedAt, states, producers: snapshots, partitions, problems };
  }

  private async readMetadata(problems: string[]): Promise<{ image: MetadataImage; metadata: SavedState }> {
    const { bucket, ports } = this;
    const folder = `${clusterFolder(this.clusterId)}/metadata`;
    const saved = await bucket.state(folder, "The metadata", problems);
    if (saved !== null) return { image: imageIn(saved, ports), metadata: saved };
    const metadata = plannedState(ports.digest, this.origin, "metadata");
    if (metadata === null) {
      const text = `${bucket.store.location} has no intact metadata of cluster ${this.clusterId} in ${folder}.`;
      throw new Failure(text, "Brokers save it from their first tiered topic on. Nothing can be recovered without it.");
    }
    problems.push(`The metadata: ${folder} has none, so the changes since the previous recovery are lost.`);
    const image = imageIn(metadata, ports);
    const nextProducerId = image.producerIds.nextProducerId + PRODUCER_ID_MARGIN;
    return { image: { ...image, producerIds: { nextProducerId } }, metadata };
  }

  private async planLog(name: RemotePartition, image: MetadataImage, problems: string[]): Promise<CheckedLog> {
    const { bucket, ports } = this;
    const { topic } = name;
    const reported = this.reported.get(keyOf(name));
    const inherited = plannedState(ports.digest, this.origin, logFolder(name));
    const read = async (): Promise<SavedState | null> =>
      (await bucket.state(`${clusterFolder(this.clusterId)}/${logFolder(name)}`, nameOf(name), problems)) ?? inherited;
    const rest = (from: number, reason: MissingRange["reason"]): MissingRange[] => [
      { from, to: reported?.end ?? from, reason },
    ];
    const start = reported?.start ?? inherited?.start ?? 0;
    const empty = start === 0 ? EMPTY : { ...EMPTY, start, end: start };
    if (isInternalTopic(topic) || topic === REMOTE_METADATA_TOPIC) {
      const isSaved = SAVED_TOPICS.includes(topic);
      const state = isSaved ? await read() : null;
      if (isSaved && state === null && (reported?.end ?? 0) > 0)
        problems.push(`${nameOf(name)} is not in the store, so its groups have lost their positions.`);
      return { state: state === null ? EMPTY : { ...state, start: 0, end: 0 }, producers: null, missing: [] };
    }
    if (SAVED_TOPICS.includes(topic)) {
      const saved = (await read()) ?? empty;
      const last = [...checkedBatches(saved.batches, ports.digest, nameOf(name))].at(-1);
      const end = last === undefined ? saved.start : lastOffset(last, 0) + 1;
      return { state: { ...saved, end }, producers: null, missing: rest(saved.end, "not-uploaded") };
    }
    if (!isTieredTopic(image, topic)) return { state: empty, producers: null, missing: rest(start, "not-tiered") };
    const saved = (await read()) ?? empty;
    const checked = await checkRemoteLog(bucket, name, saved, ports, problems);
    const known = segmentsIn(name, saved, ports).byId;
    const listed = await bucket.call<readonly RemoteSegmentName[]>((done) => bucket.store.list(name, done));
    const unknown = listed.filter(({ id }) => !known.has(id)).length;
    if (unknown > 0)
      problems.push(
        `${nameOf(name)}: the saved state lacks ${counted(unknown, "segment")}, whose objects stay unused.`,
      );
    return { ...checked, missing: [...checked.missing, ...rest(saved.end, "not-uploaded")] };
  }
}
