// The logical types of Avro 1.12 other than `decimal`. As the specification demands, a logical type
// that is unknown or annotates the wrong type has no effect.

import { ByteSource } from "../byte-source.ts";
import { ByteWriter } from "../byte-writer.ts";
import {
  formatIsoLocal,
  NANOS_PER_DAY,
  parseIsoDate,
  parseIsoInstant,
  parseIsoLocal,
  parseIsoTime,
} from "../iso-times.ts";
import { JsonNumber } from "../json-tree.ts";
import { formatGuid } from "../schema-id.ts";
import { DecodingError, MAX_DECIMAL_BYTES, toShownDecimal } from "../shown-value.ts";
import { parseDecimal, twosComplement } from "../typed-value.ts";
import type { AvroType } from "./avro-types.ts";

/** A value of the type that a logical type annotates. */
export type Underlying = number | bigint | string | Uint8Array;

export interface LogicalType {
  readonly kind: "date" | "time" | "instant" | "local" | "number" | "other";
  /** Description of the allowed values, for errors. */
  readonly expected: string;
  /** Converts the form in which people write a value, such as 2026-01-31. Returns undefined for any other. */
  parse?(text: string): Underlying | undefined;
  /** The opposite of `parse`. Returns undefined if the value has no such form. */
  format?(value: bigint | Uint8Array): string | undefined;
  /** Returns whether a value of the underlying type is valid. Default: all are. */
  allows?(value: Underlying): boolean;
}

const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
const UUID_EXAMPLE = "a UUID like 123e4567-e89b-12d3-a456-426614174000";
const DURATION =
  /^P(?!$)(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d{1,3})?)S)?)?$/;
const UNITS = {
  millis: { nanos: 1_000_000n, name: "milliseconds", fraction: ".250" },
  micros: { nanos: 1000n, name: "microseconds", fraction: ".250000" },
  nanos: { nanos: 1n, name: "nanoseconds", fraction: ".250000000" },
};
type Unit = (typeof UNITS)[keyof typeof UNITS];

/** Logical types by their name and the type that they annotate. */
const LOGICAL_TYPES = new Map<string, LogicalType>([
  [
    "date int",
    {
      kind: "date",
      expected: "a date like 2026-01-31, or the days since 1970",
      parse: parseIsoDate,
      format: formatDate,
    },
  ],
  ["time-millis int", timeOfDay(UNITS.millis)],
  ["time-micros long", timeOfDay(UNITS.micros)],
  ...Object.entries(UNITS).flatMap(([suffix, unit]): [string, LogicalType][] => [
    [`timestamp-${suffix} long`, timestamp("instant", unit)],
    [`local-timestamp-${suffix} long`, timestamp("local", unit)],
  ]),
  ["uuid string", { kind: "other", expected: UUID_EXAMPLE, allows: (value) => UUID.test(value as string) }],
  [
    "uuid fixed 16",
    { kind: "other", expected: `${UUID_EXAMPLE}, or 16 bytes like 0x00ff`, parse: parseUuid, format: formatUuid },
  ],
  [
    "duration fixed 12",
    { kind: "other", expected: "a duration like P1M2DT3.5S, or 12 bytes like 0x00ff", parse: parseDuration },
  ],
  [
    "big-decimal bytes",
    { kind: "number", expected: "a number", parse: parseBigDecimal, format: formatBigDecimal, allows: isBigDecimal },
  ],
]);

export function logicalTypeOf(type: AvroType): LogicalType | undefined {
  const name = type.kind === "union" ? undefined : type.properties.get("logicalType");
  if (typeof name !== "string") return undefined;
  return LOGICAL_TYPES.get(`${name} ${type.kind}${type.kind === "fixed" ? ` ${type.size}` : ""}`);
}

/** Converts a value in the written form of its logical type. Returns undefined if it has another form. */
export function parseWritten(logical: LogicalType, value: unknown): Underlying | undefined {
  const text = value instanceof JsonNumber ? value.text : value;
  return typeof text === "string" ? logical.parse?.(text) : undefined;
}

function timeOfDay(unit: Unit): LogicalType {
  const end = Number(NANOS_PER_DAY / unit.nanos);
  return {
    kind: "time",
    expected: `a time like 09:30:00${unit.fraction}, or 0 to ${end - 1} ${unit.name}`,
    parse: (text) => inUnit(parseIsoTime(text), unit),
    format: (value) => formatIsoLocal((value as bigint) * unit.nanos)?.split("1970-01-01T")[1],
    allows: (value) => Number(value) >= 0 && Number(value) < end,
  };
}

function timestamp(kind: "instant" | "local", unit: Unit): LogicalType {
  const [parse, zone, suffix] = kind === "instant" ? [parseIsoInstant, "with", "Z"] : [parseIsoLocal, "without", ""];
  return {
    kind,
    expected: `a time ${zone} a time zone, like 2026-01-31T09:30:00${unit.fraction}${suffix}, or the ${unit.name} since 1970`,
    parse: (text) => inUnit(parse(text), unit),
    format: (value) => formatIsoLocal((value as bigint) * unit.nanos)?.concat(suffix),
  };
}

/** Returns undefined if digits would be lost, or if the result does not fit into a long. */
function inUnit(nanos: bigint | undefined, unit: Unit): bigint | undefined {
  if (nanos === undefined || nanos % unit.nanos !== 0n) return undefined;
  const count = nanos / unit.nanos;
  return BigInt.asIntN(64, count) === count ? count : undefined;
}

function formatDate(days: Underlying): string | undefined {
  return formatIsoLocal((days as bigint) * NANOS_PER_DAY)?.slice(0, 10);
}

function formatUuid(value: Underlying): string {
  return formatGuid(Buffer.from(value as Uint8Array).toString("hex"));
}

function parseUuid(text: string): Uint8Array | undefined {
  return UUID.test(text) ? Buffer.from(text.replaceAll("-", ""), "hex") : undefined;
}

function parseDuration(text: string): Uint8Array | undefined {
  const found = DURATION.exec(text);
  if (found === null) return undefined;
  const [years, months, weeks, days, hours, minutes, seconds] = found.slice(1).map((each) => Number(each ?? 0));
  const counts = [years * 12 + months, weeks * 7 + days, (hours * 60 + minutes) * 60_000 + Math.round(seconds * 1000)];
  if (counts.some((count) => count >= 2 ** 32)) return undefined;
  const bytes = Buffer.alloc(12);
  for (const [at, count] of counts.entries()) bytes.writeUInt32LE(count, 4 * at);
  return bytes;
}

/** Returns the unscaled value as Avro's `bytes`, followed by the scale as an `int`. */
function parseBigDecimal(text: string): Uint8Array | undefined {
  const decimal = parseDecimal(text);
  if (decimal === undefined) return undefined;
  const unscaled = twosComplement(decimal.unscaled) as Buffer;
  const out = new ByteWriter();
  out.zigzag(unscaled.length);
  out.bytes(unscaled);
  out.zigzag(decimal.scale);
  return out.take();
}

function formatBigDecimal(value: Underlying): string | undefined {
  const source = new ByteSource(value as Uint8Array);
  if (source.left > MAX_DECIMAL_BYTES || !isBigDecimal(value)) return undefined;
  return toShownDecimal(source.take(source.checkedLength(source.zigzag())), Number(source.zigzag()));
}

function isBigDecimal(value: Underlying): boolean {
  const source = new ByteSource(value as Uint8Array);
  try {
    const unscaled = source.take(source.checkedLength(source.zigzag()));
    const scale = source.zigzag();
    return unscaled.length > 0 && (Number(scale) | 0) === scale && source.left === 0;
  } catch (error) {
    if (!(error instanceof DecodingError)) throw error;
    return false;
  }
}
