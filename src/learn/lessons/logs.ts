import type { ConsoleEvent } from "../../console/event.ts";

/** A message in the log of one broker. */
export interface Cell {
  /** Leader epoch in which the message was written. */
  readonly epoch: number;
  /** Text of the message; "" if another program sent it. */
  readonly text: string;
}

/** The log of one broker. */
export interface BrokerLog {
  /** Messages by offset. Messages from before the first event are missing. */
  readonly cells: Cell[];
  /** High watermark as known to this broker. Consumers can read only the messages below it. */
  highWatermark: number;
}

/**
 * Each replica's log since the topic was created, reconstructed from the events of that replica's
 * broker.
 */
export class Logs {
  readonly byBroker = new Map<number, BrokerLog>();
  private readonly topic: string;
  /** Texts of messages that the page has sent but the leader has not written yet, in order. */
  private unwrittenTexts: string[] = [];

  constructor(topic: string, brokers: readonly number[]) {
    this.topic = topic;
    for (const id of brokers) this.byBroker.set(id, { cells: [], highWatermark: 0 });
  }

  apply(event: ConsoleEvent): void {
    const { kind, broker, offset = 0, epoch = 0, leader = -1, detail = {} } = event;
    if (event.topic !== this.topic || (event.partition ?? 0) !== 0) return;
    if (kind === "topic") {
      for (const log of this.byBroker.values()) {
        log.cells.length = 0;
        log.highWatermark = 0;
      }
      this.unwrittenTexts = [];
      return;
    }
    if (kind === "run") this.unwrittenTexts.push(String(detail.value));
    if (kind === "answer") this.unwrittenTexts = [];
    const log = this.byBroker.get(broker);
    if (log === undefined) return;
    const { cells } = log;
    switch (kind) {
      case "appended":
        for (let at = 0; at < Number(detail.records ?? 1); at++)
          cells[offset + at] = { epoch, text: this.unwrittenTexts.shift() ?? "" };
        break;
      case "replica-appended": {
        const source = this.byBroker.get(leader)?.cells ?? [];
        for (let at = Number(detail.from ?? 0); at < offset; at++) cells[at] = source[at] ?? { epoch, text: "" };
        break;
      }
      case "truncated":
        cells.length = Math.min(cells.length, offset);
        log.highWatermark = Math.min(log.highWatermark, offset);
        break;
      case "high-watermark":
        log.highWatermark = event.hw ?? offset;
        break;
      default:
    }
  }
}
