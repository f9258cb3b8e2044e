import type { FormatCodec } from "../codec.ts";
import type { Reference } from "../typed-value.ts";
import { decodeProtobuf } from "./proto-decoder.ts";
import { encodeProtobuf } from "./proto-encoder.ts";
import { ProtoLayouts } from "./proto-layouts.ts";
import { protoOutline } from "./proto-outline.ts";
import { ProtoSchema } from "./proto-schema.ts";

export function protobufCodec(text: string, references: readonly Reference[]): FormatCodec {
  const layouts = new ProtoLayouts(new ProtoSchema(text, references));
  return {
    decode: (bytes) => decodeProtobuf(layouts, bytes),
    write: (input, out, message) => out.bytes(encodeProtobuf(layouts, message, input.tree())),
    validate: (bytes) => void decodeProtobuf(layouts, bytes, true),
    outline: (message = null) => protoOutline(layouts, message),
  };
}
