// Explains why a group lags, based on its offsets in the last minute.

import type { PartitionReading as Reading } from "../admin/reports.js";

export type { Reading };

interface Sample {
  readonly at: number;
  readonly committed: number;
  readonly end: number;
}

/** The data collected about one partition. */
export interface PartitionHistory {
  /** Offsets at different times in the last minute, oldest first. */
  readonly samples: readonly Sample[];
  /** Whether the group has committed an offset. */
  readonly hasCommitted: boolean;
  /**
   * Next unread record. It is carried over from an earlier response if the latest response omits
   * it.
   */
  readonly next: Reading["next"];
}

/** Data collected about each partition, by `topic-partition`. */
export type History = ReadonlyMap<string, PartitionHistory>;

const HISTORY_MS = 60_000;
/**
 * Minimum period over which a rate is measured, in ms. Consumers commit every 5 s by default, so
 * they would appear stuck over a shorter period.
 */
const MIN_MEASURING_MS = 8_000;
/** Time without a commit after which a consumer counts as stuck, in ms. */
const STUCK_MS = 15_000;
/** Maximum relative difference between two rates that count as equal. */
const RATE_TOLERANCE = 0.1;

export function partitionName({ topic, partition }: Pick<Reading, "topic" | "partition">): string {
  return `${topic}-${partition}`;
}

/**
 * Adds the readings taken at time `at`, in ms. If the committed or end offset of a partition has
 * decreased, earlier samples of that partition are dropped, because the offset was reset or the
 * topic was recreated.
 */
export function addReadings(history: History, at: number, readings: readonly Reading[]): History {
  return new Map(readings.map((each) => [partitionName(each), addReading(history.get(partitionName(each)), at, each)]));
}

function addReading(before: PartitionHistory | undefined, at: number, reading: Reading): PartitionHistory {
  const { start, end, next } = reading;
  const hasCommitted = reading.committed >= 0;
  const samples = before?.samples ?? [];
  const last = before?.hasCommitted === hasCommitted ? samples.at(-1) : undefined;
  if (end < 0) return { samples, hasCommitted: before?.hasCommitted ?? hasCommitted, next: before?.next ?? null };
  // Without a committed offset, assume that the group started at the log start offset of the first
  // response.
  const committed = hasCommitted ? reading.committed : (last?.committed ?? start);
  const isContinuous = last !== undefined && committed >= last.committed && end >= last.end;
  const kept = isContinuous ? samples.filter((sample) => at - sample.at <= HISTORY_MS) : [];
  const known = committed === last?.committed && end > committed ? (before?.next ?? null) : null;
  return { samples: [...kept, { at, committed, end }], hasCommitted, next: next ?? known };
}

export type Trend = "grows" | "shrinks" | "steady";

/** The rates at which records arrive and are read, per second. */
export interface Rates {
  readonly arrivalRate: number;
  readonly consumptionRate: number;
  readonly trend: Trend;
  /** Time without a commit while records were waiting, in ms. */
  readonly stuckMs: number;
  /** Whether all records that arrived more than a few seconds ago have been read. */
  readonly isKeepingUp: boolean;
}

/** Measures the rates of a partition. Returns null if there is not enough data yet. */
export function measureRates(samples: readonly Sample[]): Rates | null {
  const first = samples[0];
  const last = samples.at(-1);
  if (first === undefined || last === undefined || last.at - first.at < MIN_MEASURING_MS) return null;
  const arrivalRate = perSecond(first.end, last.end, last.at - first.at);
  const steps = samples.filter(({ committed }, index) => index > 0 && committed !== samples[index - 1].committed);
  const consumptionRate = readRate(first, last, steps);
  const difference = arrivalRate - consumptionRate;
  const trend =
    Math.abs(difference) <= RATE_TOLERANCE * Math.max(arrivalRate, consumptionRate)
      ? "steady"
      : difference > 0
        ? "grows"
        : "shrinks";
  const moved = samples.findLast((each) => each.committed >= each.end || steps.includes(each)) ?? first;
  const earlier = samples.findLast(({ at }) => last.at - at >= MIN_MEASURING_MS) ?? first;
  return {
    arrivalRate,
    consumptionRate,
    trend,
    stuckMs: last.at - moved.at,
    isKeepingUp: last.committed >= earlier.end,
  };
}

/**
 * Returns the rate at which records are read. Consumers commit only from time to time, so the rate
 * is measured between two commits if possible.
 */
function readRate(first: Sample, last: Sample, steps: readonly Sample[]): number {
  const from = steps[0];
  const to = steps.at(-1);
  if (from !== undefined && to !== undefined && to !== from) {
    const intervalMs = (to.at - from.at) / (steps.length - 1);
    if (last.at - to.at <= 2 * intervalMs) return perSecond(from.committed, to.committed, to.at - from.at);
  }
  return perSecond(first.committed, last.committed, last.at - first.at);
}

function perSecond(from: number, to: number, ms: number): number {
  return ((to - from) * 1000) / ms;
}

/**
 * Lag states of a partition, worst first. The sentence about a group describes its worst partition.
 */
const LAG_STATES = [
  "silent",
  "outside",
  "unowned",
  "stuck",
  "behind",
  "steady",
  "measured",
  "catches up",
  "fine",
] as const;
export type LagState = (typeof LAG_STATES)[number];

/** Returns the state of one partition. */
export function classifyLag(reading: Reading, rates: Rates | null): LagState {
  const { committed, start, end, owners } = reading;
  if (end < 0) return "silent";
  if (committed >= 0 && (committed < start || committed > end)) return "outside";
  const waiting = countUnread(reading);
  if (waiting === 0) return "fine";
  if (owners.length === 0) return "unowned";
  if (rates === null) return "measured";
  if (rates.isKeepingUp) return "fine";
  if (rates.stuckMs >= STUCK_MS) return "stuck";
  if (rates.consumptionRate === 0) return "measured";
  return rates.trend === "grows" ? "behind" : rates.trend === "shrinks" ? "catches up" : "steady";
}

/**
 * Returns the number of unread offsets in a partition, or −1 if no leader responds. If the group
 * has no committed offset, all offsets are unread.
 */
function countUnread({ committed, start, end, lag }: Reading): number {
  if (end < 0) return -1;
  return committed < 0 ? Math.max(0, end - start) : lag;
}

/**
 * Describes the total lag of a group. If a partition's leader does not respond, the text says so,
 * because that partition's lag is unknown rather than 0.
 */
export function lagText(readings: readonly Reading[]): string {
  const known = readings.map(countUnread).filter((each) => each >= 0);
  const silent = readings.length - known.length;
  const lag = formatNumber(known.reduce((sum, each) => sum + each, 0));
  if (silent === 0) return `lag ${lag}`;
  if (known.length === 0) return "lag unknown: no leader is responding";
  return `lag at least ${lag}; no leader is responding for ${formatNumber(silent)} ${silent === 1 ? "partition" : "partitions"}`;
}

export interface LagExplanation {
  readonly kind: LagState;
  readonly text: string;
}

/**
 * Explains why the group lags, or says that it keeps up. `nameOf` returns a member's name for its
 * id.
 */
export function explainLag(
  readings: readonly Reading[],
  history: History,
  nameOf: (owner: string) => string,
): LagExplanation {
  if (readings.length === 0)
    return { kind: "fine", text: "The group has no committed offsets and no assigned partitions." };
  const found = readings.map((reading) => {
    const rates = measureRates(history.get(partitionName(reading))?.samples ?? []);
    return { reading, rates, kind: classifyLag(reading, rates) };
  });
  found.sort(
    (a, b) =>
      LAG_STATES.indexOf(a.kind) - LAG_STATES.indexOf(b.kind) || countUnread(b.reading) - countUnread(a.reading),
  );
  const [{ reading, rates, kind }] = found;
  if (kind === "fine") return { kind, text: "The group is keeping up." };
  const waiting = found.reduce((sum, each) => sum + Math.max(0, countUnread(each.reading)), 0);
  if (kind === "unowned" && readings.every(({ owners }) => owners.length === 0)) {
    const text = `No member owns a partition, and ${formatRecordCount(waiting)} ${waiting === 1 ? "is" : "are"} waiting.`;
    return { kind, text };
  }
  const others = found.filter((each) => each.kind !== "fine").length - 1;
  const more = others === 0 ? "" : ` ${others} more ${others === 1 ? "partition lags" : "partitions lag"}.`;
  return { kind, text: `${describeState(kind, reading, rates, nameOf)}${more}` };
}

function describeState(
  kind: LagState,
  reading: Reading,
  rates: Rates | null,
  nameOf: (owner: string) => string,
): string {
  const { topic, partition, committed, start, end } = reading;
  const place = `partition ${partition} of ${topic}`;
  const head = `Partition ${partition} of ${topic}`;
  const waiting = countUnread(reading);
  const wait = `${formatRecordCount(waiting)} ${waiting === 1 ? "is" : "are"} waiting`;
  if (kind === "silent") return `No leader is responding for ${place}, so the lag is unknown.`;
  if (kind === "outside")
    return committed < start
      ? `${head}: ${formatRecordCount(start - committed)}, starting at offset ${formatNumber(committed)}, ${start - committed === 1 ? "was deleted before it was" : "were deleted before they were"} read.`
      : `${head}: the committed offset ${formatNumber(committed)} is beyond the log's end, ${formatNumber(end)}.`;
  if (kind === "unowned") return `No member owns ${place}, and ${wait}.`;
  if (rates === null || kind === "measured") return `${head}: ${wait}. Measuring the rate …`;
  const arrivalText = `${formatRecordCount(rates.arrivalRate)} a second ${formatRate(rates.arrivalRate) === "1" ? "arrives" : "arrive"}`;
  const owner = reading.owners.map(nameOf).join(", ");
  if (kind === "stuck") {
    const where = committed < 0 ? "nothing" : `nothing beyond offset ${formatNumber(committed)}`;
    return `${head} is stuck: ${owner} has committed ${where} for ${formatDuration(rates.stuckMs)}, and ${wait}.`;
  }
  const ratesText = `${head}: ${arrivalText}, ${formatRate(rates.consumptionRate)} ${formatRate(rates.consumptionRate) === "1" ? "is" : "are"} read`;
  if (kind === "behind") return `${ratesText}; the group is falling behind.`;
  if (kind === "steady") return `${ratesText}; the group stays ${formatRecordCount(waiting)} behind.`;
  return `${ratesText}; the group will catch up in about ${formatDuration((waiting / (rates.consumptionRate - rates.arrivalRate)) * 1000)}.`;
}

/**
 * Formats a difference between offsets as "about … records". The count is approximate because some
 * offsets belong to transaction markers or to aborted or compacted records.
 */
function formatRecordCount(many: number): string {
  const text = formatRate(many);
  return `about ${text} ${text === "1" ? "record" : "records"}`;
}

function formatNumber(value: number): string {
  return value.toLocaleString("en");
}

/** Formats a rate, with one decimal place if it is below ten. */
export function formatRate(perSecondNow: number): string {
  return perSecondNow.toLocaleString("en", { maximumFractionDigits: perSecondNow < 10 ? 1 : 0 });
}

const UNITS = [
  ["day", 86_400_000],
  ["hour", 3_600_000],
  ["minute", 60_000],
  ["second", 1000],
] as const;

/**
 * Formats a time span in the largest unit that gives a value of at least two, to keep the rounding
 * error small.
 */
export function formatDuration(ms: number): string {
  if (ms < 1000) return "less than a second";
  const [name, size] = UNITS.find(([, each]) => ms >= 2 * each) ?? UNITS[3];
  const many = Math.round(ms / size);
  return `${formatNumber(many)} ${name}${many === 1 ? "" : "s"}`;
}
