// What annotations say about a stored value. Libraries and other registries resolve schemas without them, so a
// reader with another annotation gets wrong values and no error.
import type { Conflict } from "./comparison.ts";
import { formatIsoLocal, NANOS_PER_DAY } from "./iso-times.ts";
import { type Json, JsonNumber, type JsonObject } from "./json-tree.ts";
import { toShownDecimal } from "./shown-value.ts";
import { twosComplement } from "./typed-value.ts";

export interface Meaning {
  /** Name of Avro's logical type, or a name in that style. */
  readonly name: string;
  /** Digits of a decimal after its point; absent for other types. */
  readonly scale?: number;
  /** Maximum digits of a decimal; 0 or absent if there is no limit. */
  readonly precision?: number;
}

/** Finds the values that a reader would take for something else than their writer meant. */
export type MeaningCheck<Schema> = (reader: Schema, writer: Schema, isReaderNewer: boolean) => Iterable<Conflict>;

const MAX_MISREADINGS = 5;
const CONNECT_DECIMAL = "org.apache.kafka.connect.data.Decimal";
/** The times of Kafka Connect and Debezium. */
const CONNECT_TIMES = new Map<Json | undefined, string>([
  ["org.apache.kafka.connect.data.Date", "date"],
  ["org.apache.kafka.connect.data.Time", "time-millis"],
  ["org.apache.kafka.connect.data.Timestamp", "timestamp-millis"],
  ["io.debezium.time.Date", "date"],
  ...Object.entries({ "": "millis", Micro: "micros", Nano: "nanos" }).flatMap(([prefix, unit]) =>
    ["Time", "Timestamp", "Duration"].map(
      (kind) => [`io.debezium.time.${prefix}${kind}`, `${kind.toLowerCase()}-${unit}`] as const,
    ),
  ),
]);
const TIME = /^(?:date|(time|timestamp|local-timestamp|duration)-(millis|micros|nanos))$/;
const UNIT_NANOS: Readonly<Record<string, bigint>> = { millis: 1_000_000n, micros: 1000n, nanos: 1n };
/** 2026-01-31T09:30:00Z. */
const EXAMPLE_NANOS = 1_769_851_800n * 10n ** 9n;

/** Returns why a subject with this compatibility level cannot take `newer` after `older`. */
export function misreadings<Schema>(
  check: MeaningCheck<Schema>,
  [older, newer]: readonly [Schema, Schema],
  olderName: string,
  level: string,
): string[] {
  if (level === "NONE") return [];
  const find = (isReaderNewer: boolean): string[] => {
    if (level.startsWith(isReaderNewer ? "FORWARD" : "BACKWARD")) return [];
    const conflicts = isReaderNewer ? check(newer, older, true) : check(older, newer, false);
    const text = isReaderNewer
      ? `The new schema would misread records of ${olderName}`
      : `Readers of ${olderName} would misread new records`;
    return Iterator.from(conflicts)
      .take(MAX_MISREADINGS)
      .map(({ path, reason }) => `${text}${path.length === 0 ? "" : ` at ${path.join(".")}`}: ${reason}.`)
      .toArray();
  };
  const backward = find(true);
  return backward.length > 0 ? backward : find(false);
}

/** Returns what Kafka Connect's converters mean by a schema with this name and these attributes. */
export function connectMeaning(name: Json | undefined, attributes: JsonObject): Meaning | undefined {
  const time = CONNECT_TIMES.get(name);
  if (name !== CONNECT_DECIMAL) return time === undefined ? undefined : { name: time };
  const parameters = attributes.get("connect.parameters");
  const scale = parameters instanceof Map ? parameters.get("scale") : undefined;
  return { name: "decimal", scale: Math.trunc(Number(scale instanceof JsonNumber ? scale.text : scale)) || 0 };
}

/** Returns how Kafka Connect's converters change a number if `connect.type` becomes narrower; null if it does not. */
export function connectNarrowing(read: Json | undefined, written: Json | undefined): string | null {
  if (read === "float32" && written === "float64") return readAs(written, read, "16777217", "16777216");
  const [bits, writtenBits] = [read, written].map((each) => Number(/^int(8|16|32|64)$/.exec(String(each))?.[1]));
  return bits < writtenBits ? readAs(String(written), String(read), String(2 ** bits + 1), "1") : null;
}

/** Returns how a value changes from the written to the read meaning; null if it stays. Undefined is a plain value. */
export function changeOfMeaning(
  read: Meaning | undefined,
  written: Meaning | undefined,
  isReaderNewer: boolean,
): string | null {
  if (read?.name === written?.name && read?.scale === written?.scale) {
    const [digits, writtenDigits] = [read?.precision || Infinity, written?.precision ?? 0];
    if (digits >= writtenDigits) return null;
    return `${nameOf(written)} is read as ${nameOf(read)}, so a number with ${digits + 1} digits is rounded or fails`;
  }
  if ((read === undefined || written === undefined) && ![read, written].some(isEncodedNumber)) {
    // A new version may say what a plain value has always meant. Without its unit, a later version could take any.
    if (!isReaderNewer || !TIME.test(written?.name ?? "")) return null;
  }
  const stored = exampleOf(written) ?? exampleOf(read) ?? 1250n;
  return readAs(nameOf(written), nameOf(read), show(written, stored), show(read, stored));
}

export function readAs(writtenType: string, readType: string, writtenValue: string, readValue: string): string {
  return `${writtenType} is read as ${readType}, so ${writtenValue} becomes ${readValue}`;
}

/** The bytes of such a number are of no use to a plain reader, and plain bytes cannot be assumed to be one. */
function isEncodedNumber(meaning: Meaning | undefined): boolean {
  return meaning?.scale !== undefined || meaning?.name === "big-decimal";
}

function nameOf(meaning: Meaning | undefined): string {
  if (meaning?.scale === undefined) return meaning?.name ?? "a plain value";
  const { precision, scale } = meaning;
  return precision ? `decimal(${precision}, ${scale})` : `decimal with scale ${scale}`;
}

/** Returns the stored number of a typical time; undefined for another meaning. */
function exampleOf(meaning: Meaning | undefined): bigint | undefined {
  const [isTime, kind, unit] = TIME.exec(meaning?.name ?? "") ?? [];
  if (!isTime) return undefined;
  const nanos = kind === "time" || kind === "duration" ? EXAMPLE_NANOS % NANOS_PER_DAY : EXAMPLE_NANOS;
  return nanos / (UNIT_NANOS[unit] ?? NANOS_PER_DAY);
}

function show(meaning: Meaning | undefined, stored: bigint): string {
  if (meaning === undefined) return `the stored value ${stored}`;
  if (meaning.scale !== undefined) return toShownDecimal(twosComplement(stored) as Buffer, meaning.scale);
  const [isTime, kind, unit] = TIME.exec(meaning.name) ?? [];
  if (!isTime) return `the ${meaning.name} that is stored as ${stored}`;
  const nanos = stored * (UNIT_NANOS[unit] ?? NANOS_PER_DAY);
  if (kind === "duration") return `${Number(nanos) / 1e9} s`;
  const iso = formatIsoLocal(nanos)?.replace(/\.?0+$/, "");
  if (kind === "time") return iso !== undefined && nanos < NANOS_PER_DAY ? iso.slice(11) : "a time after 24:00";
  if (iso === undefined) return "a date after the year 9999";
  if (kind === undefined) return iso.slice(0, 10);
  return kind === "timestamp" ? `${iso}Z` : `${iso} in local time`;
}
