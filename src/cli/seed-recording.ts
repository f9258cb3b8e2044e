import type { ConsoleEvent, StoryBase } from "../console/event.ts";
import { CommittedChanges } from "../console/server/feed/committed-changes.ts";
import type { BrokerEvent } from "../core/base/events.ts";
import type { SavedRun } from "../learn/story/run-file.ts";
import { INVARIANTS, type Recorder, type Violation } from "../sim/index.ts";
import type { SimNode } from "../sim/sim-node.ts";

type RecordedEvent = Omit<ConsoleEvent, "seq">;

/** Event kinds that every recording includes, regardless of the partition that it shows. */
const CLUSTER_EVENTS: ReadonlySet<string> = new Set(["process", "fenced", "unfenced"]);
/**
 * Client id under which the recording shows the producer of the followed record. In the simulation,
 * that producer also sends other records.
 */
const RECORDED_CLIENT = "the followed record's producer";
const RUN_ID = "seed";

export function describeViolation({ invariant, message }: Violation): string {
  return `invariant ${invariant} (${INVARIANTS.get(invariant) ?? ""}) did not hold: ${message}`;
}

/**
 * Records the brokers' events while a seed runs. `toSavedRun` returns the events of one partition,
 * for the console to play. The console follows one record of that partition.
 */
export class SeedRecording implements Recorder {
  private readonly seed: number;
  private readonly events: RecordedEvent[] = [];
  private readonly changes = new CommittedChanges();
  private readonly brokers = new Set<number>();

  constructor(seed: number) {
    this.seed = seed;
  }

  onEvent(nowUs: number, node: SimNode, event: BrokerEvent): void {
    const timed = { ...event, tNs: nowUs * 1000, broker: node.id };
    if (!this.changes.wasReported(timed)) this.events.push(timed);
  }

  onStarted(nowUs: number, node: SimNode): void {
    this.brokers.add(node.id);
    this.onProcess(nowUs, node, "running", "");
  }

  onStopped(nowUs: number, node: SimNode, reason: string): void {
    this.onProcess(nowUs, node, "killed", reason);
  }

  /**
   * Returns the recording of the partition where an invariant was violated. If there was no
   * violation, uses the partition whose leader changed most often.
   */
  toSavedRun(violation: Violation | null): SavedRun {
    const name = violation?.partition ?? this.partitionWithMostLeaderChanges();
    const [, topic, number] = /^(.*)-(\d+)$/.exec(name) ?? [];
    const partition = Number(number);
    const isOfPartition = (event: RecordedEvent): boolean => event.topic === topic && event.partition === partition;
    const relevant = this.events.filter((event) => isOfPartition(event) || CLUSTER_EVENTS.has(event.kind));
    const events = withFollowedRecord(relevant, isOfPartition, violation?.offset ?? null);
    if (violation !== null) {
      const cause = describeViolation(violation);
      const detail = { promise: INVARIANTS.get(violation.invariant) ?? "", found: violation.message };
      const tNs = Math.max(0, ...this.events.slice(-1).map((event) => event.tNs));
      events.push({ kind: "violation", broker: -1, tNs, topic, partition, cause, detail });
    }
    return {
      format: "holdfast-run",
      version: 1,
      topic,
      partition,
      base: this.storyBase(),
      events: events.map((event, index) => ({ ...event, seq: index + 1 })),
    };
  }

  private onProcess(nowUs: number, node: SimNode, state: string, cause: string): void {
    this.events.push({ kind: "process", broker: node.id, tNs: nowUs * 1000, cause, detail: { pid: null, state } });
  }

  private partitionWithMostLeaderChanges(): string {
    const changes = new Map<string, number>();
    for (const { kind, topic = "", partition } of this.events) {
      if (kind !== "leader" || topic.startsWith("__")) continue;
      const name = `${topic}-${partition}`;
      changes.set(name, (changes.get(name) ?? 0) + 1);
    }
    const [first] = [...changes].sort(([, a], [, b]) => b - a);
    if (first === undefined) throw new Error(`seed ${this.seed} has no partition that ever had a leader`);
    return first[0];
  }

  private storyBase(): StoryBase {
    const brokers = [...this.brokers].sort((a, b) => a - b);
    return {
      view: null,
      processes: brokers.map((broker) => ({ broker, pid: null, state: "running" })),
      brokers,
      clusterId: `seed ${this.seed}`,
      source: "events",
      noFaults: "This is a simulated run.",
      inProcess: true,
      scratch: null,
      ephemeral: true,
      readOnly: true,
      verbs: [],
      fsync: false,
      seq: 0,
    };
  }
}

/**
 * Adds events that make the console follow one record: the record at `offset` or, if `offset` is
 * null, the last record that was acknowledged before the last leader change.
 */
function withFollowedRecord(
  events: readonly RecordedEvent[],
  isOfPartition: (event: RecordedEvent) => boolean,
  offset: number | null,
): RecordedEvent[] {
  let leader = -1;
  let lastChange = -1;
  for (const [index, event] of events.entries()) {
    if (!isOfPartition(event) || event.kind !== "leader" || event.leader === undefined || event.leader === leader)
      continue;
    leader = event.leader;
    lastChange = index;
  }
  const isAcknowledgement = ({ kind }: RecordedEvent): boolean => kind === "acknowledged";
  const acknowledgement =
    events.findLast(
      (event, index) => isAcknowledgement(event) && isOfPartition(event) && (offset !== null || index < lastChange),
    ) ?? events.find((event) => isAcknowledgement(event) && isOfPartition(event));
  const at = offset ?? acknowledgement?.offset;
  const appended = events.findIndex(
    (event) => isOfPartition(event) && event.kind === "appended" && event.offset === at,
  );
  const broker = events[appended]?.broker;
  // The broker appends a batch in the same step in which it parses the request, so the last such
  // event belongs to this batch.
  const received = events.findLastIndex(
    (event, index) =>
      index < appended && isOfPartition(event) && event.kind === "produce-received" && event.broker === broker,
  );
  const request = events[received];
  if (request === undefined) return [...events];
  const { detail = {}, topic, partition, tNs } = request;
  const runDetail = {
    run: RUN_ID,
    client: RECORDED_CLIENT,
    acks: Number(detail.acks ?? -1),
    bytes: Number(detail.bytes ?? 0),
    crc: 0,
    value: `the record at offset ${at}`,
  };
  const run: RecordedEvent = { kind: "run", broker: -1, tNs, topic, partition, detail: runDetail };
  const withRecordedClient = (event: RecordedEvent): RecordedEvent => ({
    ...event,
    detail: { ...event.detail, client: RECORDED_CLIENT },
  });
  return events.flatMap((event, index) => {
    if (index === received) return [run, withRecordedClient(event)];
    return [
      isAcknowledgement(event) && isOfPartition(event) && event.offset === at && event.broker === broker
        ? withRecordedClient(event)
        : event,
    ];
  });
}
