import { nameOf } from "../../core/base/topic-partition.ts";
import { affectsRetention, limitOf, shortenings } from "../../core/metadata/shortening.ts";
import { Failure } from "../../runtime/failure.ts";
import { mayRead } from "../access/topic-rights.ts";
import type { Admin } from "../admin.ts";
import { clusterTimeMs } from "../cluster-time.ts";
import { alterConfigs, type ConfigChange, type Resource } from "../configs.ts";
import { type ListedOffset, type LogOffsets, listOffsetsByLeader, logOffsets } from "../records/partition-offsets.ts";
import type { PartitionReport, RetentionLoss, RetentionPreview, TopicReport } from "../reports.ts";
import { withTiers } from "../topics/tiers.ts";
import { fetchLeaderSizes } from "../topics/topic-figures.ts";
import { describeTopics } from "../topics/topics.ts";
import { type ChangedRetention, fetchChangedRetention } from "./changed-topics.ts";
import { fetchForecasts } from "./forecast.ts";
import { RecordCounter } from "./record-counts.ts";

/** Size of the records that a preview reads to count them. */
const MAX_READ_BYTES = 16 * 1024 * 1024;

/** The limits that a change lowers; infinity for the others. */
interface NewLimits {
  readonly ageMs: number;
  readonly bytes: number;
  readonly dropsRemote: boolean;
  readonly compacts: boolean;
}

/**
 * Returns the records that a change of configs would give up, and changes nothing. Only Holdfast's brokers report
 * which of them would go at once. Throws a `Failure` if the cluster would reject the change.
 *
 * It counts the records beyond the new limit, not the segments that would go at once, because a topic whose week is in
 * one open segment loses that week when the segment rolls. The client computes it, so it also works on Apache Kafka.
 */
export async function previewConfigChange(
  admin: Admin,
  resource: Resource,
  changes: readonly ConfigChange[],
): Promise<RetentionPreview> {
  await alterConfigs(admin, resource, changes, true);
  const { type } = resource;
  if ((type !== "topic" && type !== "broker") || !changes.some(({ name }) => affectsRetention(type, name)))
    return { losses: [], unknown: [] };
  try {
    const topics = await describeTopics(admin, type === "topic" ? [resource.name] : null);
    const names = topics.map(({ name }) => name);
    const changed = await fetchChangedRetention(admin, names, resource, changes);
    const { losses, unknown } = await countLosses(admin, topics, changed);
    const hidden = names.filter((name) => !changed.has(name));
    return { losses, unknown: [...unknown, ...hidden.map((name) => `The configs of ${name} could not be read.`)] };
  } catch (error) {
    // A user who may change a config must be able to, even without the rights that the preview needs.
    if (!(error instanceof Failure)) throw error;
    return { losses: [], unknown: [error.message] };
  }
}

async function countLosses(
  admin: Admin,
  all: readonly TopicReport[],
  changed: ReadonlyMap<string, ChangedRetention>,
): Promise<RetentionPreview> {
  const changeOf = (topic: string): ChangedRetention => changed.get(topic) as ChangedRetention;
  const shortened = all.filter(({ name }) => changed.has(name) && shorteningsOf(changeOf(name)).length > 0);
  const limits = new Map(shortened.map(({ name }) => [name, newLimits(changeOf(name))]));
  const limitsOf = (topic: string): NewLimits => limits.get(topic) as NewLimits;
  const topics = await withTiers(admin, shortened, (topic) => String(changeOf(topic).before.isTiered));
  const places = topics.flatMap(({ name: topic, partitions }) => partitions.map((each) => ({ ...each, topic })));
  const firstYoung = new Map<string, ListedOffset>();
  const nowMs = await clusterTimeMs(admin);
  for (const ageMs of new Set([...limits.values()].map((each) => each.ageMs).filter(Number.isFinite))) {
    const limited = places.filter(({ topic }) => limitsOf(topic).ageMs === ageMs);
    for (const entry of await listOffsetsByLeader(admin, limited, Math.max(0, nowMs - ageMs))) firstYoung.set(...entry);
  }
  const sized = topics.filter(({ name }) => Number.isFinite(limitsOf(name).bytes));
  const [offsets, { sizes, failure }] = await Promise.all([logOffsets(admin, places), fetchLeaderSizes(admin, sized)]);
  const lowered = [...limits].filter(([, { ageMs, bytes }]) => Number.isFinite(Math.min(ageMs, bytes)));
  const forecasts = await fetchForecasts(
    admin,
    places,
    new Map(lowered.map(([topic]) => [topic, changeOf(topic).after])),
  );
  const unknown = failure === null ? [] : [failure.message];
  const counter = new RecordCounter(admin, MAX_READ_BYTES);
  const losses: RetentionLoss[] = [];
  for (const { name: topic, partitions } of topics) {
    const { ageMs, bytes, compacts, dropsRemote } = limitsOf(topic);
    const isReadable = !counter.isExhausted && (await mayRead(admin, topic));
    const loss = { records: 0, expiringRecords: 0, immediateRecords: 0, isUpperBound: false, isPaused: false };
    let isTimeKnown = true;
    const uncounted: number[] = [];
    for (const partition of partitions) {
      const place = { ...partition, topic };
      const name = nameOf(place);
      const [log, forecast] = [offsets.get(name), forecasts.get(name)];
      const start = log && newStart(limitsOf(topic), partition, log, firstYoung.get(name), sizes.get(name));
      if (start === undefined) uncounted.push(partition.partition);
      if (log === undefined) continue;
      const localStart = dropsRemote ? partition.tiers?.remoteOnly.to : undefined;
      const next = Math.max(log.start, forecast?.retainedOffset ?? 0, localStart ?? 0);
      const ends = [log.end, Math.max(start ?? 0, next), next].map((end) => Math.min(end, log.end));
      const counts = isReadable || log.end === log.start ? await counter.countBelow(place, log, ends) : null;
      const [records, expiring, immediate] = counts ?? ends.map((end) => end - log.start);
      loss.records += records;
      loss.expiringRecords += expiring;
      loss.immediateRecords += immediate;
      loss.isUpperBound ||= counts === null;
      loss.isPaused ||= forecast?.isPaused === true;
      isTimeKnown &&= forecast !== undefined || !Number.isFinite(Math.min(ageMs, bytes));
    }
    if (uncounted.length > 0)
      unknown.push(`Not counted: partition${uncounted.length > 1 ? "s" : ""} ${uncounted.join(", ")} of ${topic}.`);
    losses.push({
      topic,
      configs: shorteningsOf(changeOf(topic)),
      ...loss,
      immediateRecords: isTimeKnown ? loss.immediateRecords : null,
      isEstimate: Number.isFinite(bytes),
      compacts,
    });
  }
  return { losses, unknown };
}

function shorteningsOf({ before, after }: ChangedRetention): RetentionLoss["configs"] {
  return shortenings(before, after);
}

function newLimits(change: ChangedRetention): NewLimits {
  const { before, after } = change;
  const lowered = (limit: "retentionMs" | "retentionBytes"): number =>
    limitOf(after, limit) < limitOf(before, limit) ? limitOf(after, limit) : Number.POSITIVE_INFINITY;
  const has = (...names: string[]): boolean => shorteningsOf(change).some(({ config }) => names.includes(config));
  return {
    ageMs: lowered("retentionMs"),
    bytes: lowered("retentionBytes"),
    dropsRemote: has("remote.storage.enable"),
    compacts: after.compact && (!before.compact || has("min.compaction.lag.ms", "delete.retention.ms")),
  };
}

/**
 * Returns the first offset within the new limits, or undefined if the leader did not report what that needs. Brokers
 * delete whole segments, so some records below it stay until their segment expires.
 */
function newStart(
  { ageMs, bytes, dropsRemote }: NewLimits,
  { tiers }: PartitionReport,
  { start, end }: LogOffsets,
  firstYoung: ListedOffset | undefined,
  localBytes: number | undefined,
): number | undefined {
  const starts = [start];
  if (Number.isFinite(ageMs)) {
    if (firstYoung === undefined) return undefined;
    starts.push(firstYoung.offset < 0 ? end : firstYoung.offset);
  }
  if (tiers === null && (dropsRemote || Number.isFinite(bytes))) return undefined;
  const localStart = tiers?.remoteOnly.to ?? start;
  if (dropsRemote) starts.push(localStart);
  if (Number.isFinite(bytes) && end > start) {
    // The local records give the average size, also for the remote ones.
    if (!localBytes || end <= localStart) return undefined;
    starts.push(end - Math.ceil((bytes * (end - localStart)) / localBytes));
  }
  return Math.max(...starts);
}
