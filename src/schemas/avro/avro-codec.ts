import type { FormatCodec } from "../codec.ts";
import type { Reference } from "../typed-value.ts";
import { decodeAvro, validateAvro } from "./avro-decoder.ts";
import { encodeAvro } from "./avro-encoder.ts";
import { layoutOf } from "./avro-layout.ts";
import { logicalValues } from "./avro-logical-values.ts";
import { avroOutline } from "./avro-outline.ts";
import { parseAvro } from "./avro-parser.ts";

/** Size up to which a value is checked within tens of ms, even if it has the most elements allowed. */
const QUICK_BYTES = 64 * 1024;

export function avroCodec(text: string, references: readonly Reference[]): FormatCodec {
  // Some registries store the name of a type without quotes.
  const root = layoutOf(parseAvro(text.trim().replace(/^[\w.]+$/, '"$&"'), references).root);
  const mentions = (word: RegExp): boolean => [{ text }, ...references].some((each) => word.test(each.text));
  // A decimal is costly and may take no bytes at all. An escape may hide its name.
  const mayHaveDecimals = mentions(/decimal|\\u00[67]/);
  return {
    decode: (bytes) => ({ name: root.name, value: decodeAvro(root, bytes) }),
    write: (input, out) => encodeAvro(root, input.tree(), out),
    validate: (bytes) => validateAvro(root, bytes),
    isQuick: (size) => size <= QUICK_BYTES && !mayHaveDecimals,
    logicalValues: mentions(/logicalType/) ? (bytes) => logicalValues(root, decodeAvro(root, bytes)) : undefined,
    outline: () => avroOutline(root.type),
  };
}
