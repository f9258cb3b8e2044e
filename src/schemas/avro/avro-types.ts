import type { Json, JsonObject } from "../json-tree.ts";

export const PRIMITIVES = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"] as const;
export type Primitive = (typeof PRIMITIVES)[number];

interface Annotated {
  /** Attributes that do not define the type, such as `logicalType`. */
  readonly properties: JsonObject;
}

interface Named extends Annotated {
  /** Name of a field, or full name of a type. */
  readonly name: string;
  readonly aliases: readonly string[];
  readonly doc: string | undefined;
}

export interface AvroField extends Named {
  readonly type: AvroType;
  readonly default: Json | undefined;
  readonly order: string;
}

export interface AvroRecord extends Named {
  readonly kind: "record";
  readonly isError: boolean;
  readonly fields: Map<string, AvroField>;
}

export interface AvroEnum extends Named {
  readonly kind: "enum";
  readonly symbols: readonly string[];
  readonly default: string | undefined;
}

export interface AvroUnion {
  readonly kind: "union";
  readonly branches: readonly AvroType[];
}

export type NamedType = AvroRecord | AvroEnum | (Named & { readonly kind: "fixed"; readonly size: number });

export type AvroType =
  | NamedType
  | AvroUnion
  | (Annotated & { readonly kind: Primitive })
  | (Annotated & { readonly kind: "array"; readonly element: AvroType })
  | (Annotated & { readonly kind: "map"; readonly element: AvroType });

/** Returns the name that identifies a type within a union. */
export function typeName(type: AvroType): string {
  return "name" in type ? type.name : type.kind;
}

export function shortName(name: string): string {
  return name.slice(name.lastIndexOf(".") + 1);
}
