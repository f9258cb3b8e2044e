import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { ARRAY } from "../../schemas/json-codes.ts";
import { parseJsonTree } from "../../schemas/json-index.ts";
import { compactJson, isJson } from "../../schemas/json-text.ts";
import type { Outline } from "../../schemas/outline.ts";
import { type JsonValue, jsonValuesOf } from "./json-values.ts";

const BYTE_ORDER_MARK_START = 0xef;
const UTF8 = new TextDecoder("utf-8", { ignoreBOM: true });

/** Yields the JSON values of an input. An array stands for its items, unless the schema takes lists. */
export async function* plainValuesOf(
  input: AsyncIterable<Uint8Array>,
  maxBytes: number,
  takesLists: Outline["takesLists"],
  onNote: (text: string) => void,
): AsyncGenerator<JsonValue[]> {
  const batches = jsonValuesOf(input, maxBytes, takesLists === "no");
  if (takesLists !== "incidentally") return yield* batches;
  let isNoted = false;
  for await (const batch of batches) {
    const values: JsonValue[] = [];
    for (const value of batch) {
      const isArray = value.bytes[0] === ARRAY;
      if (isArray && value.hasLineBreak) {
        for await (const items of jsonValuesOf([value.bytes], maxBytes))
          for (const item of items) values.push({ ...item, line: value.line + item.line - 1 });
        continue;
      }
      values.push(value);
      if (!isArray || isNoted) continue;
      isNoted = true;
      onNote(
        `The array in line ${value.line} is one record, because the schema allows that. To send its items, use --input json-values.`,
      );
    }
    yield values;
  }
}

/**
 * Returns a JSON value on one line. Throws the result of `invalidJson`, but may leave the check to the
 * schema if `hasSchema`.
 */
export function onOneLine(value: JsonValue, hasSchema: boolean): Uint8Array {
  const { bytes, hasLineBreak } = value;
  // The schema's encoder would skip a byte order mark.
  const problem = hasSchema && !hasLineBreak && bytes[0] !== BYTE_ORDER_MARK_START ? null : invalidJson(value);
  if (problem !== null) throw problem;
  return hasLineBreak ? Buffer.from(compactJson(UTF8.decode(bytes))) : bytes;
}

/** Returns an error with the position if a value is not JSON, and null otherwise. */
export function invalidJson({ bytes, line }: JsonValue): Failure | null {
  const text = UTF8.decode(bytes);
  if (isJson(text)) return null;
  let problem = "";
  try {
    // The parser counts lines from the beginning of its text.
    parseJsonTree("\n".repeat(line - 1) + text.replace(/\r\n?/g, "\n"));
  } catch (error) {
    problem = `: ${messageOf(error)}`;
  }
  const advice = line === 1 && !/^[[{]/.test(text) ? "For a table, use --input csv." : "";
  return new Failure(`invalid JSON${problem}.`, advice, ExitCode.usage);
}
