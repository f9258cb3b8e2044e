import type { ConsoleEvent } from "../../console/event.ts";

/**
 * The work that the brokers did for a topic's messages. The values are counts rather than times, so
 * they are the same on every machine.
 */
export interface Work {
  readonly messages: number;
  /** Bytes that all brokers wrote to their logs, in stored form. */
  readonly written: number;
  /** Bytes that followers fetched from leaders, in stored form. */
  readonly fetchedByFollowers: number;
  /** Bytes that the brokers received from producers. */
  readonly received: number;
}

export function countWork(events: readonly ConsoleEvent[], topic: string): Work {
  const work = { messages: 0, written: 0, fetchedByFollowers: 0, received: 0 };
  for (const { kind, topic: of, peer, detail = {} } of events) {
    if (of !== topic) continue;
    const bytes = Number(detail.bytes ?? 0);
    if (kind === "appended") {
      work.messages += Number(detail.records ?? 1);
      work.received += bytes;
      work.written += bytes;
    } else if (kind === "fetched" && peer !== undefined) {
      // A follower writes everything that it fetches, so these bytes also count as written.
      work.fetchedByFollowers += bytes;
      work.written += bytes;
    }
  }
  return work;
}

/**
 * Returns how long leaders took to acknowledge produce requests, in ms, by the producer's `acks`.
 */
export function ackTimes(events: readonly ConsoleEvent[], topic: string): ReadonlyMap<number, readonly number[]> {
  const found = new Map<number, number[]>();
  const receivedNs = new Map<string, number>();
  for (const { kind, topic: of, broker, tNs, detail = {} } of events) {
    if (of !== topic) continue;
    const key = `${broker} ${detail.connection} ${detail.correlation}`;
    const since = receivedNs.get(key);
    if (kind === "produce-received") receivedNs.set(key, tNs);
    else if (kind === "acknowledged" && since !== undefined) {
      const acks = Number(detail.acks);
      found.set(acks, [...(found.get(acks) ?? []), (tNs - since) / 1e6]);
    }
  }
  return found;
}

/** The median, minimum and maximum of measured values. */
export interface Spread {
  readonly count: number;
  readonly median: number;
  readonly low: number;
  readonly high: number;
}

export function computeSpread(values: readonly number[]): Spread | null {
  if (values.length === 0) return null;
  const sorted = values.toSorted((a, b) => a - b);
  const half = sorted.length >> 1;
  const median = sorted.length % 2 === 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
  return { count: sorted.length, median, low: sorted[0], high: sorted[sorted.length - 1] };
}
