import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { ARRAY, OBJECT, QUOTE } from "../../schemas/json-codes.ts";
import { isJson, tokenize } from "../../schemas/json-text.ts";
import { type KeyFormat, keyBytes } from "./number-keys.ts";

export interface LineFormat {
  /** Key for records that do not specify one. */
  readonly key: Uint8Array | null;
  readonly keySeparator: Uint8Array | null;
  readonly keyFormat: KeyFormat;
  /** Whether the keys are JSON for a schema. */
  readonly hasJsonKeys?: boolean;
  readonly headers: NonNullable<RecordInput["headers"]>;
}

/** Converts a line of text to a record. Throws a `Failure` if the key separator is missing. */
export function parseLineRecord(line: Uint8Array, format: LineFormat): RecordInput {
  const { key, keySeparator, keyFormat, hasJsonKeys, headers } = format;
  if (keySeparator === null) return { key, value: line, headers };
  const bytes = Buffer.from(line.buffer, line.byteOffset, line.length);
  const mayBeJson = line[0] === OBJECT || (hasJsonKeys && (line[0] === QUOTE || line[0] === ARRAY));
  const keyEnd = mayBeJson ? endOfJson(bytes.toString("latin1")) : 0;
  const at = bytes.indexOf(keySeparator, keyEnd);
  if (at < 0) {
    const name = JSON.stringify(new TextDecoder().decode(keySeparator));
    throw new Failure(`the key separator ${name} is missing${keyEnd > 0 ? " after the JSON key" : ""}.`);
  }
  return { key: keyBytes(line.subarray(0, at), keyFormat), value: line.subarray(at + keySeparator.length), headers };
}

/** Returns the position after the JSON value with which `text` begins; 0 if there is none. */
function endOfJson(text: string): number {
  let [depth, end] = [0, 0];
  for (const token of tokenize(text)) {
    end = text.indexOf(token, end) + token.length;
    if (token === "{" || token === "[") depth++;
    else if (token === "}" || token === "]") depth--;
    if (depth === 0) return isJson(text.slice(0, end)) ? end : 0;
  }
  return 0;
}
