import type { FormatCodec } from "../codec.ts";
import { JsonInput } from "../json-input.ts";
import { quoteLongNumbers } from "../json-text.ts";
import { DecodingError, type ShownValue, toShownText } from "../shown-value.ts";
import type { Reference } from "../typed-value.ts";
import { parseNodes, type Subschema } from "./json-nodes.ts";
import { jsonOutline } from "./json-outline.ts";
import { JsonValidator } from "./json-validator.ts";

export function jsonCodec(text: string, references: readonly Reference[]): FormatCodec {
  const validator = new JsonValidator();
  let root: Subschema | undefined;
  // Decoding does not need the schema, so it is parsed on first use.
  const schema = (): Subschema => {
    root ??= parseNodes(text, references).root;
    return root;
  };
  const check = (input: JsonInput): void => {
    const value = input.plain();
    validator.check(schema(), value, input.text.length);
  };
  return {
    decode(bytes) {
      const json = toShownText(bytes).replace(/^\uFEFF/, "");
      try {
        JSON.parse(json);
      } catch (error) {
        throw new DecodingError((error as Error).message);
      }
      return { name: "", value: JSON.parse(quoteLongNumbers(json)) as ShownValue };
    },
    write(input, out) {
      check(input);
      // The text is sent unchanged, because parsing would round large numbers.
      out.text(input.text);
    },
    validate: (bytes) => check(new JsonInput(toShownText(bytes))),
    outline: () => jsonOutline(schema(), validator),
  };
}
