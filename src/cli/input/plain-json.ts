import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { compactJson, isJson } from "../../schemas/json-text.ts";
import { parseJsonTree } from "../../schemas/json-tree.ts";
import type { Outline } from "../../schemas/outline.ts";
import { type JsonValue, jsonValuesOf } from "./json-values.ts";

const ARRAY = 91;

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
      if (isArray && hasLineBreak(value.bytes)) {
        for await (const items of jsonValuesOf([value.bytes], maxBytes))
          for (const { bytes, line } of items) values.push({ bytes, line: value.line + line - 1 });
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

/** Returns a JSON value on one line. Throws a `Failure` with the position if it is invalid. */
export function onOneLine({ bytes, line }: JsonValue): Uint8Array {
  const text = Buffer.from(bytes).toString();
  if (isJson(text)) return hasLineBreak(bytes) ? Buffer.from(compactJson(text)) : bytes;
  let problem = "";
  try {
    // The parser counts lines from the beginning of its text.
    parseJsonTree("\n".repeat(line - 1) + text.replace(/\r\n?/g, "\n"));
  } catch (error) {
    problem = `: ${messageOf(error)}`;
  }
  const advice = line === 1 && !/^[[{]/.test(text) ? "For a table, use --input csv." : "";
  throw new Failure(`invalid JSON${problem}.`, advice, ExitCode.usage);
}

function hasLineBreak(bytes: Uint8Array): boolean {
  return bytes.includes(10) || bytes.includes(13);
}
