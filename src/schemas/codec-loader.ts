import { ByteWriter } from "./byte-writer.ts";
import type { Codec, FormatCodec } from "./codec.ts";
import { JsonInput } from "./json-input.ts";
import { SchemaError } from "./limits.ts";
import type { Reference } from "./typed-value.ts";

type Format = (text: string, references: readonly Reference[]) => FormatCodec;

const LOADERS = new Map<string, () => Promise<Format>>([
  ["AVRO", async () => (await import("./avro/avro-codec.ts")).avroCodec],
  ["PROTOBUF", async () => (await import("./protobuf/proto-codec.ts")).protobufCodec],
  ["JSON", async () => (await import("./json/json-codec.ts")).jsonCodec],
]);

/** Like `createCodec`, but loads the code of only one format, which shortens a command's start. */
export async function loadCodec(type: string, text: string, references: readonly Reference[]): Promise<Codec> {
  return codecIn(await LOADERS.get(type)?.(), type, text, references);
}

/** Returns the codec of a schema. `format` is undefined if `type` is unknown. */
export function codecIn(
  format: Format | undefined,
  type: string,
  text: string,
  references: readonly Reference[],
): Codec {
  if (format === undefined) throw new SchemaError(`the type ${type} is not supported`);
  const codec = format(text, references);
  return {
    ...codec,
    encode(json, message = null) {
      const out = new ByteWriter();
      codec.write(new JsonInput(json), out, message);
      return out.take();
    },
  };
}
