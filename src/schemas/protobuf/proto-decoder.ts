// A value as serializers write it has the indexes of its message in the file, where a single 0 means the first, and then
// the message.
import { ByteSource } from "../byte-source.ts";
import { type DecodedValue, DecodingError, type ShownValue } from "../shown-value.ts";
import { requireTimeLimit } from "../time-limit.ts";
import type { ProtoLayouts } from "./proto-layouts.ts";
import { ProtoPlans } from "./proto-plans.ts";
import { ProtoReader, type Reading } from "./proto-reader.ts";
import type { MessageType } from "./proto-types.ts";

const SHOWING: Reading = { builds: true, isStrict: false };
const CHECKING: Reading = { builds: false, isStrict: true };
/** Whether a message has all of a record's fields also depends on what an `Any` holds, which only building reads. */
const CHOOSING: Reading = { builds: true, isStrict: true };
/** Maximum number of indexes whose messages are remembered. Records may have any indexes. */
const MAX_REMEMBERED = 1000;
const FIRST_MESSAGE = [0];

/** A message that a record's indexes may refer to. */
interface Candidate {
  readonly type: MessageType;
  /** Whether protoc gives the message other indexes. */
  readonly isRenumbered: boolean;
  /** Whether all serializers give these indexes to the same message. */
  readonly isUndisputed: boolean;
}

export class ProtoDecoder {
  private readonly plans: ProtoPlans;
  private readonly remembered = new Map<number | string, readonly Candidate[]>();

  constructor(layouts: ProtoLayouts) {
    this.plans = new ProtoPlans(layouts);
  }

  /** Throws a `DecodingError` if the bytes do not match. */
  decode(bytes: Uint8Array): DecodedValue {
    const source = new ByteSource(bytes);
    return this.choose(this.readCandidates(source), source, SHOWING);
  }

  /** Throws a `DecodingError` if the bytes do not match, or lack a required field. */
  validate(bytes: Uint8Array): void {
    const source = new ByteSource(bytes);
    const candidates = this.readCandidates(source);
    const { at } = source;
    try {
      new ProtoReader(this.plans, bytes.length, CHECKING).readMessage(this.plans.of(candidates[0].type), source);
    } catch (error) {
      if (!(error instanceof DecodingError) || candidates.length === 1) throw error;
      requireTimeLimit();
      source.at = at;
      this.choose(candidates, source, CHOOSING);
    }
  }

  /** Takes the first message that has all the record's fields, or else the first of all. */
  private choose(candidates: readonly Candidate[], source: ByteSource, reading: Reading): DecodedValue {
    const { at, bytes } = source;
    let shown: DecodedValue | undefined;
    let first: DecodedValue | DecodingError | undefined;
    for (const { type, isRenumbered, isUndisputed } of candidates) {
      const { name } = type;
      const reader = new ProtoReader(this.plans, bytes.length, reading);
      source.at = at;
      source.end = bytes.length;
      let value: ShownValue;
      try {
        value = reader.readMessage(this.plans.of(type), source);
      } catch (error) {
        if (!(error instanceof DecodingError)) throw error;
        first ??= error;
        continue;
      }
      if (reader.hasUnknownFields) first ??= { name, value };
      else if (shown === undefined) {
        shown = isRenumbered ? { name, value, isRenumbered } : { name, value };
        if (isUndisputed) break;
      } else if (name !== shown.name) {
        const doubt = `It is shown as ${shown.name}, but is ${name} if its serializer does not count maps as messages.`;
        return { ...shown, doubt };
      }
    }
    if (shown === undefined && first instanceof DecodingError) throw first;
    return shown ?? (first as DecodedValue);
  }

  private readCandidates(source: ByteSource): readonly Candidate[] {
    const indexes = readMessageIndexes(source);
    const key = indexes.length === 1 ? indexes[0] : indexes.join();
    const known = this.remembered.get(key);
    if (known !== undefined) return known;
    requireTimeLimit();
    const { layouts } = this.plans;
    const types = layouts.messagesAt(indexes);
    if (types.length === 0)
      throw new DecodingError(
        `it refers to message ${indexes.slice(0, 10).join(".")} of the schema, which does not exist`,
      );
    const isUndisputed = layouts.isUndisputed(indexes);
    const candidates = types.map((type) => ({
      type,
      isUndisputed,
      isRenumbered: indexes.length > 1 && layouts.indexesByName().get(type.name)?.join() !== key,
    }));
    if (this.remembered.size >= MAX_REMEMBERED) this.remembered.clear();
    this.remembered.set(key, candidates);
    return candidates;
  }
}

/** Reads the position of a message in its file, which follows the schema id. */
export function readMessageIndexes(source: ByteSource): readonly number[] {
  const length = source.checkedLength(source.zigzag());
  if (length === 0) return FIRST_MESSAGE;
  const indexes: number[] = [];
  while (indexes.length < length) indexes.push(Number(source.zigzag()));
  return indexes;
}
