import { type Json, JsonNumber } from "../json-tree.ts";
import type { Outline, ValueForm, ValueKind } from "../outline.ts";
import { withTimeLimit } from "../time-limit.ts";
import { applying, type SchemaNode, type Subschema } from "./json-nodes.ts";
import { patternTest } from "./json-texts.ts";
import type { JsonValidator } from "./json-validator.ts";

/** Kinds by the value of `type` or `format`. */
const KINDS = new Map<Json | undefined, ValueKind>([
  ...(["null", "boolean", "integer", "number", "object", "date"] as const).map((kind) => [kind, kind] as const),
  ["array", "list"],
  ["date-time", "instant"],
]);

/** Returns the outline of a schema. It has the properties of all schemas that may apply to the outermost value. */
export function jsonOutline(root: Subschema, validator: JsonValidator): Outline {
  const [certain, possible] = [applying([root], false), applying([root], true)];
  const declared = new Map(possible.map((node) => [node, new Map(node.namedSchemas("properties"))]));
  const names = new Set([...declared.values()].flatMap((each) => [...each.keys()]));
  const required = certain.flatMap((node) => node.list("required"));

  function namedSchemasOf(node: SchemaNode, name: string): Subschema[] {
    const own = declared.get(node)?.get(name);
    const matching = node.namedSchemas("patternProperties").filter(([pattern]) => matches(pattern, name));
    return [...(own === undefined ? [] : [own]), ...matching.map(([, each]) => each)];
  }

  function formOf(name: string): ValueForm | undefined {
    const isNamed = possible.some((node) => namedSchemasOf(node, name).length > 0);
    const schemasOf = (node: SchemaNode): Subschema[] =>
      isNamed
        ? namedSchemasOf(node, name)
        : [node.schema(node.has("additionalProperties") ? "additionalProperties" : "unevaluatedProperties")];
    const all = certain.flatMap(schemasOf);
    if (all.includes(false)) return undefined;
    const alternatives = possible.filter((node) => !certain.includes(node)).flatMap(schemasOf);
    const takes = (value: unknown): boolean =>
      all.every((each) => validator.accepts(each, value)) &&
      (alternatives.length === 0 || alternatives.some((each) => validator.accepts(each, value)));
    const nodes = applying([...all, ...alternatives], true);
    const kinds = kindsOf(nodes);
    if (kinds.has("null") && !takes(null)) kinds.delete("null");
    return { kinds, symbols: nodes.flatMap(constantsOf).filter((each) => typeof each === "string"), takesText: takes };
  }

  const isList = kindsOf(possible).has("list") || possible.some((node) => node.has("items") || node.has("prefixItems"));
  return {
    fields: [...names].flatMap((name) => {
      const form = formOf(name);
      return form === undefined ? [] : { ...form, name, aliases: [], isOptional: !required.includes(name) };
    }),
    otherField: formOf,
    takesLists: isList ? "yes" : kindsOf(possible).has("object") ? "no" : names.size > 0 ? "incidentally" : "yes",
    takesQuotedNumbers: false,
  };
}

function matches(pattern: string, name: string): boolean {
  const { test } = patternTest(pattern);
  // If the pattern is too slow for this name, the validator reports that for the first value.
  return withTimeLimit(
    name.length,
    () => test(name),
    () => true,
  );
}

function kindsOf(nodes: readonly SchemaNode[]): Set<ValueKind> {
  const typeOf = (value: Json): Json =>
    value instanceof JsonNumber ? "number" : value === null ? "null" : typeof value;
  const names = nodes.flatMap((node) => [
    ...[node.keywords.get("type"), node.keywords.get("format")].flat(),
    ...constantsOf(node).map(typeOf),
  ]);
  return new Set(names.flatMap((name) => KINDS.get(name) ?? []));
}

function constantsOf(node: SchemaNode): Json[] {
  return node.has("const") ? [node.keywords.get("const") as Json] : node.list("enum");
}
