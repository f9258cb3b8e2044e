// The values of a compose file, which are not validated.
import { readFileSync } from "node:fs";
import { decodeTextFile } from "../../core/config/file-text.ts";
import { Failure, messageOf } from "../../runtime/failure.ts";
import { isPlainObject } from "../options.ts";

export type Fields = Record<string, unknown>;

export function fieldsOf(value: unknown): Fields {
  return isPlainObject(value) ? value : {};
}

export function listOf(value: unknown): unknown[] {
  return [value ?? []].flat();
}

/** Returns a mapping, or a list of NAME=VALUE, as a mapping. A name without a value has null. */
export function mappingOf(value: unknown): Fields {
  if (!Array.isArray(value)) return fieldsOf(value);
  const pairs = value.map((line) => String(line).split(/=(.*)/s, 2));
  return Object.fromEntries(pairs.map(([name, text]) => [name, text ?? null]));
}

export function readText(path: string): string {
  try {
    return decodeTextFile(readFileSync(path)).replaceAll("\r\n", "\n");
  } catch (error) {
    throw new Failure(`${path} cannot be read: ${messageOf(error)}.`);
  }
}
