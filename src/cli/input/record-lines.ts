import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { type KeyFormat, keyBytes } from "./number-keys.ts";

export interface LineFormat {
  /** Key for records that do not specify one. */
  readonly key: Uint8Array | null;
  readonly keySeparator: Uint8Array | null;
  readonly keyFormat: KeyFormat;
  readonly headers: NonNullable<RecordInput["headers"]>;
}

/** Converts a line of text to a record. Throws a `Failure` if the key separator is missing. */
export function parseLineRecord(line: Uint8Array, { key, keySeparator, keyFormat, headers }: LineFormat): RecordInput {
  if (keySeparator === null) return { key, value: line, headers };
  const at = Buffer.from(line.buffer, line.byteOffset, line.length).indexOf(keySeparator);
  if (at < 0)
    throw new Failure(`the key separator ${JSON.stringify(new TextDecoder().decode(keySeparator))} is missing.`);
  return { key: keyBytes(line.subarray(0, at), keyFormat), value: line.subarray(at + keySeparator.length), headers };
}
