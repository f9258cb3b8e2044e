import type { HoldRule } from "../../cluster/requests/request-tap.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { topicTest } from "../../core/server/front/topic-faults.ts";
import { recordsIn } from "../../embedded/holds.ts";
import { decodedFields, type TopicRecord } from "../../embedded/records.ts";
import { idsIn } from "../inputs/templates.ts";
import type { Written } from "../ledger.ts";
import type { Stage } from "../trial/stage.ts";
import type { HeldWrite, Output } from "./output.ts";

/** The errors of failed writes. Clients retry the first by themselves, and report the second to the program. */
const ERRORS = { retriable: ErrorCode.NOT_ENOUGH_REPLICAS, fatal: ErrorCode.UNKNOWN_SERVER_ERROR };

/** A topic, as a consumer with read_committed sees it. */
export class TopicOutput implements Output {
  readonly label: string;
  private readonly stage: Stage;
  private readonly topic: string;
  private readonly isDeadLetter: boolean;
  private readonly unsubscribe: () => void;
  private written: readonly Written[] = [];
  private hasChanged = false;

  constructor(stage: Stage, topic: string, isDeadLetter = false) {
    this.label = `"${topic}"`;
    this.stage = stage;
    this.topic = topic;
    this.isDeadLetter = isDeadLetter;
    this.unsubscribe = stage.cluster.subscribe((_, event) => {
      if (event.kind === "high-watermark" && event.topic === topic) this.hasChanged = true;
    });
  }

  async read(isFresh: boolean): Promise<readonly Written[]> {
    if (!isFresh && !this.hasChanged) return this.written;
    this.hasChanged = false;
    this.written = (await this.stage.client.records(this.topic, {})).map((record) => {
      const headers = record.headerList.map(({ value }) => value && new TextDecoder().decode(value));
      const texts = [record.keyText(), record.text(), ...headers, ...Object.values(decodedFields(record))];
      const key = record.key && Buffer.from(record.key).toString("latin1");
      const { partition } = record;
      return { ids: idsIn(texts.join("\n")), key, text: contentOf(record), partition, isDeadLetter: this.isDeadLetter };
    });
    return this.written;
  }

  hold(onHeld: (write: HeldWrite) => void): () => void {
    const { topic } = this;
    const { rules } = this.stage.cluster.tap;
    const cursor = new RecordCursor(this.stage.ports.compression);
    const rule: HoldRule = {
      apis: ["Produce"],
      topic,
      onHeld: (waiting, topics) =>
        onHeld({
          broker: waiting.summary.broker,
          connection: waiting.summary.connection,
          contents: () =>
            recordsIn(waiting.request, topics, cursor)
              .filter((record) => record.topic === topic)
              .map(bytesOf),
          release: () => waiting.release(),
          fail: (kind) => waiting.fail(ERRORS[kind], topicTest(topic, topics)),
          drop: () => waiting.drop(),
        }),
    };
    rules.add(rule);
    return () => rules.delete(rule);
  }

  async close(): Promise<void> {
    this.unsubscribe();
  }
}

function bytesOf({ key, value, headerList }: TopicRecord): Buffer {
  return Buffer.concat([key, value, ...headerList.map((header) => header.value)].filter((part) => part !== null));
}

/** Returns a record's key and value as text, or null for a tombstone. */
function contentOf(record: TopicRecord): string | null {
  if (record.value === null) return null;
  const { decodedKey, decodedValue } = decodedFields(record) as { decodedKey?: string; decodedValue?: string };
  const bytes = Buffer.from(record.value);
  // Kafka Streams writes a count as eight bytes.
  const isLong = bytes.length === 8 && bytes.readInt16BE() === 0;
  return `${decodedKey ?? record.keyText()}: ${decodedValue ?? (isLong ? bytes.readBigInt64BE() : record.text())}`;
}
