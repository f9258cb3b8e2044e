import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../console/event.ts";
import { SeededRandom } from "../../core/base/random.ts";
import { explainBounds, formatBounds, isExact, Journey, type JourneyStop } from "./journey.ts";
import type { Run } from "./parts.ts";

const RUN: Run = {
  id: "r",
  client: "me",
  acks: -1,
  value: "v",
  bytes: 1,
  crc: 7,
  seq: 1,
  tNs: 0,
  offset: 0,
  leader: 1,
};
const MS = 1e6;

interface TimedEvent {
  readonly key: string;
  readonly broker: number;
  /** True time in ns, which no broker's clock shows. */
  readonly trueNs: number;
  readonly event: Partial<ConsoleEvent> & { readonly kind: ConsoleEvent["kind"] };
}

/**
 * Returns the events on the path of record 0, sent with acks=all. Broker 1 leads, brokers 2 and 3
 * follow, broker 3 serves the consumer, and broker 2 coordinates the consumer's group.
 */
function pathEvents(atMs: Readonly<Record<string, number>>): TimedEvent[] {
  const client = "holdfast-reader-r";
  const copy = (id: number): [string, number, TimedEvent["event"]][] => [
    [`sent-${id}`, 1, { kind: "fetched", peer: id, offset: 0, detail: { to: 1 } }],
    [`copied-${id}`, id, { kind: "replica-appended", offset: 1, detail: { from: 0 } }],
    [`told-${id}`, 1, { kind: "replica-fetched", peer: id, offset: 1 }],
  ];
  const all: [string, number, TimedEvent["event"]][] = [
    ["received", 1, { kind: "produce-received", detail: { client: "me" } }],
    ["validated", 1, { kind: "validated", offset: 0, detail: { records: 1 } }],
    ["appended", 1, { kind: "appended", offset: 0, detail: { records: 1 } }],
    ...copy(2),
    ...copy(3),
    ["committed", 1, { kind: "high-watermark", leader: 1, hw: 1 }],
    ["acknowledged", 1, { kind: "acknowledged", offset: 0, detail: { client: "me" } }],
    ["read", 3, { kind: "fetched", offset: 0, detail: { to: 1, client } }],
    ["position", 2, { kind: "offset-committed", offset: 1, detail: { group: "breakdown-reader" } }],
  ];
  return all.map(([key, broker, event]) => ({ key, broker, trueNs: atMs[key] * MS, event }));
}

const TIMES_MS: Readonly<Record<string, number>> = {
  received: 0,
  validated: 0.1,
  appended: 0.2,
  "sent-2": 0.5,
  "copied-2": 0.9,
  "told-2": 1.4,
  "sent-3": 0.6,
  "copied-3": 1.1,
  "told-3": 1.6,
  committed: 1.7,
  acknowledged: 1.8,
  read: 6,
  position: 9,
};

/** Difference between each broker's clock and the true time, in ns. */
type ClockOffsets = Readonly<Record<number, number>>;

function replay(journey: Journey, happenings: readonly TimedEvent[], shifts: ClockOffsets): Map<string, JourneyStop> {
  happenings.forEach(({ broker, trueNs, event }, index) => {
    const tNs = trueNs + shifts[broker];
    journey.add({ topic: "t", partition: 0, ...event, broker, tNs, seq: index + 1 }, RUN, 1, false);
  });
  return new Map(journey.stops.map((stop) => [stop.key, stop]));
}

/**
 * Adds a measurement of a broker's clock. The network delays the request by `there` and the
 * response by `back`, in ns.
 */
function addClockSample(
  journey: Journey,
  broker: number,
  clock: string,
  shift: number,
  [there, back]: [number, number],
): void {
  const sentNs = 20 * MS;
  const observerNs = 777e12;
  const detail = {
    clock,
    tNs: sentNs + there + shift,
    fromNs: sentNs + observerNs,
    toNs: sentNs + there + back + observerNs,
  };
  journey.clocks.add({ broker, kind: "clock", seq: 0, tNs: 0, detail });
}

test("durations are exact if all brokers share a clock", () => {
  const journey = new Journey();
  const stops = replay(journey, pathEvents(TIMES_MS), { 1: 5e12, 2: 5e12, 3: 5e12 });
  for (const [key, ms] of Object.entries(TIMES_MS)) {
    const stop = stops.get(key) as JourneyStop;
    assert.ok(isExact(stop), key);
    assert.equal(Math.round(stop.low), Math.round(ms * MS), key);
  }
  assert.equal(explainBounds(journey.stops), "");
});

test("the true duration is always within its bounds, for any clocks and network delays", () => {
  const random = new SeededRandom(7);
  const between = (low: number, high: number): number => low + random.fraction() * (high - low);
  for (let round = 0; round < 300; round++) {
    const shifts = { 1: between(0, 1e15), 2: between(0, 1e15), 3: between(0, 1e15) };
    const journey = new Journey();
    for (const broker of [1, 2, 3]) {
      for (let sample = 0; sample < 3; sample++) {
        const delays: [number, number] = [between(0, 3 * MS), between(0, 3 * MS)];
        addClockSample(journey, broker, `clock ${broker}`, shifts[broker as 1], delays);
      }
    }
    const stops = replay(journey, pathEvents(TIMES_MS), shifts);
    for (const [key, ms] of Object.entries(TIMES_MS)) {
      const { low, high, broker } = stops.get(key) as JourneyStop;
      // Allow a tolerance of one microsecond, because numbers this large are rounded.
      assert.ok(
        low - 1e3 <= ms * MS && ms * MS <= high + 1e3,
        `round ${round}, ${key}: ${ms} ms within ${low}..${high} ns`,
      );
      assert.ok(low >= 0, `${key} was before the first`);
      assert.equal(low === high, broker === 1, key);
    }
  }
});

test("without clock measurements, a follower's times are bounded by related events on the leader's clock", () => {
  const journey = new Journey();
  journey.clocks.add({ broker: 1, kind: "clock", seq: 0, tNs: 0, detail: { clock: "a" } });
  journey.clocks.add({ broker: 2, kind: "clock", seq: 0, tNs: 0, detail: { clock: "b" } });
  const stops = replay(journey, pathEvents(TIMES_MS), { 1: 9e12, 2: 3e12, 3: 1e12 });
  const timeOf = (key: string): string => formatBounds(stops.get(key) as JourneyStop);
  // The follower received the record between the fetch that returned it and its next fetch.
  assert.equal(timeOf("copied-2"), "0.50 to 1.40");
  assert.equal(timeOf("copied-3"), "0.60 to 1.60");
  assert.equal(timeOf("told-3"), "1.60");
  assert.equal(timeOf("read"), "1.70 or more");
  assert.match(explainBounds(journey.stops), /^Brokers 2 and 3 do not read the leader's clock\./);
  // The events are in causal order, although broker 2's clock is behind the leader's.
  const keys = journey.stops.map(({ key }) => key);
  assert.ok(keys.indexOf("sent-2") < keys.indexOf("copied-2") && keys.indexOf("copied-2") < keys.indexOf("told-2"));
});

test("a fast clock measurement narrows the bounds unless it contradicts the events", () => {
  const shifts = { 1: 9e12, 2: 3e12, 3: 9e12 };
  const fastDelays: [number, number] = [0.02 * MS, 0.03 * MS];
  const journey = new Journey();
  for (const broker of [1, 3]) addClockSample(journey, broker, "a", shifts[broker as 1], fastDelays);
  addClockSample(journey, 2, "b", shifts[2], fastDelays);
  const { low, high } = replay(journey, pathEvents(TIMES_MS), shifts).get("copied-2") as JourneyStop;
  assert.ok(low > 0.7 * MS && high < 1.1 * MS, `${low}..${high}`);

  const misled = new Journey();
  for (const broker of [1, 3]) addClockSample(misled, broker, "a", shifts[broker as 1], fastDelays);
  addClockSample(misled, 2, "b", shifts[2] + 60e9, fastDelays);
  assert.equal(
    formatBounds(replay(misled, pathEvents(TIMES_MS), shifts).get("copied-2") as JourneyStop),
    "0.50 to 1.40",
  );
});

test("brokers on cloned virtual machines get bounds instead of exact times if their clocks differ", () => {
  const shifts = { 1: 9e12, 2: 9e12, 3: 3e12 };
  const fastDelays: [number, number] = [0.02 * MS, 0.03 * MS];
  const journey = new Journey();
  for (const broker of [1, 2, 3]) addClockSample(journey, broker, "a", shifts[broker as 1], fastDelays);
  const stops = replay(journey, pathEvents(TIMES_MS), shifts);
  assert.ok(isExact(stops.get("copied-2") as JourneyStop));
  const other = stops.get("copied-3") as JourneyStop;
  assert.ok(!isExact(other) && other.low <= 1.1 * MS && other.high >= 1.1 * MS);
});
