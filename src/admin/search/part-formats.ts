// Formats that a user chooses for keys and values, because their bytes do not reveal them.

import type { SchemaPart } from "../../schemas/schema-id.ts";

export const NUMBER_FORMATS = ["short", "int", "long", "float", "double"] as const;
export type NumberFormat = (typeof NUMBER_FORMATS)[number];

export interface SchemaFormat {
  /** An .avsc or .proto file, and then the files that it imports. */
  readonly files: readonly { readonly name: string; readonly text: string }[];
  /** Name of a Protobuf message. Default: the file's first. */
  readonly message?: string | undefined;
}

export type PartFormat = NumberFormat | SchemaFormat;
export type PartFormats = { readonly [part in SchemaPart]?: PartFormat | undefined };

export function isNumberFormat(format: unknown): format is NumberFormat {
  return NUMBER_FORMATS.includes(format as NumberFormat);
}

/** Returns the paths that a .proto file imports. */
export function importsOf(text: string): string[] {
  return Array.from(text.matchAll(/\bimport\s+(?:(?:public|weak)\s+)?["']([^"'\n]+)["']/g), ([, path]) => path);
}
