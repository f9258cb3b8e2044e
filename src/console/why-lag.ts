// Explains why a group lags, based on its offsets and rates.

import type { GroupLag, GroupTrends, Rates, Reading } from "./shapes.ts";
import { count, counted, formatDuration } from "./units.ts";

/** Time without a commit after which a consumer counts as stuck, in ms. */
const STUCK_MS = 15_000;
/** Maximum number of other partitions that are named for each state. */
const MAX_NAMED = 3;

export function partitionName({ topic, partition }: Pick<Reading, "topic" | "partition">): string {
  return `${topic}-${partition}`;
}

/**
 * Lag states of a partition, worst first. The sentence about a group describes its worst partition.
 */
const LAG_STATES = [
  "silent",
  "outside",
  "unowned",
  "stuck",
  "idle",
  "behind",
  "steady",
  "measured",
  "catches up",
  "fine",
] as const;
export type LagState = (typeof LAG_STATES)[number];

const STATE_LABELS: Readonly<Record<Exclude<LagState, "fine">, string>> = {
  silent: "Without a leader",
  outside: "Committed outside the log",
  unowned: "Without an owner",
  stuck: "Stuck",
  idle: "Not being read",
  behind: "Falling behind",
  steady: "Staying behind",
  measured: "Waiting",
  "catches up": "Catching up",
};

/** Returns the state of one partition. */
export function classifyLag(reading: Reading, rates: Rates | null): LagState {
  const { committed, start, end, owners } = reading;
  if (end < 0) return "silent";
  if (committed >= 0 && (committed < start || committed > end)) return "outside";
  if (reading.unread === 0 || reading.hasNothingToRead) return "fine";
  if (owners.length === 0) return "unowned";
  if (rates === null) return "measured";
  if (rates.isKeepingUp) return "fine";
  if (rates.stuckMs >= STUCK_MS) return "stuck";
  if (rates.consumptionRate === 0) return "idle";
  return rates.trend === "grows" ? "behind" : rates.trend === "shrinks" ? "catches up" : "steady";
}

/**
 * Describes the total lag of a group. If a partition's leader does not respond, the text says so,
 * because that partition's lag is unknown rather than 0.
 */
export function lagText({ lag, partitions, unknown }: Pick<GroupLag, "lag" | "partitions" | "unknown">): string {
  if (unknown === 0) return count(lag);
  if (unknown === partitions) return "unknown: no leader is responding";
  return `at least ${count(lag)}; no leader is responding for ${counted(unknown, "partition")}`;
}

/** Formats the age of the oldest record that a group has not read. */
export function behindText(behindMs: number | null): string {
  return behindMs === null ? "unknown" : behindMs === 0 ? "up to date" : formatDuration(behindMs);
}

export interface LagExplanation {
  readonly kind: LagState;
  readonly text: string;
  /** The partition that the text is about; absent if the group keeps up. */
  readonly worst?: Reading;
}

/**
 * Explains why the group lags, or says that it keeps up. `nameOf` returns a member's name for its
 * id.
 */
export function explainLag(
  readings: readonly Reading[],
  trends: GroupTrends["partitions"],
  nameOf: (owner: string) => string,
): LagExplanation {
  if (readings.length === 0)
    return { kind: "fine", text: "The group has no committed offsets and no assigned partitions." };
  const found = readings.map((reading) => {
    const rates = trends[partitionName(reading)]?.rates ?? null;
    return { reading, rates, kind: classifyLag(reading, rates) };
  });
  found.sort((a, b) => LAG_STATES.indexOf(a.kind) - LAG_STATES.indexOf(b.kind) || b.reading.unread - a.reading.unread);
  const [{ reading, rates, kind }] = found;
  if (kind === "fine") {
    const note = readings.some((each) => each.hasNothingToRead)
      ? " Its lag counts transaction markers or aborted records."
      : "";
    return { kind, text: `The group is keeping up.${note}` };
  }
  const waiting = found.reduce((sum, each) => sum + Math.max(0, each.reading.unread), 0);
  if (kind === "unowned" && readings.every(({ owners }) => owners.length === 0)) {
    const text = `No member owns a partition, and ${formatRecordCount(waiting)} ${waiting === 1 ? "is" : "are"} waiting.`;
    return { kind, text, worst: reading };
  }
  const others = LAG_STATES.flatMap((state) => {
    const names = found.slice(1).flatMap((each) => (each.kind === state ? [partitionName(each.reading)] : []));
    const more = names.length > MAX_NAMED ? ` and ${count(names.length - MAX_NAMED)} more` : "";
    if (state === "fine" || names.length === 0) return [];
    const label = state === kind ? `Also ${STATE_LABELS[state].toLowerCase()}` : STATE_LABELS[state];
    return [`${label}: ${names.slice(0, MAX_NAMED).join(", ")}${more}.`];
  });
  return { kind, text: [describeState(kind, reading, rates, nameOf), ...others].join(" "), worst: reading };
}

export function describeState(
  kind: LagState,
  reading: Reading,
  rates: Rates | null,
  nameOf: (owner: string) => string,
): string {
  const { topic, partition, committed, start, end } = reading;
  const place = `partition ${partition} of ${topic}`;
  const head = `Partition ${partition} of ${topic}`;
  const waiting = reading.unread;
  const wait = `${formatRecordCount(waiting)} ${waiting === 1 ? "is" : "are"} waiting`;
  if (kind === "silent") return `No leader is responding for ${place}, so the lag is unknown.`;
  if (kind === "outside")
    return committed < start
      ? `${head}: ${formatRecordCount(start - committed)}, starting at offset ${count(committed)}, ${start - committed === 1 ? "was deleted before it was" : "were deleted before they were"} read.`
      : `${head}: the committed offset ${count(committed)} is beyond the log's end, ${count(end)}.`;
  if (kind === "unowned") return `No member owns ${place}, and ${wait}.`;
  if (rates === null || kind === "measured") return `${head}: ${wait}. Measuring the rate …`;
  const arrivalText = `${formatRecordCount(rates.arrivalRate)} a second ${formatRate(rates.arrivalRate) === "1" ? "arrives" : "arrive"}`;
  const owner = reading.owners.map(nameOf).join(", ");
  if (reading.unfinished !== undefined && (kind === "stuck" || kind === "idle"))
    return `${head}${kind === "stuck" ? " is stuck" : ""}: no member has finished a record for ${formatDuration(rates.stuckMs)}, and ${wait}.`;
  if (kind === "stuck") {
    const where = committed < 0 ? "nothing" : `nothing beyond offset ${count(committed)}`;
    return `${head} is stuck: ${owner} has committed ${where} for ${formatDuration(rates.stuckMs)}, and ${wait}.`;
  }
  if (kind === "idle")
    return `${head} is not being read: ${owner} has committed nothing for ${formatDuration(rates.stuckMs)}, and ${wait}.`;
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

/** Formats a rate, with one decimal place if it is below ten. */
export function formatRate(perSecondNow: number): string {
  return perSecondNow.toLocaleString("en", { maximumFractionDigits: perSecondNow < 10 ? 1 : 0 });
}
