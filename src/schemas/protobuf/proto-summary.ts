import { fromBinary, toJsonString } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { SchemaError } from "../limits.ts";
import { isDescriptor } from "./descriptor-reader.ts";
import { ProtoLayouts } from "./proto-layouts.ts";
import { ProtoSchema } from "./proto-schema.ts";

/**
 * Returns the names of a schema's messages, of which an invalid schema has none. If the schema is a
 * descriptor, also returns its content as JSON.
 */
export function summarizeProto(text: string): { readonly messages: string[]; readonly descriptor?: string } {
  try {
    const messages = [...new ProtoLayouts(new ProtoSchema(text, [])).indexesByName().keys()];
    if (messages.length === 0 || !isDescriptor(text)) return { messages };
    const file = fromBinary(FileDescriptorProtoSchema, Buffer.from(text, "base64"));
    return {
      messages,
      descriptor: toJsonString(FileDescriptorProtoSchema, file, { useProtoFieldName: true, prettySpaces: 2 }),
    };
  } catch (error) {
    if (error instanceof SchemaError) return { messages: [] };
    throw error;
  }
}
