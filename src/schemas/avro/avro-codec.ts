import type { FormatCodec } from "../codec.ts";
import type { Reference } from "../typed-value.ts";
import { decodeAvro, validateAvro } from "./avro-decoder.ts";
import { encodeAvro } from "./avro-encoder.ts";
import { layoutOf } from "./avro-layout.ts";
import { logicalValues } from "./avro-logical-values.ts";
import { avroOutline } from "./avro-outline.ts";
import { parseAvro } from "./avro-parser.ts";

/** Size up to which a value with few elements is checked within tens of ms. */
const QUICK_BYTES = 64 * 1024;

export function avroCodec(text: string, references: readonly Reference[]): FormatCodec {
  // Some registries store the name of a type without quotes.
  const root = layoutOf(parseAvro(text.trim().replace(/^[\w.]+$/, '"$&"'), references).root);
  const hasLogicalTypes = [{ text }, ...references].some((each) => each.text.includes("logicalType"));
  return {
    decode: (bytes) => ({ name: root.name, value: decodeAvro(root, bytes) }),
    write: (input, out) => encodeAvro(root, input.index(), out),
    validate: (bytes) => validateAvro(root, bytes),
    isQuick: (size) => size <= QUICK_BYTES,
    logicalValues: hasLogicalTypes ? (bytes) => logicalValues(root, decodeAvro(root, bytes)) : undefined,
    outline: () => avroOutline(root.type),
  };
}
