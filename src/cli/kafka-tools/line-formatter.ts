import type { ReadRecord } from "../../admin/records/record-reader.ts";
import { Failure } from "../../runtime/failure.ts";
import { type Arguments, choose } from "./arguments.ts";
import { javaDouble } from "./java-double.ts";
import { lineProperties } from "./properties.ts";

/** The fields of a line, in their order. */
const FIELDS = ["timestamp", "partition", "offset", "headers", "key", "value"] as const;
const FORMATTERS = ["org.apache.kafka.tools.consumer.DefaultMessageFormatter", "kafka.tools.DefaultMessageFormatter"];
const PACKAGE = "org.apache.kafka.common.serialization";

export const DESERIALIZERS: Readonly<Record<string, { readonly size?: number; read(bytes: Buffer): string }>> = {
  [`${PACKAGE}.StringDeserializer`]: { read: (bytes) => bytes.toString() },
  [`${PACKAGE}.ShortDeserializer`]: { size: 2, read: (bytes) => String(bytes.readInt16BE()) },
  [`${PACKAGE}.IntegerDeserializer`]: { size: 4, read: (bytes) => String(bytes.readInt32BE()) },
  [`${PACKAGE}.LongDeserializer`]: { size: 8, read: (bytes) => String(bytes.readBigInt64BE()) },
  [`${PACKAGE}.DoubleDeserializer`]: { size: 8, read: (bytes) => javaDouble(bytes.readDoubleBE()) },
};
export const FORMATTER_PROPERTIES = [
  ...FIELDS.map((field) => `print.${field}`),
  ...["key.separator", "line.separator", "headers.separator", "null.literal"],
  ...["key.deserializer", "value.deserializer", "headers.deserializer"],
];

type Text = string | Uint8Array;

/** Returns the console consumer's formatter, which throws a `Failure` if a deserializer does not fit a record. */
export function lineFormatter(args: Arguments): (record: ReadRecord) => Uint8Array {
  choose("--formatter", args.text("formatter") ?? FORMATTERS[0], FORMATTERS);
  const properties = lineProperties(args, "formatter", FORMATTER_PROPERTIES);
  const [key, value, header] = ["key", "value", "headers"].map((part) => {
    const name = args.text(`${part}-deserializer`) ?? properties.get(`${part}.deserializer`);
    return deserializer(part, name, properties.get("null.literal") ?? "null");
  });
  const formats: Record<(typeof FIELDS)[number], (record: ReadRecord) => Text> = {
    timestamp: ({ isLogAppendTime, exactTimestamp, timestamp }) =>
      `${isLogAppendTime ? "LogAppendTime" : "CreateTime"}:${exactTimestamp ?? timestamp}`,
    partition: ({ partition }) => `Partition:${partition}`,
    offset: ({ offset }) => `Offset:${offset}`,
    headers: ({ headers }) => {
      const pairs = headers.map((each) => join([each.key, header(each.value)], ":"));
      return pairs.length === 0 ? "NO_HEADERS" : join(pairs, properties.get("headers.separator") ?? ",");
    },
    key: (record) => key(record.key),
    value: (record) => value(record.value),
  };
  const fields = FIELDS.filter((field) => properties.flag(`print.${field}`, field === "value"));
  const [between, end] = [properties.get("key.separator") ?? "\t", properties.get("line.separator") ?? "\n"];
  return (record) =>
    join(
      fields.map((field) => formats[field](record)),
      between,
      end,
    );
}

function deserializer(part: string, name: string | undefined, nullText: string): (bytes: Uint8Array | null) => Text {
  if (name === undefined) return (bytes) => bytes ?? nullText;
  const { size, read } = DESERIALIZERS[choose(`${part}.deserializer`, name, Object.keys(DESERIALIZERS))];
  return (bytes) => {
    if (bytes === null) return nullText;
    if (size === undefined || bytes.length === size) return read(Buffer.from(bytes));
    throw new Failure(`${part}.deserializer needs ${size} bytes, but got ${bytes.length}.`);
  };
}

function join(parts: readonly Text[], between: string, end = ""): Uint8Array {
  const all = parts.flatMap((part, at) => [part, at < parts.length - 1 ? between : end]);
  return Buffer.concat(all.map((each) => (typeof each === "string" ? Buffer.from(each) : each)));
}
