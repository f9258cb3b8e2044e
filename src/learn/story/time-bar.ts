import { listIds } from "./parts.ts";
import type { Mark, MarkKind } from "./play.ts";

/** Formats a duration with a suitable number of digits, such as 0.04 ms, 3.5 ms, 53 ms or 0.8 s. */
export function timeText(ns: number): string {
  const ms = ns / 1e6;
  if (ms < 0.1) return `${ms.toFixed(2)} ms`;
  if (ms < 10) return `${ms.toFixed(1)} ms`;
  return ms < 500 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

/** Width of a label's character on the shortest bar that has labels, in percent of the bar. */
const CHARACTER_WIDTH = 0.7;

const LABELS: Readonly<Record<MarkKind, (broker: number) => string>> = {
  sent: () => "Received",
  has: (broker) => `Broker ${broker}`,
  fetches: (broker) => `Broker ${broker} fetches`,
  yes: () => "Acknowledged",
  killed: (broker) => `Broker ${broker} is down`,
  noticed: () => "The controllers notice",
  leads: (broker) => `Broker ${broker} is leader`,
  starts: (broker) => `Broker ${broker} starts`,
  "in-sync": (broker) => `Broker ${broker} is in sync`,
};

/** An event on the time bar, with its label. */
export interface TimeBarPoint extends Pick<Mark, "kind" | "broker"> {
  /** Position on the bar, in percent. */
  readonly at: number;
  /** The labels at both ends of the bar extend inwards; the others are centred. */
  readonly align: "first" | "last" | "centred";
  /** Label, which `time` follows; both are "" if there is no room for them. */
  readonly says: string;
  readonly time: string;
}

/**
 * Returns the points on a bar that spans `wholeNs`. Where labels would overlap, the first and the
 * latest event take precedence. Points are at least `gap` percent apart, so that none covers another.
 */
export function timeBarPoints(marks: readonly Mark[], wholeNs: number, gap = 0): TimeBarPoint[] {
  const has = new Set(marks.filter(({ kind }) => kind === "has").map(({ broker }) => broker));
  const killed = marks.filter(({ kind }) => kind === "killed").map(({ broker }) => broker);
  let previous = -gap;
  const points = marks
    // Leave out a broker's fetch once the broker has the message. Brokers that died together share a point.
    .filter(({ kind, broker }) => (kind === "killed" ? broker === killed[0] : kind !== "fetches" || !has.has(broker)))
    .map(({ kind, broker, atNs }, index, { length }): TimeBarPoint => {
      const at = Math.min(100 - (length - 1 - index) * gap, Math.max(previous + gap, (atNs / wholeNs) * 100));
      previous = at;
      const align = index === 0 ? "first" : index === length - 1 && at > 90 ? "last" : "centred";
      const label =
        kind === "killed" && killed.length > 1 ? `Brokers ${listIds(killed)} are down` : LABELS[kind](broker);
      return {
        kind,
        broker,
        at,
        align,
        says: atNs === 0 ? label : `${label}:`,
        time: atNs === 0 ? "" : timeText(atNs),
      };
    });
  const labelled = new Set<TimeBarPoint>();
  for (const point of [...points.slice(0, 1), ...points.slice(-1), ...points]) {
    const [from, to] = labelExtent(point);
    const isFree = [...labelled].map(labelExtent).every(([left, right]) => to <= left || right <= from);
    if (isFree) labelled.add(point);
  }
  return points.map((point) => (labelled.has(point) ? point : { ...point, says: "", time: "" }));
}

/** Returns where a point's label begins and ends, in percent of the bar. */
function labelExtent({ at, align, says, time }: TimeBarPoint): readonly [number, number] {
  const width = `${says} ${time}`.length * CHARACTER_WIDTH;
  const from = at - { first: 0, centred: width / 2, last: width }[align];
  return [from, from + width];
}
