import type { BrokerEvent, EventFeed } from "../../base/events.ts";
import type { Ports } from "../../ports/index.ts";

/** One finished repair of a log. */
export interface Repair {
  readonly topic: string;
  readonly partition: number;
  /** Time at which the repair finished, in ms since 1970. */
  readonly timeMs: number;
  /** First damaged offset and end offset (exclusive); −1 if no records were damaged. */
  readonly from: number;
  readonly to: number;
  /** What was wrong, and what the broker did, as short phrases. */
  readonly damage: string;
  readonly remedy: string;
  /** Number of offsets whose records could not be recovered. */
  readonly lostOffsets: number;
}

const MAX_RECENT_REPAIRS = 50;

/** The parts of a repair that rebuilt only a segment's index. */
export const INDEX_REPAIR = {
  from: -1,
  to: -1,
  damage: "an index was invalid",
  remedy: "rebuilt from the log",
} as const;

interface RepairedLog {
  readonly topic: string;
  readonly partition: number;
  readonly context: {
    readonly repairStats: RepairStats;
    readonly ports: Pick<Ports, "clock">;
    readonly events?: EventFeed | null;
  };
}

/** Adds a repair to the broker's recent repairs. Publishes it if it concerns records; `fields` are added to the event. */
export function recordRepair(
  { topic, partition, context }: RepairedLog,
  {
    lostOffsets = 0,
    ...what
  }: Omit<Repair, "topic" | "partition" | "timeMs" | "lostOffsets"> & { readonly lostOffsets?: number },
  fields: Pick<BrokerEvent, "offset" | "leader"> = {},
): void {
  const { repairStats, ports, events } = context;
  const { recent } = repairStats;
  if (recent.push({ topic, partition, timeMs: ports.clock.wallMs(), ...what, lostOffsets }) > MAX_RECENT_REPAIRS)
    recent.shift();
  const { from, to, damage, remedy: cause } = what;
  if (from < 0 || events?.active !== true) return;
  const detail = { from, to, damage, lostOffsets };
  events.emit({ kind: "repaired", topic, partition, offset: from, ...fields, cause, detail });
}

/** Counts the damage that a broker has found and repaired since it started. */
export class RepairStats {
  /** Number of segments in which damaged or missing records were found. */
  holesFound = 0;
  holesRepaired = 0;
  /** Bytes that were fetched from other replicas to fill holes. */
  repairedBytes = 0;
  /** Number of logs whose end was missing or could not be trusted. */
  logsDamaged = 0;
  logsRefetched = 0;
  indexesRebuilt = 0;
  scrubbedBytes = 0;
  /** Number of times that the scrubber has read all logs. */
  scrubPasses = 0;
  /** Duration of the last of these passes, in ms. */
  lastScrubPassMs = 0;
  /** Monotonic time at which the current pass would have begun without restarts, in ms; null between passes. */
  scrubStartMs: number | null = null;
  /** The latest repairs, oldest first. */
  readonly recent: Repair[] = [];
}
