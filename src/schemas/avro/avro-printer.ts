import { javaDouble } from "../../core/base/java-double.ts";
import { type Json, JsonNumber, type JsonObject, printJson, withSortedKeys } from "../json-tree.ts";
import { Budget, scopeOf } from "../limits.ts";
import { normalizedDefault } from "./avro-defaults.ts";
import type { AvroFile } from "./avro-parser.ts";
import { type AvroField, type AvroType, type NamedType, PRIMITIVES, shortName } from "./avro-types.ts";

type Member = readonly [name: string, value: Json | undefined];

/**
 * Prints a schema as Avro's Java library does. The form `normalized` sorts properties and rewrites
 * defaults, and `resolved` includes the definitions of referenced types.
 */
export function printAvro({ root, defined }: AvroFile, form: "plain" | "normalized" | "resolved"): string {
  const isNormalized = form === "normalized";
  const budget = new Budget();
  const printed = new Set<string>();
  const ordered = (properties: JsonObject): JsonObject => (isNormalized ? withSortedKeys(properties) : properties);

  function aliasesMember(aliases: readonly string[], namespace: string): Member {
    const names = (isNormalized ? aliases.toSorted() : aliases).map((each) => relativeName(each, namespace));
    return ["aliases", names.length === 0 ? undefined : names];
  }

  function typeJson(type: AvroType, namespace: string): Json {
    return budget.descend(() => {
      if (type.kind === "union") return type.branches.map((each) => typeJson(each, namespace));
      if ("name" in type) return namedJson(type, namespace);
      const members: Member[] = [...ordered(type.properties)];
      if ("element" in type)
        members.unshift([type.kind === "map" ? "values" : "items", typeJson(type.element, namespace)]);
      return members.length === 0 ? type.kind : object([["type", type.kind], ...members]);
    });
  }

  function namedJson(type: NamedType, outer: string): Json {
    if (printed.has(type.name) || (form !== "resolved" && !defined.has(type))) return relativeName(type.name, outer);
    printed.add(type.name);
    const namespace = scopeOf(type.name);
    return object([
      ["type", type.kind === "record" && type.isError ? "error" : type.kind],
      ["name", shortName(type.name)],
      ["namespace", namespace === outer ? undefined : namespace],
      ["doc", type.doc],
      ...definition(type, namespace),
      ...ordered(type.properties),
      aliasesMember(type.aliases, namespace),
    ]);
  }

  function definition(type: NamedType, namespace: string): Member[] {
    if (type.kind === "fixed") return [["size", new JsonNumber(String(type.size))]];
    if (type.kind === "enum") return Object.entries({ symbols: [...type.symbols], default: type.default });
    return [["fields", Array.from(type.fields.values(), (each) => fieldJson(each, namespace))]];
  }

  function fieldJson(field: AvroField, namespace: string): Json {
    const { type, default: value } = field;
    const isQuotedNumber = typeof value === "string" && (type.kind === "float" || type.kind === "double");
    return object([
      ["name", field.name],
      ["type", typeJson(type, namespace)],
      ["doc", field.doc],
      ["default", isNormalized || isQuotedNumber ? normalizedDefault(type, value, budget) : value],
      ["order", field.order === "ascending" ? undefined : field.order],
      aliasesMember(field.aliases, ""),
      ...ordered(field.properties),
    ]);
  }

  return printJson(typeJson(root, ""), printNumber);
}

function printNumber({ isInteger, text, value }: JsonNumber): string {
  if (isInteger) return text === "-0" ? "0" : text;
  return Number.isFinite(value) ? javaDouble(value) : `"${value}"`;
}

function relativeName(name: string, namespace: string): string {
  const short = shortName(name);
  return scopeOf(name) === namespace && !PRIMITIVES.some((each) => each === short) ? short : name;
}

function object(members: readonly Member[]): JsonObject {
  return new Map(members.filter(([, value]) => value !== undefined)) as JsonObject;
}
