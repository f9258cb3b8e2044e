import type { Json } from "../json-tree.ts";
import { NameTable } from "../name-table.ts";
import { interned, MAX_SCALE } from "../shown-value.ts";
import { parseScaled } from "../typed-value.ts";
import { type LogicalType, logicalTypeOf } from "./avro-logical-types.ts";
import { type AvroType, typeName } from "./avro-types.ts";

export interface FieldLayout {
  readonly name: string;
  readonly layout: AvroLayout;
  readonly default: Json | undefined;
}

interface DecimalDigits {
  readonly precision: number;
  readonly scale: number;
}

const LAYOUTS = new WeakMap<AvroType, AvroLayout>();

export function layoutOf(type: AvroType): AvroLayout {
  return LAYOUTS.getOrInsertComputed(type, () => new AvroLayout(type));
}

/**
 * The facts about a type that each of its values needs, computed once. Inner layouts are created on
 * first use, because types may contain themselves.
 */
export class AvroLayout {
  readonly type: AvroType;
  readonly kind: AvroType["kind"];
  /** Name that identifies the type within a union. */
  readonly name: string;
  readonly logical: LogicalType | undefined;
  readonly decimal: DecimalDigits | null;
  /** Number of bytes of a `fixed`; null for other types. */
  readonly size: number | null;
  readonly symbols: readonly string[];
  readonly symbolIndexes: ReadonlyMap<unknown, number> | null;
  readonly isNullable: boolean;
  readonly isNumeric: boolean;
  /** Whether the type takes all strings that UTF-8 can represent, and nothing else. */
  readonly isText: boolean;
  private knownInner: readonly AvroLayout[] | null = null;
  private knownFields: readonly FieldLayout[] | null = null;
  private knownNames: NameTable | null = null;

  constructor(type: AvroType) {
    this.type = type;
    this.kind = interned(type.kind) as AvroType["kind"];
    this.name = interned(typeName(type));
    this.logical = logicalTypeOf(type);
    this.decimal = decimalOf(type);
    this.size = type.kind === "fixed" ? type.size : null;
    this.symbols = type.kind === "enum" ? type.symbols : [];
    this.symbolIndexes = type.kind === "enum" ? new Map(type.symbols.map((each, at) => [each, at])) : null;
    this.isNullable = (type.kind === "union" ? type.branches : [type]).some(({ kind }) => kind === "null");
    this.isNumeric = ["int", "long", "float", "double"].includes(type.kind);
    this.isText = type.kind === "string" && this.logical === undefined;
  }

  /** Layout of the items of an array, or of the values of a map. */
  get element(): AvroLayout {
    return this.branches[0];
  }

  get branches(): readonly AvroLayout[] {
    const { type } = this;
    this.knownInner ??= (type.kind === "union" ? type.branches : "element" in type ? [type.element] : []).map(layoutOf);
    return this.knownInner;
  }

  get fields(): readonly FieldLayout[] {
    const { type } = this;
    this.knownFields ??= Array.from(type.kind === "record" ? type.fields.values() : [], (field) => ({
      name: interned(field.name),
      layout: layoutOf(field.type),
      default: field.default,
    }));
    return this.knownFields;
  }

  get fieldNames(): NameTable {
    this.knownNames ??= new NameTable(this.fields.map(({ name }) => name));
    return this.knownNames;
  }
}

/** Returns the digits of the logical type `decimal`, or null for any other type. */
export function decimalOf(type: AvroType): DecimalDigits | null {
  if ((type.kind !== "bytes" && type.kind !== "fixed") || type.properties.get("logicalType") !== "decimal") return null;
  const [precision, scale] = ["precision", "scale"].map((name) =>
    Number(parseScaled(type.properties.get(name), 0) ?? 0),
  );
  return scale >= 0 && scale <= MAX_SCALE ? { precision, scale } : null;
}
