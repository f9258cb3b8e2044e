import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { concatBytes } from "../../core/base/bytes.js";
import { ExitCode, Failure } from "../../runtime/failure.js";
import { createCodec } from "../../schemas/codec.js";
import { SchemaError } from "../../schemas/limits.js";
import { decodeProtobuf } from "../../schemas/protobuf/proto-decoder.js";
import { ProtoLayouts } from "../../schemas/protobuf/proto-layouts.js";
import { ProtoSchema } from "../../schemas/protobuf/proto-schema.js";
import { DecodingError } from "../../schemas/shown-value.js";
import { importsOf, type SchemaFormat } from "./part-formats.js";
import type { PartContent, PartReader } from "./part-readers.js";

/** Length of the zero byte and schema id that a registry's serializers put first. */
const FRAME_BYTES = 5;

/** Returns a reader for data of a schema file, with or without a schema id. Throws a `Failure` if the file is invalid. */
export function schemaReader(format: SchemaFormat): PartReader {
  const [{ name, text }] = format.files;
  try {
    if (/\.proto$/i.test(name)) return protobufReader(format);
    if (!/\.avsc$/i.test(name)) throw new SchemaError("its name must end in .avsc or .proto");
    if (format.message !== undefined) throw new SchemaError("only a .proto file has messages to choose from");
    return avroReader(name, text);
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    throw new Failure(`The schema file ${name} cannot be used: ${error.message}.`, "", ExitCode.usage);
  }
}

function avroReader(name: string, text: string): PartReader {
  const codec = createCodec("AVRO", text);
  const decode = (bytes: Uint8Array): PartContent =>
    orProblem(name, () => ({
      json: JSON.stringify(codec.decode(bytes).value),
      logicalValues: () => codec.logicalValues?.(bytes),
    }));
  return {
    name,
    read(bytes) {
      const plain = decode(bytes);
      return plain.problem !== undefined && mayBeFramed(bytes) ? decode(bytes.subarray(FRAME_BYTES)) : plain;
    },
  };
}

function protobufReader({ files, message }: SchemaFormat): PartReader {
  const references = [...new Set(files.flatMap(({ text }) => importsOf(text)))].flatMap((path) => {
    // A browser knows its files only by their names.
    const file =
      files.find(({ name }) => name === path) ?? files.slice(1).find(({ name }) => path.endsWith(`/${name}`));
    return file === undefined ? [] : { name: path, text: file.text };
  });
  const layouts = new ProtoLayouts(new ProtoSchema(files[0].text, references.reverse()));
  const messages = [...layouts.indexesByName().keys()];
  const name =
    messages.find((each) => each === (message ?? each)) ?? messages.find((each) => each.endsWith(`.${message}`));
  if (name === undefined)
    throw new SchemaError(
      messages.length === 0 ? "it has no message" : `it has no message ${message}, only ${messages.join(", ")}`,
    );
  const indexes = layouts.indexesByName().get(name) ?? [];
  const prefix = [indexes.length, ...indexes]
    .reduce((writer, each) => writer.sint32(each), new BinaryWriter())
    .finish();
  return {
    name,
    messages,
    read(bytes) {
      // No field has the number 0, so a message never begins with a zero byte.
      const indexed = mayBeFramed(bytes) ? bytes.subarray(FRAME_BYTES) : concatBytes([prefix, bytes]);
      return orProblem(name, () => ({ json: JSON.stringify(decodeProtobuf(layouts, indexed).value) }));
    },
  };
}

function mayBeFramed(bytes: Uint8Array): boolean {
  return bytes[0] === 0 && bytes.length > FRAME_BYTES;
}

function orProblem(name: string, decode: () => PartContent): PartContent {
  try {
    return decode();
  } catch (error) {
    if (!(error instanceof DecodingError)) throw error;
    return { problem: `It does not match ${name}: ${error.message}.` };
  }
}
