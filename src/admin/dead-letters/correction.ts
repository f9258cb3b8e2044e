import { concatBytes, equalBytes } from "../../core/base/bytes.ts";
import { decodeTextFile, markedEncoding } from "../../core/config/file-text.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { splitSchemaId } from "../../schemas/schema-id.ts";
import type { SchemaRegistry } from "../registry/schema-registry.ts";
import { PartView } from "../search/record-view.ts";

/** A new value for one record. */
export interface Correction {
  readonly value: Uint8Array;
  /** Whether the value begins with its schema's id, which replaces an id in the record's headers. */
  readonly hasSchemaId: boolean;
  /** Whether to send these bytes even if the record or its topic has a schema. */
  readonly isRaw?: boolean | undefined;
  readonly registry?: Pick<SchemaRegistry, "encodeLike" | "readableLatest"> | null | undefined;
}

const UTF8 = new TextEncoder();
const SCHEMA_HEADER = UTF8.encode("__value_schema_id");
const ADVICE = "--schema SUBJECT chooses a schema, and --raw sends the bytes as they are.";

/** Returns the record with its new value, in the schema that it had. Throws a `Failure` if that is impossible. */
export async function corrected(
  failed: RecordInput,
  topic: string,
  correction: Correction,
  warn: (text: string) => void,
): Promise<RecordInput> {
  const { value, hasSchemaId, isRaw, registry } = correction;
  const { headers = [] } = failed;
  if (hasSchemaId) return { ...failed, value, headers: headers.filter(({ key }) => !equalBytes(key, SCHEMA_HEADER)) };
  const named = failed.value && splitSchemaId("value", failed.value, headers);
  const text = textOf(value);
  const isEncoded = named?.inHeader ? text === null : splitSchemaId("value", value, []) !== null;
  if (isRaw || isEncoded) return { ...failed, value };
  // An unset variable of the shell looks like this.
  if (value.length === 0) throw new Failure("The correction is empty.", "--raw sends an empty value.", ExitCode.usage);
  const subject = `${topic}-value`;
  if (failed.value === null || named === null) {
    // An editor may have saved the correction with a byte order mark, or in UTF-16.
    const plain = text !== null && failed.value !== null && isPlainText(failed.value) ? UTF8.encode(text) : value;
    if (await registry?.readableLatest(subject))
      throw refusal(`The record that failed names no schema, but the registry has ${subject}.`);
    if (text !== null && failed.value !== null && textOf(failed.value) === null)
      warn("The value that failed is binary, but its correction is text.");
    else if (failed.value !== null && isJsonObject(failed.value) && !isJsonObject(plain))
      warn("The value that failed is a JSON object or array, but its correction is not.");
    return { ...failed, value: plain };
  }
  if (!registry) throw refusal("The record has a schema, so its correction needs --schema-registry URL.");
  if (text === null) throw refusal("The record has a schema, but its correction is not JSON in UTF-8 or UTF-16.");
  const body = await registry.encodeLike(named, subject, text);
  if (typeof body === "string") throw refusal(`The correction cannot be encoded with the record's schema. ${body}`);
  return { ...failed, value: concatBytes([failed.value.subarray(0, failed.value.length - named.body.length), body]) };
}

function isPlainText(bytes: Uint8Array): boolean {
  return equalBytes(bytes, UTF8.encode(textOf(bytes) ?? ""));
}

function isJsonObject(bytes: Uint8Array): boolean {
  return new PartView(bytes).json instanceof Object;
}

/** Returns null for binary data. */
function textOf(bytes: Uint8Array): string | null {
  if (markedEncoding(bytes) === undefined && new PartView(bytes).isBinary) return null;
  try {
    return decodeTextFile(bytes);
  } catch {
    return null;
  }
}

function refusal(message: string): Failure {
  return new Failure(message, ADVICE, ExitCode.usage);
}
