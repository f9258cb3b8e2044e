import type { FormatCodec } from "../codec.ts";
import type { Reference } from "../typed-value.ts";
import { decodeAvro } from "./avro-decoder.ts";
import { encodeAvro } from "./avro-encoder.ts";
import { logicalValues } from "./avro-logical-values.ts";
import { avroOutline } from "./avro-outline.ts";
import { parseAvro } from "./avro-parser.ts";
import { typeName } from "./avro-types.ts";

export function avroCodec(text: string, references: readonly Reference[]): FormatCodec {
  // Some registries store the name of a type without quotes.
  const { root } = parseAvro(text.trim().replace(/^[\w.]+$/, '"$&"'), references);
  const hasLogicalTypes = [{ text }, ...references].some((each) => each.text.includes("logicalType"));
  return {
    decode: (bytes) => ({ name: typeName(root), value: decodeAvro(root, bytes) }),
    write: (input, out) => out.bytes(encodeAvro(root, input.tree())),
    validate: (bytes) => void decodeAvro(root, bytes, true),
    logicalValues: hasLogicalTypes ? (bytes) => logicalValues(root, decodeAvro(root, bytes)) : undefined,
    outline: () => avroOutline(root),
  };
}
