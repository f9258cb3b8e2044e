import { randomBytes } from "node:crypto";
import type { Admin } from "../../admin/admin.ts";
import type { HttpAddress } from "../../admin/client/broker-link.ts";
import type { RecordPorts } from "../../admin/client/client-runtime.ts";
import type { EventSource, StreamedEvent } from "../../admin/event-source.ts";
import type { ConsoleEvent } from "../../console/event.ts";
import type { Journey, JourneyStop } from "../../learn/story/journey.ts";
import { Failure } from "../../runtime/failure.ts";

/**
 * Time to wait for events, in ms. The last events, which report the followers' next fetches, arrive
 * within half a second.
 */
const EVENTS_TIMEOUT_MS = 3_000;
const CONNECT_TIMEOUT_MS = 5_000;
const BAR_COLUMNS = 32;

export interface SentRecord {
  readonly offset: number;
  /** Steps of the record's journey, ordered by time. */
  readonly journey: readonly JourneyStop[];
  /** Ids of brokers whose events could not be read. The journey lacks their steps. */
  readonly unreachableBrokers: readonly number[];
  /** Reason why some times are ranges; "" if all events come from one clock. */
  readonly boundsNote: string;
}

interface TargetPartition {
  readonly topic: string;
  readonly partition: number;
}

/**
 * Sends one record with acks=all and reads it back, while reading the events of all brokers.
 * `connect` must return a client with the given client id, which the caller closes. Throws a
 * `Failure` if no broker publishes events, or if the record is not acknowledged.
 */
export async function sendAndWatch(
  brokers: readonly HttpAddress[],
  connect: (client: string) => Promise<Admin>,
  ports: RecordPorts,
  place: TargetPartition,
  value: Uint8Array,
): Promise<SentRecord> {
  const [{ Journey, explainBounds }, { RecordSender }, { fetchRecord }] = await Promise.all([
    import("../../learn/story/journey.ts"),
    import("../../admin/records/record-sender.ts"),
    import("../../admin/records/fetch-records.ts"),
  ]);
  const id = randomBytes(4).toString("hex");
  const run = {
    id,
    client: `holdfast-trace-${id}`,
    acks: -1,
    value: "",
    bytes: value.length,
    crc: 0,
    seq: 0,
    tNs: 0,
    offset: null as number | null,
    leader: -1,
  };
  const journey = new Journey();
  const collector = await EventCollector.open(brokers, place);
  try {
    await readClocks(brokers, journey);
    const sender = new RecordSender(await connect(run.client), place.topic, ports, 0);
    await sender.open();
    if (place.partition >= sender.partitionCount) {
      throw new Failure(
        `Topic ${place.topic} has no partition ${place.partition}; its last partition is ${sender.partitionCount - 1}.`,
        "The first partition is 0.",
      );
    }
    const [{ baseOffset }] = await sender.sendTo(place.partition, [{ key: null, value }]);
    run.offset = baseOffset;
    const reader = await connect(`holdfast-reader-${id}`);
    const { topics } = await reader.metadata([place.topic]);
    const partition = topics[0].partitions.find(({ partitionIndex }) => partitionIndex === place.partition);
    const leader = partition?.leaderId ?? -1;
    if (leader >= 0) await fetchRecord(reader, leader, { ...place, offset: baseOffset }, ports);
    const followers = (partition?.isrNodes ?? []).filter((each) => each !== leader);
    const expected = ["received", "acknowledged", "committed", "read", ...followers.map((each) => `told-${each}`)];
    await collector.waitUntil(EVENTS_TIMEOUT_MS, (event) => {
      if (event !== null) journey.add(event, run, leader, false);
      return expected.every((key) => journey.has(key));
    });
    // Clocks drift, so compare them again. The events happened between the two comparisons.
    await readClocks(brokers, journey);
  } finally {
    collector.close();
  }
  const { stops } = journey;
  return {
    offset: run.offset,
    journey: stops,
    unreachableBrokers: collector.unreachableBrokers,
    boundsNote: explainBounds(stops),
  };
}

async function readClocks(brokers: readonly HttpAddress[], journey: Journey): Promise<void> {
  const { probeClock } = await import("../../admin/clock-probe.ts");
  await Promise.all(
    brokers.map(async ({ broker, ...endpoint }) => {
      const reading = await probeClock(endpoint);
      if (reading === null) return;
      const { clock, tNs, fromNs, toNs } = reading;
      journey.clocks.add({ broker, kind: "clock", seq: 0, tNs, detail: { clock, tNs, fromNs, toNs } });
    }),
  );
}

/** Collects the events of one partition from all reachable brokers. */
class EventCollector {
  private readonly sources: EventSource[] = [];
  private readonly unconnected: Set<number>;
  private readonly events: ConsoleEvent[] = [];
  private seq = 0;
  private wake: () => void = () => undefined;

  private constructor(brokers: readonly HttpAddress[]) {
    this.unconnected = new Set(brokers.map(({ broker }) => broker));
  }

  static async open(brokers: readonly HttpAddress[], place: TargetPartition): Promise<EventCollector> {
    const { EventSource } = await import("../../admin/event-source.ts");
    const collector = new EventCollector(brokers);
    const rejections = new Map<number, Failure>();
    for (const { broker, ...endpoint } of brokers) {
      const listener = {
        onEvent: (event: StreamedEvent) => collector.onEvent(event, place),
        onConnected: (id: number) => {
          collector.unconnected.delete(id);
          collector.wake();
        },
        onLost: () => undefined,
        onRejected: (failure: Failure) => {
          rejections.set(broker, failure);
          collector.wake();
        },
      };
      const source = new EventSource(broker, endpoint, listener);
      collector.sources.push(source);
      source.open();
    }
    await collector.waitUntil(CONNECT_TIMEOUT_MS, () => collector.unconnected.size <= rejections.size);
    if (collector.unconnected.size < brokers.length) return collector;
    collector.close();
    throw (
      rejections.values().next().value ??
      new Failure(
        "No broker is reporting events.",
        "Are their `http.listeners` reachable? Use --http for other addresses.",
      )
    );
  }

  get unreachableBrokers(): number[] {
    return [...this.unconnected];
  }

  /**
   * Passes events to `isDone` until it returns true or `timeoutMs` elapses. Before each wait,
   * `isDone` is also called with null.
   */
  async waitUntil(timeoutMs: number, isDone: (event: ConsoleEvent | null) => boolean): Promise<void> {
    for (const deadline = performance.now() + timeoutMs; ;) {
      let done = isDone(null);
      for (let event = this.events.shift(); event !== undefined; event = this.events.shift()) done = isDone(event);
      const left = deadline - performance.now();
      if (done || left <= 0) return;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        this.wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  }

  close(): void {
    for (const source of this.sources) source.close();
  }

  private onEvent(event: StreamedEvent, { topic, partition }: TargetPartition): void {
    if (event.topic !== topic || event.partition !== partition || event.tNs === undefined) return;
    this.events.push({ ...event, tNs: event.tNs, seq: ++this.seq } as ConsoleEvent);
    this.wake();
  }
}

/**
 * Formats the journey as a waterfall chart. Each bar begins where the previous one ends, and the
 * scale runs from the arrival of the request to its acknowledgement. `~` marks times that are known
 * only as a range.
 */
export function formatWaterfall({ journey, boundsNote, unreachableBrokers }: SentRecord): string[] {
  if (journey.length === 0) return ["No broker reported events for this record."];
  const steps = journey.filter(({ key }) => key !== "read" && key !== "position");
  const span = Math.max(1, ...steps.map(({ low, high }) => (Number.isFinite(high) ? high : low)));
  const width = Math.max(...journey.map(({ label }) => label.length));
  const times = journey.map((stop) => `+${formatRange(stop)} ms`);
  const timeWidth = Math.max(12, ...times.map((time) => time.length));
  const column = (ns: number): number => Math.max(0, Math.min(BAR_COLUMNS, Math.round((ns / span) * BAR_COLUMNS)));
  let last = 0;
  const lines = journey.map((stop, index) => {
    const from = stop.low === stop.high ? last : column(stop.low);
    const to = column(stop.high);
    if (stop.low === stop.high) last = to;
    const sign = stop.low === stop.high ? "=" : "~";
    const mark = sign === "=" ? "|" : "~";
    const bar =
      from === to ? `${" ".repeat(Math.min(from, BAR_COLUMNS - 1))}${mark}` : " ".repeat(from) + sign.repeat(to - from);
    return `broker ${String(stop.broker).padEnd(2)}  ${stop.label.padEnd(width)}  ${times[index].padStart(timeWidth)}  ${bar}`;
  });
  if (boundsNote !== "") lines.push(boundsNote);
  if (unreachableBrokers.length > 0)
    lines.push(
      `Some events are missing, because these brokers could not be reached: ${unreachableBrokers.join(", ")}.`,
    );
  return lines;
}

/** Formats the time of a step in ms, either as a single value ("0.412") or as a range. */
function formatRange({ low, high }: JourneyStop): string {
  const ms = (ns: number): string => (ns / 1e6).toFixed(3);
  if (low === high) return ms(low);
  return Number.isFinite(high) ? `${ms(low)} to ${ms(high)}` : `${ms(low)} or more`;
}
