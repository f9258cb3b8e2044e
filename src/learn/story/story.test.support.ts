import type { ConsoleEvent, StoryBase } from "../../console/event.ts";
import { Story } from "./story.ts";

/** Initial state for tests: two brokers in sync, and an empty partition that broker 1 leads. */
export const BASE: StoryBase = {
  view: {
    topic: "t",
    partition: 0,
    leader: 1,
    epoch: 0,
    replicas: [1, 2],
    isr: [1, 2],
    elr: [],
    start: 0,
    highWatermark: 0,
    ends: { 1: 0, 2: 0 },
    minInsync: 1,
  },
  processes: [1, 2].map((broker) => ({ broker, pid: 100 + broker, state: "running" })),
  brokers: [1, 2],
  clusterId: "c",
  source: "events",
  noFaults: null,
  inProcess: false,
  scratch: "none",
  ephemeral: true,
  readOnly: false,
  verbs: [],
  fsync: false,
  seq: 0,
};

/** Creates events one second apart and applies them to a story. */
export class StoryDriver {
  readonly story: Story;
  readonly events: ConsoleEvent[] = [];
  private changes = 0;

  constructor(base: StoryBase = BASE) {
    this.story = new Story(base, "t", 0);
  }

  emit(broker: number, kind: ConsoleEvent["kind"], more: Partial<ConsoleEvent> = {}): void {
    const seq = this.events.length + 1;
    const event: ConsoleEvent = { topic: "t", partition: 0, tNs: seq * 1e9, ...more, broker, kind, seq };
    this.events.push(event);
    this.story.apply(event);
  }

  run(acks = -1): void {
    const detail = { run: "r", client: "me", acks, bytes: 5, crc: 7, value: "hello" };
    this.emit(-1, "run", { detail });
    this.emit(1, "produce-received", { detail });
    this.emit(1, "appended", { offset: 0, detail: { records: 1 } });
  }

  partition(kind: "leader" | "isr", leader: number, epoch: number, isr: number[], more: Partial<ConsoleEvent> = {}) {
    const detail = { partitionEpoch: ++this.changes, ...more.detail };
    this.emit(2, kind, { ...more, leader, epoch, isr, detail });
  }

  process(broker: number, state: string): void {
    const cause = state === "running" ? "" : "SIGKILL";
    this.emit(broker, "process", { topic: undefined, partition: undefined, cause, detail: { pid: 1, state } });
  }

  replicate(): void {
    this.emit(2, "replica-appended", { offset: 1, detail: { from: 0 } });
    this.emit(1, "high-watermark", { hw: 1, leader: 1 });
  }

  get lights(): string {
    return this.story.rows.map(({ light }) => light).join(" ");
  }
}
