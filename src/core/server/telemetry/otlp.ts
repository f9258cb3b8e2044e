// Reads the metrics that clients push, which are OpenTelemetry's MetricsData in Protobuf's wire format.

import { ProtocolError } from "../../protocol/protocol-error.ts";
import { readText } from "../../protocol/text.ts";

/** One value of a gauge or a sum. Clients send no other types of metrics (KIP-714), so these are skipped. */
export interface DataPoint {
  readonly name: string;
  /** Whether the value never decreases. */
  readonly isMonotonic: boolean;
  /** Whether the value is the change since the previous push. */
  readonly isDelta: boolean;
  /** Attributes of the client, shared by all its points. */
  readonly resource: readonly Attribute[];
  readonly attributes: readonly Attribute[];
  readonly value: number;
}

export type Attribute = readonly [key: string, value: string];

const [VARINT, FIXED_64, LENGTH_DELIMITED, FIXED_32] = [0, 1, 2, 5];
const MAX_VARINT_BYTES = 10;
const DELTA_TEMPORALITY = 1;
/** Maximum number of times that a field is read in one push. A megabyte of empty fields would block the broker. */
const MAX_FIELD_READS = 300_000;

/** Thrown for data with more fields than may be read. */
export class TooManyFieldsError extends Error {}

interface Source {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readsLeft: number;
}

/** Yields the data points in `bytes`. Throws ProtocolError if they are malformed, or TooManyFieldsError. */
export function* dataPoints(bytes: Uint8Array): Generator<DataPoint> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const all = new Message({ bytes, view, readsLeft: MAX_FIELD_READS }, 0, bytes.length);
  for (const resourceMetrics of all.messages(1)) {
    const resource = [...resourceMetrics.messages(1)].flatMap((each) => attributesIn(each, 1));
    for (const scope of resourceMetrics.messages(2))
      for (const metric of scope.messages(2)) yield* pointsOf(metric, resource);
  }
}

function* pointsOf(metric: Message, resource: readonly Attribute[]): Generator<DataPoint> {
  const name = metric.text(1) ?? "";
  const sum = metric.last(7, LENGTH_DELIMITED);
  const isDelta = sum?.last(2, VARINT)?.varint() === DELTA_TEMPORALITY;
  const isMonotonic = sum?.last(3, VARINT)?.varint() === 1;
  for (const point of (sum ?? metric.last(5, LENGTH_DELIMITED))?.messages(1) ?? []) {
    const value = point.last(4, FIXED_64)?.double() ?? point.last(6, FIXED_64)?.int64();
    if (value !== undefined) yield { name, isMonotonic, isDelta, resource, attributes: attributesIn(point, 7), value };
  }
}

/** Returns the attributes whose values are strings, booleans or numbers. */
function attributesIn(owner: Message, field: number): Attribute[] {
  return [...owner.messages(field)].flatMap((pair): Attribute[] => {
    const any = pair.last(2, LENGTH_DELIMITED);
    const flag = any?.last(2, VARINT);
    const number = any?.last(3, VARINT)?.varint() ?? any?.last(4, FIXED_64)?.double();
    const value = any?.text(1) ?? (flag ? flag.varint() !== 0 : number);
    return value === undefined ? [] : [[pair.text(1) ?? "", String(value)]];
  });
}

/** A range of the bytes: a message, or the value of one field. */
class Message {
  private readonly source: Source;
  private readonly start: number;
  private readonly end: number;

  constructor(source: Source, start: number, end: number) {
    this.source = source;
    this.start = start;
    this.end = end;
  }

  messages(field: number): Generator<Message> {
    return this.values(field, LENGTH_DELIMITED);
  }

  last(field: number, wireType: number): Message | undefined {
    let found: Message | undefined;
    for (const value of this.values(field, wireType)) found = value;
    return found;
  }

  text(field: number): string | undefined {
    const value = this.last(field, LENGTH_DELIMITED);
    return value && readText(this.source.bytes, value.start, value.end - value.start);
  }

  /** Reads the range as a signed varint. */
  varint(): number {
    let value = 0n;
    for (let at = this.end - 1; at >= this.start; at--) value = (value << 7n) | BigInt(this.source.bytes[at] & 0x7f);
    return Number(BigInt.asIntN(64, value));
  }

  double(): number {
    return this.source.view.getFloat64(this.start, true);
  }

  int64(): number {
    return Number(this.source.view.getBigInt64(this.start, true));
  }

  private *values(field: number, wireType: number): Generator<Message> {
    for (let at = this.start; at < this.end;) {
      if (this.source.readsLeft-- === 0) throw new TooManyFieldsError();
      let start = this.varintEnd(at);
      const tag = this.unsigned(at, start);
      const type = tag % 8;
      if (type === VARINT) at = this.varintEnd(start);
      else if (type === FIXED_64 || type === FIXED_32) at = start + (type === FIXED_64 ? 8 : 4);
      else if (type === LENGTH_DELIMITED) {
        const lengthAt = start;
        start = this.varintEnd(lengthAt);
        at = start + this.unsigned(lengthAt, start);
      } else throw new ProtocolError(`unknown wire type ${type}`);
      if (at > this.end) throw new ProtocolError("a field is longer than its message");
      if (tag === field * 8 + wireType) yield new Message(this.source, start, at);
    }
  }

  private varintEnd(start: number): number {
    const limit = Math.min(this.end, start + MAX_VARINT_BYTES);
    for (let at = start; at < limit; at++) if (this.source.bytes[at] < 0x80) return at + 1;
    throw new ProtocolError("a varint does not end");
  }

  private unsigned(start: number, end: number): number {
    let value = 0;
    for (let at = end - 1; at >= start; at--) value = value * 128 + (this.source.bytes[at] & 0x7f);
    return value;
  }
}
