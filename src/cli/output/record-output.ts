import { Option } from "commander";
import type { ReadRecord } from "../../admin/records/record-reader.ts";
import type { RecordDecoder } from "../../admin/registry/record-decoder.ts";
import { ByteWriter } from "../../schemas/byte-writer.ts";
import { formatKey, KEY_FORMATS, type KeyFormat } from "../input/number-keys.ts";
import { separator } from "../options.ts";
import { printBytes, printSoon } from "./output.ts";
import { textOrBase64, withDecoded, withExactTimestamp } from "./record-text.ts";

const LINE_FEED = 10;
const MAX_HELD_BYTES = 48 * 1024;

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

/** Returns a function that prints a record. If `joinsLines`, lines are held briefly, to save system calls. */
export function recordPrinter(
  options: RecordFormat,
  decoder: Pick<RecordDecoder, "decode"> | null,
  joinsLines: boolean,
): (record: ReadRecord) => void {
  const write = recordWriter(options, decoder);
  const out = new ByteWriter();
  const flush = (): void => {
    if (out.length === 0) return;
    printBytes(out.peek());
    // The stream keeps the bytes that it could not write at once.
    if (process.stdout.writableLength > 0) out.take();
    else out.rewind(0);
  };
  return (record) => {
    write(record, out);
    if (joinsLines && out.length < MAX_HELD_BYTES) printSoon(flush);
    else flush();
  };
}

/** Like `recordWriter`, but returns each line. */
export function recordFormatter(options: RecordFormat): (record: ReadRecord) => Uint8Array {
  const write = recordWriter(options, null);
  const out = new ByteWriter();
  return (record) => {
    write(record, out);
    return out.take();
  };
}

/**
 * Returns a function that appends a record as a line. When the program exits, a note counts the
 * records that became empty lines.
 */
function recordWriter(
  options: RecordFormat,
  decoder: Pick<RecordDecoder, "decode"> | null,
): (record: ReadRecord, out: ByteWriter) => void {
  if (options.json)
    return (record, out) => {
      const json = withExactTimestamp(JSON.stringify(toJson(record, options.keyFormat)), record);
      out.text(withDecoded(json, decoder?.decode(record)));
      out.byte(LINE_FEED);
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
  return (record, out) => {
    if (record.value === null) withoutValue++;
    const { key, value } = decoder?.decode(record) ?? {};
    if (keySeparator !== null) {
      const shownKey = key ? Buffer.from(key) : record.key;
      if (shownKey !== null) out.bytes(formatKey(shownKey, options.keyFormat));
      out.bytes(keySeparator);
    }
    if (value) out.text(value);
    else if (record.value !== null) out.bytes(record.value);
    out.byte(LINE_FEED);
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
