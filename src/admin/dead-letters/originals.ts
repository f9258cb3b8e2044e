import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import type { ReadRecord } from "../records/record-reader.ts";
import { copyRecord } from "../search/search-step.ts";
import type { Doubt } from "../search/verdict.ts";
import { isTopicName } from "../topics/topic-spec.ts";
import {
  copiesBytes,
  copiesHeaders,
  type DeadLetterContext,
  originDoubt,
  ownHeaders,
  withoutEarlierFailure,
} from "./context.ts";
import { identify, isSame } from "./identity.ts";
import { type OriginRecord, OriginRecords } from "./origin-records.ts";
import type { ContentSource } from "./reports.ts";

export interface DeadLetter {
  readonly record: ReadRecord;
  readonly context: DeadLetterContext | null;
}

/** The record that failed. */
export interface Content {
  /** Its key, value and own headers, with the place and timestamp of the dead letter. */
  readonly record: ReadRecord;
  /** Where these bytes come from and why, as the end of a sentence. */
  readonly source: string;
  /** Timestamp in the origin, in ms since 1970; absent if the bytes are the dead letter's. */
  readonly originTimestamp?: number;
  /** Set if the record may have had headers that are lost. */
  readonly unknownHeaders?: Doubt;
}

/** Finds the records that failed: in their origin while it has them, and otherwise in their dead letters. */
export class Originals {
  private readonly origins: OriginRecords;
  private readonly choice: ContentSource | undefined;

  constructor(admin: Admin, ports: RecordPorts, choice?: ContentSource) {
    this.origins = new OriginRecords(admin, ports);
    this.choice = choice;
  }

  /** Returns the record that failed, or why it is not certain. */
  async contentOf(letter: DeadLetter): Promise<Content | string> {
    const { record, context } = letter;
    if (this.choice === "dead-letter")
      return copyOf(letter, `from the dead letter, as chosen${record.value === null ? ", without a value" : ""}`);
    const doubt = originDoubt(context);
    if (doubt !== null) return doubt;
    const { topic = "", partition = null, offset = null } = context?.origin ?? {};
    if (context === null || partition === null || offset === null || !isTopicName(topic))
      return this.withoutOriginal(
        letter,
        `no header has the record's ${!isTopicName(topic) ? "topic" : offset === null ? "offset" : "partition"}`,
      );
    let found: OriginRecord | string;
    try {
      found = await this.origins.recordAt({ topic, partition }, offset);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      return `The origin cannot be read now. ${error.message} --content dead-letter does not need it.`;
    }
    if (typeof found === "string") return this.withoutOriginal(letter, found);
    const copy = { key: keyOf(letter) ?? null, value: record.value, timestamp: record.timestamp };
    const identity = this.choice === "origin" ? "same" : identify(copy, context, found);
    if (identity === "other") return this.withoutOriginal(letter, "the origin has another record at that offset");
    if (identity === "unsure")
      return "The record at its offset in the origin differs, and may be another one. Compare them, and choose --content origin or --content dead-letter.";
    if (this.choice === undefined && found.isAborted)
      return "Its transaction was aborted, but a resend would reach every consumer. --content origin takes it anyway.";
    const { key, value, headers, timestamp } = found;
    const differs = !isSame(key, copy.key) || !isSame(value, copy.value);
    // A name that the dead letter uses may be an ordinary header's too, so only an earlier failure's headers go.
    return {
      record: copyRecord({ ...record, key, value, headers: withoutEarlierFailure(headers) }),
      source: differs ? "from the origin; the dead letter has other content, or none" : "from the origin",
      originTimestamp: timestamp,
    };
  }

  private withoutOriginal(letter: DeadLetter, why: string): Content | string {
    const { record, context } = letter;
    if (this.choice === "origin") return `It cannot be taken from the origin, because ${why}.`;
    if (keyOf(letter) === undefined)
      return `The dead letter lacks its record's key, and ${why}. --content dead-letter takes it without one.`;
    const isExact = context !== null && copiesBytes(context);
    if (record.value === null && (record.key === null || !isExact)) {
      const what = record.key === null ? "no copy of its record" : "no value, which may have been lost";
      return `The dead letter has ${what}, and ${why}. --content dead-letter takes it as it is.`;
    }
    const copy = copyOf(letter, `from the dead letter${isExact ? "" : ", which may be re-encoded"}, because ${why}`);
    if (context === null || copiesHeaders(context) || copy.record.headers.length > 0) return copy;
    const reason = `The dead letter lacks any headers that its record had, and ${why}.`;
    return { ...copy, unknownHeaders: { reason } };
  }
}

/** Returns the content to show, which is the dead letter's own if `contentOf` has returned a reason. */
export function shownContent(letter: DeadLetter, content: Content | string): Content {
  return typeof content === "string" ? copyOf(letter, `from the dead letter. ${content}`) : content;
}

function copyOf(letter: DeadLetter, source: string): Content {
  const { record, context } = letter;
  const [key, headers] = [keyOf(letter) ?? null, ownHeaders(record.headers, context)];
  return { record: copyRecord({ ...record, key, headers }), source };
}

/** Returns the dead letter's copy of the key; undefined if the framework has dropped it. */
function keyOf({ record, context }: DeadLetter): Uint8Array | null | undefined {
  if (context?.keyHeader === undefined) return record.key;
  const value = record.headers.findLast(({ key }) => new TextDecoder().decode(key) === context.keyHeader)?.value;
  return value?.length === 0 ? null : value;
}
