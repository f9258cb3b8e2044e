import { commitOffsets } from "../../../src/admin/groups/groups.ts";
import { pause } from "../../../src/admin/readiness.ts";
import type { Written } from "./history.ts";
import type { ShapedBroker, ShapedLog } from "./logs.ts";
import { type Client, type Job, Reader, type Received } from "./readers.ts";

export interface Mode {
  readonly isCommitted: boolean;
  readonly hasGroup: boolean;
  readonly maxBytes: number;
}

const LARGE = 1 << 20;
/** Room for one or two batches, so that responses end in other places. */
const SMALL = 200;
const BOTH = [false, true];

export const MODES: readonly Mode[] = [LARGE, SMALL].flatMap((maxBytes) =>
  BOTH.flatMap((isCommitted) => BOTH.map((hasGroup) => ({ isCommitted, hasGroup, maxBytes }))),
);
export const LARGE_MODES = MODES.filter(({ maxBytes }) => maxBytes === LARGE);

/** The logs that one consumer reads. */
export interface Reading {
  readonly place: string;
  readonly broker: ShapedBroker;
  readonly logs: readonly ShapedLog[];
  readonly mode: Mode;
}

let groups = 0;

/** One process of a client, and what it must receive. */
export class ClientRun {
  readonly client: Client;
  private readonly readings: readonly Reading[];
  private readonly reader: Reader;

  private constructor(client: Client, readings: readonly Reading[], reader: Reader) {
    this.client = client;
    this.readings = readings;
    this.reader = reader;
  }

  static async start(client: Client, all: readonly Reading[]): Promise<ClientRun> {
    const isShared = client.name.endsWith("-share");
    const readings = (isShared ? all.flatMap(forShareGroup) : all).filter(({ logs }) => logs.length > 0);
    const jobs: Job[] = [];
    for (const { broker, logs, mode } of readings) {
      const group = mode.hasGroup ? `${client.name}-${groups++}` : null;
      const topics = new Map(logs.map(({ topic, shape }) => [topic, shape.from ?? -2]));
      const offsets = [...topics].flatMap(([topic, after]) =>
        after < 0 ? [] : { topic, partition: 0, before: null, after },
      );
      if (group !== null && offsets.length > 0) await commitOffsets(broker.admin, group, offsets);
      if (group !== null && isShared) {
        const level = mode.isCommitted ? "read_committed" : "read_uncommitted";
        await broker.cluster.configureGroup(group, {
          "share.auto.offset.reset": "earliest",
          "share.isolation.level": level,
        });
      }
      jobs.push({ ...mode, bootstrapServers: broker.cluster.bootstrapServers, group, topics });
    }
    return new ClientRun(client, readings, new Reader(await client.program(), jobs));
  }

  stop(): void {
    this.reader.stop();
  }

  /** Returns the number of records that the client has received, without counting any twice. */
  get progress(): number {
    return this.compare().reduce((sum, { expected, received }) => sum + Math.min(expected.length, received.length), 0);
  }

  get isWaiting(): boolean {
    return (
      this.reader.failure === null && this.compare().some(({ expected, received }) => received.length < expected.length)
    );
  }

  /** Returns a line for each log that a consumer has not read correctly. */
  problems(): string[] {
    if (this.reader.failure !== null) return [this.reader.failure];
    const modes = new Map<string, string[]>();
    for (const { reading, log, expected, received } of this.compare()) {
      if (expected.length === received.length && expected.every((record, at) => isSame(record, received[at]))) continue;
      const problem = `${log.shape.name}: expected ${describe(expected)}, received ${describe(received)}`;
      modes.set(problem, [...(modes.get(problem) ?? []), describeReading(reading)]);
    }
    return [...modes].map(([problem, names]) => `${problem} (${names.join("; ")})`);
  }

  private compare() {
    return this.readings.flatMap((reading, job) =>
      reading.logs.map((log) => {
        const received = this.reader.records(job, log.topic);
        // kafka-go has no support for transactions: it returns markers and aborted records at both levels.
        const isUnaware = this.client.name === "kafka-go";
        return {
          reading,
          log,
          expected: expectedRecords(log, reading.mode.isCommitted, isUnaware),
          received: isUnaware ? received.filter(({ key }) => !key.startsWith("\0")) : received,
        };
      }),
    );
  }
}

/** Waits until all clients have their records, or none has made progress for `patienceMs`. */
export async function untilRead(runs: readonly ClientRun[], patienceMs: number): Promise<void> {
  let [progress, sinceMs] = [-1, 0];
  while (runs.some(({ isWaiting }) => isWaiting)) {
    const now = runs.reduce((sum, run) => sum + run.progress, 0);
    if (now > progress) [progress, sinceMs] = [now, Date.now()];
    else if (Date.now() - sinceMs > patienceMs) return;
    await pause(250);
  }
}

/** A share consumer always has a group, begins at the start of a log, and has no limit for each partition. */
function forShareGroup(reading: Reading): Reading[] {
  if (!reading.mode.hasGroup || reading.mode.maxBytes !== LARGE) return [];
  return [{ ...reading, logs: reading.logs.filter(({ shape }) => shape.from === undefined) }];
}

function expectedRecords({ records, stableEnd }: ShapedLog, isCommitted: boolean, seesAborted: boolean): Written[] {
  return records.filter(({ offset, isAborted }) => !isCommitted || (offset < stableEnd && (seesAborted || !isAborted)));
}

function isSame(one: Received, other: Received): boolean {
  return one.offset === other.offset && one.key === other.key && one.value === other.value;
}

function describe(records: readonly Received[]): string {
  const shown = records.slice(0, 12).map(({ offset, key }) => `${key}@${offset}`);
  return `[${shown.join(" ")}${records.length > shown.length ? " …" : ""}]`;
}

function describeReading({ place, mode: { isCommitted, hasGroup, maxBytes } }: Reading): string {
  return [place, isCommitted ? "committed" : "uncommitted", hasGroup && "group", maxBytes === SMALL && "small"]
    .filter(Boolean)
    .join(" ");
}
