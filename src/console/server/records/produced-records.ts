import type { SchemaRegistry } from "../../../admin/registry/schema-registry.ts";
import type { CodecId } from "../../../core/ports/compression.ts";
import type { RecordInput } from "../../../core/protocol/records/builder.ts";
import { CODEC_NAMES } from "../../../core/protocol/records/compression.ts";
import { Failure } from "../../../runtime/failure.ts";
import { EncodingError } from "../../../schemas/typed-value.ts";
import { type InputFormat, MAX_SEND_RECORDS, type ProduceRequest } from "../../shapes.ts";
import { FieldFailure, rejectUnknownFields } from "../routes/request-fields.ts";
import { NO_REGISTRY } from "./records.ts";

const FIELDS: readonly (keyof ProduceRequest)[] = [
  "topic",
  "partition",
  "key",
  "value",
  "headers",
  "timestamp",
  "compression",
  "times",
  "keyFormat",
  "valueFormat",
];

/** The records that a page wants to send. */
export interface RecordsToSend {
  readonly topic: string;
  /**
   * Partition to send to; null to choose the partition by key, or arbitrarily if there is no key.
   */
  readonly partition: number | null;
  readonly records: readonly RecordInput[];
  readonly codec: CodecId | 0;
}

/**
 * Validates and encodes the records that a page wants to send. Throws a `Failure` that names the
 * invalid field.
 */
export async function encodeProduceRequest(
  request: Partial<ProduceRequest>,
  registry: SchemaRegistry | null,
): Promise<RecordsToSend> {
  rejectUnknownFields(request, FIELDS);
  const { topic, partition = null, key = null, value, headers = [], timestamp = null } = request;
  const { compression = "none", times = 1, keyFormat = "text", valueFormat = "text" } = request;
  if (typeof topic !== "string" || topic === "") throw new FieldFailure("topic", "Choose a topic.");
  if (value !== null && typeof value !== "string")
    throw new FieldFailure("value", "The value must be a string or null.");
  if (value === null && key === null) throw new FieldFailure("value", "A record without a value needs a key.");
  if (partition !== null && !isWholeNumber(partition))
    throw new FieldFailure(
      "partition",
      `The partition must be a non-negative whole number, not ${JSON.stringify(partition)}.`,
    );
  if (timestamp !== null && !isWholeNumber(timestamp)) throw new FieldFailure("timestamp", "Enter a date and time.");
  if (!isWholeNumber(times) || times < 1 || times > MAX_SEND_RECORDS)
    throw new FieldFailure(
      "times",
      `The number of records must be a whole number from 1 to ${MAX_SEND_RECORDS}, not ${JSON.stringify(times)}.`,
    );
  const codec = CODEC_NAMES.indexOf(compression);
  if (codec < 0)
    throw new FieldFailure(
      "compression",
      `Unknown compression: ${JSON.stringify(compression)}. Use one of ${CODEC_NAMES.join(", ")}.`,
    );
  const encoder = new TextEncoder();
  const record: RecordInput = {
    key: key === null ? null : await encodeField("key", String(key), keyFormat, registry),
    value: value === null ? null : await encodeField("value", value, valueFormat, registry),
    headers: validateHeaders(headers).map((each) => ({
      key: encoder.encode(each.key),
      value: encoder.encode(each.value),
    })),
    ...(timestamp === null ? {} : { timestamp }),
  };
  return { topic, partition, records: Array.from({ length: times }, () => record), codec: codec as CodecId | 0 };
}

export async function encodeField(
  field: "key" | "value",
  text: string,
  format: InputFormat | "base64",
  registry: SchemaRegistry | null,
): Promise<Uint8Array> {
  if (format === "text") return new TextEncoder().encode(text);
  if (format === "base64") return decodeBase64(field, text);
  try {
    if (format === "json") {
      JSON.parse(text);
      return new TextEncoder().encode(text);
    }
    const { subject, version } = format;
    if (typeof subject !== "string" || subject === "" || (version !== "latest" && !isWholeNumber(version)))
      throw new FieldFailure(field, "A schema needs a subject and a version.");
    if (registry === null) throw new Failure(NO_REGISTRY);
    return await registry.encode(format, text);
  } catch (error) {
    if (error instanceof SyntaxError)
      throw new FieldFailure(field, `The ${field} is not valid JSON: ${error.message}.`);
    if (error instanceof EncodingError) throw new FieldFailure(field, error.message);
    throw error;
  }
}

function decodeBase64(field: string, text: string): Uint8Array {
  try {
    return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
  } catch {
    throw new FieldFailure(field, `The ${field} is not valid base64.`);
  }
}

function validateHeaders(headers: unknown): ProduceRequest["headers"] {
  if (!Array.isArray(headers)) throw new FieldFailure("headers", "Headers must be a list.");
  for (const { key, value } of headers)
    if (typeof key !== "string" || key === "" || typeof value !== "string")
      throw new FieldFailure("headers", `“${String(value)}” is not NAME=VALUE.`);
  return headers;
}

function isWholeNumber(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}
