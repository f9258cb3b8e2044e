import { ANY_TEXT, eitherForm, type FieldOutline, formOfKinds, type Outline, type ValueForm } from "../outline.ts";
import { layoutOf } from "./avro-layout.ts";
import type { AvroType } from "./avro-types.ts";
import { simpleValue } from "./avro-values.ts";

const KINDS = {
  null: "null",
  boolean: "boolean",
  int: "integer",
  long: "integer",
  float: "number",
  double: "number",
  array: "list",
  map: "object",
  record: "object",
} as const;

/** Returns the outline of a type. A union has the fields of all its records. */
export function avroOutline(root: AvroType): Outline {
  const branches = root.kind === "union" ? root.branches : [root];
  const fields = new Map<string, FieldOutline>();
  for (const record of branches.filter((each) => each.kind === "record"))
    for (const { name, aliases, type, default: fallback } of record.fields.values()) {
      const earlier = fields.get(name);
      const form = earlier === undefined ? formOf(type) : eitherForm([earlier, formOf(type)]);
      const isOptional = fallback !== undefined || layoutOf(type).isNullable || branches.length > 1;
      fields.set(name, { ...form, name, aliases, isOptional });
    }
  const map = branches.find((each) => each.kind === "map");
  // A value may name its branch of a union.
  const other = map ? formOf(map.element) : branches.length > 1 ? ANY_TEXT : undefined;
  return {
    fields: [...fields.values()],
    otherField: () => other,
    takesLists: branches.some(({ kind }) => kind === "array") ? "yes" : "no",
    takesQuotedNumbers: true,
  };
}

function formOf(type: AvroType): ValueForm {
  if (type.kind === "union") return eitherForm(type.branches.map(formOf));
  const layout = layoutOf(type);
  const logical = layout.decimal === null ? layout.logical?.kind : "number";
  if (logical !== undefined && logical !== "other") return formOfKinds(logical);
  if (type.kind in KINDS) return formOfKinds(KINDS[type.kind as keyof typeof KINDS]);
  return {
    kinds: new Set(),
    symbols: type.kind === "enum" ? type.symbols : [],
    takesText: (text) => simpleValue(layout, text, true) !== undefined,
  };
}
