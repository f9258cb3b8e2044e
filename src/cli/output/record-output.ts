import { Option } from "commander";
import type { ReadRecord } from "../../admin/records/record-reader.ts";
import type { RecordDecoder } from "../../admin/registry/record-decoder.ts";
import { ByteWriter } from "../../schemas/byte-writer.ts";
import { formatKey, KEY_FORMATS, type KeyFormat } from "../input/number-keys.ts";
import { separator } from "../options.ts";
import { textOrBase64, withDecoded, withExactTimestamp } from "./record-text.ts";

const LINE_FEED = 10;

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
  const out = new ByteWriter();
  const endLine = (): Uint8Array => {
    out.byte(LINE_FEED);
    return out.take();
  };
  if (options.json)
    return (record) => {
      const json = withExactTimestamp(JSON.stringify(toJson(record, options.keyFormat)), record);
      out.text(withDecoded(json, decoder?.decode(record)));
      return endLine();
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
    if (keySeparator !== null) {
      const shownKey = key ? Buffer.from(key) : record.key;
      if (shownKey !== null) out.bytes(formatKey(shownKey, options.keyFormat));
      out.bytes(keySeparator);
    }
    if (value) out.text(value);
    else if (record.value !== null) out.bytes(record.value);
    return endLine();
  };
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
