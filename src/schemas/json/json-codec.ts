import { ByteSource } from "../byte-source.ts";
import type { FormatCodec } from "../codec.ts";
import { withoutByteOrderMark } from "../json-bytes.ts";
import { indexOfText } from "../json-index.ts";
import { JsonInput } from "../json-input.ts";
import { compactJson, quoteLongNumbers } from "../json-text.ts";
import { SchemaError } from "../limits.ts";
import { type DecodedValue, DecodingError, type ShownValue, toShownText } from "../shown-value.ts";
import { requireTimeLimit } from "../time-limit.ts";
import type { Reference } from "../typed-value.ts";
import { parseNodes, type Subschema } from "./json-nodes.ts";
import { jsonOutline } from "./json-outline.ts";
import { JsonValidator } from "./json-validator.ts";

/** Size up to which parsing is quick. The validator counts its own steps. */
const QUICK_BYTES = 64 * 1024;

/** Valid JSON. The value is built on demand, because a caller that prints the text does not need it. */
class DecodedJson implements DecodedValue {
  readonly name = "";
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  get value(): ShownValue {
    return JSON.parse(quoteLongNumbers(this.text)) as ShownValue;
  }
}

export function jsonCodec(text: string, references: readonly Reference[]): FormatCodec {
  const validator = new JsonValidator();
  let root: Subschema | undefined;
  // Decoding does not need the schema, so it is parsed on first use.
  const schema = (): Subschema => {
    if (root === undefined) requireTimeLimit();
    root ??= parseNodes(text, references).root;
    return root;
  };
  return {
    decode(bytes) {
      const body = withoutByteOrderMark(bytes);
      const json = toShownText(body);
      return new DecodedJson(mayHaveSpaces(body, json) ? compactJson(json) : json);
    },
    write(input, out) {
      validator.check(schema(), input);
      // The text is sent unchanged, because parsing would round large numbers.
      out.bytes(input.bytes);
    },
    validate(bytes) {
      const parsed = schema();
      new ByteSource(bytes).skipText(bytes.length);
      validator.check(parsed, new JsonInput(bytes));
    },
    isQuick: (size) => size <= QUICK_BYTES,
    outline: () => jsonOutline(schema(), validator),
  };
}

/** Takes the same JSON as bytes and as text. Throws a `DecodingError` if it is invalid. */
function mayHaveSpaces(bytes: Uint8Array, text: string): boolean {
  try {
    return indexOfText(bytes).hasSpaces;
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
  }
  try {
    // JSON that exceeds the limits of validation is still shown.
    JSON.parse(text);
    return true;
  } catch (error) {
    throw new DecodingError((error as Error).message);
  }
}
