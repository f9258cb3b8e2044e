import type { FormatCodec } from "../codec.ts";
import type { Reference } from "../typed-value.ts";
import { ProtoDecoder } from "./proto-decoder.ts";
import { ProtoEncoder } from "./proto-encoder.ts";
import { ProtoLayouts } from "./proto-layouts.ts";
import { protoOutline } from "./proto-outline.ts";
import { ProtoSchema } from "./proto-schema.ts";

/** Each level of nesting may pass over the bytes of a group or a merged message once more. */
const QUICK_BYTES = 32 * 1024;

export function protobufCodec(text: string, references: readonly Reference[]): FormatCodec {
  const layouts = new ProtoLayouts(new ProtoSchema(text, references));
  const [decoder, encoder] = [new ProtoDecoder(layouts), new ProtoEncoder(layouts)];
  return {
    decode: (bytes) => decoder.decode(bytes),
    write: (input, out, message) => encoder.write(out, message, input.index()),
    validate: (bytes) => decoder.validate(bytes),
    isQuick: (size) => size <= QUICK_BYTES,
    outline: (message = null) => protoOutline(layouts, message),
  };
}
