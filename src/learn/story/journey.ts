import type { ConsoleEvent } from "../../console/event.ts";
import { type Bounds, intersection, UNBOUNDED } from "../../core/base/clock-bounds.ts";
import { type BrokerTime, Clocks } from "./clocks.ts";
import { formatMs, type Run } from "./parts.ts";

/** An event on a record's path, with the time on its broker's clock. */
interface JourneyMark extends BrokerTime {
  readonly key: string;
  readonly label: string;
  readonly seq: number;
}

/**
 * An event on a record's path, with the time since the first event, in ns. `low` and `high` are
 * equal if both events were timed by the same clock. Otherwise the true time is between them, and
 * `high` may be infinite.
 */
export interface JourneyStop extends Bounds {
  readonly key: string;
  readonly label: string;
  readonly broker: number;
}

const MAX_EARLY_EVENTS = 200;

/**
 * The path of one record from its producer through the cluster to its consumer, with the times that
 * the brokers report.
 */
export class Journey {
  readonly clocks = new Clocks();
  private readonly found = new Map<string, JourneyMark>();

  /**
   * Events that arrived before the leader reported the record's offset. Events can arrive out of
   * order because each broker has its own event stream.
   */
  private earlyEvents: ConsoleEvent[] = [];

  clear(): void {
    this.found.clear();
    this.earlyEvents = [];
  }

  has(key: string): boolean {
    return this.found.has(key);
  }

  /** The events on the path, ordered by their exact or estimated times. */
  get stops(): JourneyStop[] {
    const marks = [...this.found.values()].map((mark) => ({
      ...mark,
      clock: mark.clock || this.clocks.of(mark.broker),
    }));
    marks.sort((a, b) => stageIndex(a.key) - stageIndex(b.key) || a.tNs - b.tNs || a.seq - b.seq);
    if (marks.length === 0) return [];
    const begin = marks[0];
    const all = this.computeBounds(begin, marks);
    // If the broker did not report when it received the request, the first mark may not be the
    // earliest event.
    const first = Math.min(
      ...marks
        .map(({ key }) => all.get(key) as Bounds)
        .filter(isExact)
        .map(({ low }) => low),
    );
    return marks
      .map(({ key, label, broker }) => {
        const { low, high } = all.get(key) as Bounds;
        return { key, label, broker, low: low - first, high: high - first };
      })
      .sort((a, b) => midpoint(a) - midpoint(b));
  }
  /**
   * Adds an event if it is on the record's path. `isBroken` means that a broker has failed.
   * Replicas that fetch the record after a failure are not part of the path.
   */
  add(event: ConsoleEvent, run: Run | null, leader: number, isBroken: boolean): void {
    if (run === null || event.detail?.via === "protocol") return;
    const { kind, detail = {}, peer } = event;
    const offset = event.offset ?? -1;
    const record = run.offset;
    if (kind === "produce-received" && detail.client === run.client) this.mark(event, "received", "Request parsed");
    if (record === null) {
      if (this.earlyEvents.length < MAX_EARLY_EVENTS) this.earlyEvents.push(event);
      return;
    }
    if (this.earlyEvents.length > 0) {
      const { earlyEvents } = this;
      this.earlyEvents = [];
      for (const each of earlyEvents) this.add(each, run, leader, isBroken);
    }
    if (isBroken && kind !== "fetched" && kind !== "offset-committed") return;
    const containsRecord = offset <= record && offset + Number(detail.records ?? 1) > record;
    if (kind === "validated" && containsRecord) this.mark(event, "validated", "Batch validated");
    if (kind === "appended" && containsRecord) this.mark(event, "appended", "Appended by the leader");
    if (kind === "fetched" && peer !== undefined && !isBroken && offset <= record && Number(detail.to) > record)
      this.mark(event, `sent-${peer}`, `Sent to follower ${peer}`);
    if (kind === "replica-appended" && offset > record && Number(detail.from ?? 0) <= record)
      this.mark(event, `copied-${event.broker}`, `Appended by follower ${event.broker}`);
    if (kind === "replica-fetched" && offset > record && peer !== undefined)
      this.mark(event, `told-${peer}`, `Leader knows that ${peer} has it`);
    if (kind === "high-watermark" && event.broker === (event.leader ?? leader) && (event.hw ?? -1) > record)
      this.mark(event, "committed", "High watermark passes it");
    if (kind === "acknowledged" && detail.client === run.client)
      this.mark(event, "acknowledged", "Acknowledgement sent");
    if (kind === "fetched" && peer === undefined && detail.client === `holdfast-reader-${run.id}`)
      this.mark(event, "read", "Sent to the consumer");
    if (kind === "offset-committed" && detail.group === "breakdown-reader" && offset > record)
      this.mark(event, "position", "Consumer's offset committed");
  }

  /**
   * Returns the time from `begin` to each event, indexed by event key. `marks` must be sorted by
   * stage.
   */
  private computeBounds(begin: JourneyMark, marks: readonly JourneyMark[]): Map<string, Bounds> {
    const exact = new Map<string, Bounds>();
    for (const mark of marks)
      if (this.clocks.shareClock(begin, mark)) exact.set(mark.key, this.clocks.between(begin, mark));
    const caused = narrowBounds(marks, (mark) => exact.get(mark.key) ?? UNBOUNDED, exact);
    return narrowBounds(
      marks,
      (mark) => {
        const byCause = caused.get(mark.key) as Bounds;
        // Ignore a measured time that contradicts the causal order.
        return exact.get(mark.key) ?? intersection(byCause, this.clocks.between(begin, mark)) ?? byCause;
      },
      exact,
    );
  }

  private mark(event: ConsoleEvent, key: string, label: string): void {
    if (this.found.has(key)) return;
    const { broker, tNs, seq } = event;
    this.found.set(key, { key, label, broker, tNs, seq, clock: this.clocks.of(broker) });
  }
}

/**
 * The events that must precede each event, regardless of the clocks. The follower's id is appended
 * to keys that end with "-".
 */
const CAUSES: Readonly<Record<string, readonly string[]>> = {
  received: [],
  validated: ["received"],
  appended: ["validated", "received"],
  "sent-": ["appended", "received"],
  "copied-": ["sent-", "appended", "received"],
  "told-": ["copied-", "sent-", "appended", "received"],
  committed: ["appended", "received"],
  acknowledged: ["appended", "received"],
  read: ["committed", "appended", "received"],
  position: ["read", "committed", "appended", "received"],
};
const STAGES = Object.keys(CAUSES);

function kindFromKey(key: string): string {
  return key.replace(/\d+$/, "");
}

function stageIndex(key: string): number {
  return STAGES.indexOf(kindFromKey(key));
}

/**
 * Narrows the bounds of each event's time. An event cannot precede its causes or follow its
 * effects. Exact times stay unchanged.
 */
function narrowBounds(
  marks: readonly JourneyMark[],
  known: (mark: JourneyMark) => Bounds,
  exact: ReadonlyMap<string, Bounds>,
): Map<string, Bounds> {
  const bounds = new Map(marks.map((mark) => [mark.key, known(mark)]));
  const narrow = (key: string, low: number, high: number): void => {
    const current = bounds.get(key) as Bounds;
    if (!exact.has(key)) bounds.set(key, { low: Math.max(current.low, low), high: Math.min(current.high, high) });
  };
  const causesOf = ({ key }: JourneyMark): string[] => {
    const follower = key.slice(kindFromKey(key).length);
    return CAUSES[kindFromKey(key)]
      .map((each) => (each.endsWith("-") ? each + follower : each))
      .filter((each) => bounds.has(each));
  };
  for (const mark of marks)
    for (const each of causesOf(mark)) narrow(mark.key, (bounds.get(each) as Bounds).low, Number.POSITIVE_INFINITY);
  for (const mark of marks.toReversed())
    for (const each of causesOf(mark)) narrow(each, Number.NEGATIVE_INFINITY, (bounds.get(mark.key) as Bounds).high);
  return bounds;
}

export function isExact({ low, high }: Bounds): boolean {
  return low === high;
}

function midpoint({ low, high }: Bounds): number {
  return high === Number.POSITIVE_INFINITY ? low : (low + high) / 2;
}

/** Formats a duration in ms, such as "0.84". If only its bounds are known, formats both. */
export function formatBounds({ low, high }: Bounds): string {
  if (low === high) return formatMs(low);
  return high === Number.POSITIVE_INFINITY ? `${formatMs(low)} or more` : `${formatMs(low)} to ${formatMs(high)}`;
}

/** Explains why some times are only known within bounds. Returns "" if all are exact. */
export function explainBounds(stops: readonly JourneyStop[]): string {
  const brokers = [...new Set(stops.filter((stop) => !isExact(stop)).map(({ broker }) => broker))].sort(
    (a, b) => a - b,
  );
  if (brokers.length === 0) return "";
  const subject = brokers.length === 1 ? `Broker ${brokers[0]} does` : `Brokers ${brokers.join(" and ")} do`;
  const whose = brokers.length === 1 ? "Its" : "Their";
  return `${subject} not read the leader's clock. ${whose} times are only known within bounds, which follow from round trips to each clock and from the order of events.`;
}

export interface Verdict {
  readonly light: "lit" | "amber" | "red";
  readonly text: string;
}

/** Describes the failures that the record can survive, given its current replicas. */
export function verdict(holders: readonly number[], isCommitted: boolean, fsync: boolean): Verdict {
  if (holders.length === 0) return { light: "red", text: "No replica is known to have it." };
  if (!isCommitted) return { light: "amber", text: "Not committed yet: it could be lost if the leader changes." };
  if (holders.length === 1) {
    const text = `One replica, on broker ${holders[0]}: losing that disk loses the message.`;
    return { light: "amber", text };
  }
  const powerCutText = fsync
    ? "It also survives a power cut of all brokers, because each replica was synced to disk before the acknowledgement."
    : "A power cut of all brokers could lose it: replicas may still be in the operating system's cache.";
  if (holders.length === 2)
    return { light: "lit", text: `Survives the loss of broker ${holders.join(" or ")}. ${powerCutText}` };
  const pairs = holders.flatMap((a, i) => holders.slice(i + 1).map((b) => `${a} and ${b}`));
  const text = `Survives the loss of any one broker, and of the disks of any two (${pairs.join("; ")}). ${powerCutText}`;
  return { light: "lit", text };
}
