import { Option } from "commander";
import type { ReadRecord } from "../../admin/records/record-reader.ts";
import type { RecordDecoder } from "../../admin/registry/record-decoder.ts";
import { formatKey, KEY_FORMATS, type KeyFormat } from "../input/number-keys.ts";
import { separator } from "../options.ts";
import { textOrBase64, withDecoded, withExactTimestamp } from "./record-text.ts";

/** The options that say how records are printed. */
export interface RecordFormat {
  readonly json?: boolean;
  readonly keySeparator?: string;
  readonly keyFormat: KeyFormat;
}

export function keySeparatorOption(): Option {
  return new Option(
    "--key-separator <text>",
    "print key and value with this text between them; \\t is a tab",
  ).argParser(separator("--key-separator"));
}

export function keyFormatOption(): Option {
  return new Option("--key-format <format>", "type of the keys; int and long as Java's serializers write them")
    .choices(KEY_FORMATS)
    .default("text");
}

/**
 * Returns a function that formats a record as a line. When the program exits, a note counts the
 * records that became empty lines.
 */
export function recordFormatter(
  options: RecordFormat,
  decoder: Pick<RecordDecoder, "decode"> | null = null,
): (record: ReadRecord) => Uint8Array {
  if (options.json)
    return (record) => {
      const json = withExactTimestamp(JSON.stringify(toJson(record, options.keyFormat)), record);
      return Buffer.from(`${withDecoded(json, decoder?.decode(record))}\n`);
    };
  const keySeparator = options.keySeparator === undefined ? null : new TextEncoder().encode(options.keySeparator);
  let withoutValue = 0;
  process.once("exit", () => {
    const what =
      withoutValue === 1
        ? "1 record has no value, so an empty line was printed"
        : `${withoutValue} records have no value, so empty lines were printed`;
    if (withoutValue > 0) process.stderr.write(`${what} for ${withoutValue === 1 ? "it" : "them"}.\n`);
  });
  return (record) => {
    if (record.value === null) withoutValue++;
    const { key, value } = decoder?.decode(record) ?? {};
    const shown = { key: key ? Buffer.from(key) : record.key, value: value ? Buffer.from(value) : record.value };
    return formatLine(shown, keySeparator, options.keyFormat);
  };
}

const EMPTY = new Uint8Array(0);
const LINE_END = Uint8Array.of(10);

function formatLine(
  { key, value }: Pick<ReadRecord, "key" | "value">,
  keySeparator: Uint8Array | null,
  keyFormat: KeyFormat,
): Uint8Array {
  if (keySeparator === null) return Buffer.concat([value ?? EMPTY, LINE_END]);
  return Buffer.concat([key === null ? EMPTY : formatKey(key, keyFormat), keySeparator, value ?? EMPTY, LINE_END]);
}

function toJson(
  { topic, partition, offset, timestamp, key, value, headers }: ReadRecord,
  keyFormat: KeyFormat,
): object {
  return {
    topic,
    partition,
    offset,
    timestamp,
    key: textOrBase64(key === null ? null : formatKey(key, keyFormat)),
    // Without this field, `produce` would read the number back as text.
    ...(keyFormat === "text" ? {} : { keyFormat }),
    value: textOrBase64(value),
    headers: headers.map((header) => ({ key: textOrBase64(header.key), value: textOrBase64(header.value) })),
  };
}
