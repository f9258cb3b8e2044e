import { repeatedValues } from "../../core/base/repeats.ts";
import { parseJsonTree } from "../json-index.ts";
import { invalid, type Json, JsonNumber, type JsonObject, requireStrings } from "../json-tree.ts";
import { Budget, PartCount, qualifiedName, SchemaError, scopeOf } from "../limits.ts";
import type { Reference } from "../typed-value.ts";
import { normalizedDefault } from "./avro-defaults.ts";
import { type AvroField, type AvroType, type NamedType, PRIMITIVES, type Primitive, typeName } from "./avro-types.ts";

const TYPE_ATTRIBUTES = "type name namespace doc aliases fields symbols items values size".split(" ");
const FIELD_ATTRIBUTES = ["name", "type", "doc", "default", "order", "aliases"];
const NAMED_KINDS: readonly unknown[] = ["record", "error", "enum", "fixed"];
const ORDERS = ["ascending", "descending", "ignore"];
const PLAIN_TYPES = new Map<unknown, AvroType>(PRIMITIVES.map((kind) => [kind, { kind, properties: new Map() }]));

export interface AvroFile {
  readonly root: AvroType;
  /** Types that the schema defines itself, as opposed to those of its references. */
  readonly defined: ReadonlySet<NamedType>;
}

/**
 * Parses a schema. Each of `references` must come after those that it uses. If `isStrict`, names and
 * defaults are checked too. Throws a `SchemaError` if the schema is invalid.
 */
export function parseAvro(text: string, references: readonly Reference[], isStrict = false): AvroFile {
  const names = new Map<string, NamedType>();
  const parts = new PartCount();
  for (const each of references) new AvroParser(names, false).parse(each.text, parts);
  return new AvroParser(names, isStrict).parse(text, parts);
}

class AvroParser {
  private readonly names: Map<string, NamedType>;
  private readonly isStrict: boolean;
  private readonly definitions = new Map<JsonObject, NamedType>();
  private readonly defined = new Set<NamedType>();

  constructor(names: Map<string, NamedType>, isStrict: boolean) {
    this.names = names;
    this.isStrict = isStrict;
  }

  parse(text: string, parts: PartCount): AvroFile {
    const json = parseJsonTree(text, { allowsComments: true, parts });
    // A name may be used before its definition, so the first pass only collects the named types.
    this.declareTypes(json, "");
    const root = this.readType(json, "", "the schema");
    if (this.isStrict) this.checkDefaults();
    return { root, defined: this.defined };
  }

  private declareTypes(json: Json | undefined, namespace: string): void {
    if (Array.isArray(json)) for (const each of json) this.declareTypes(each, namespace);
    if (!(json instanceof Map)) return;
    const kind = json.get("type");
    if (!NAMED_KINDS.includes(kind)) {
      this.declareTypes(kind === "array" ? json.get("items") : kind === "map" ? json.get("values") : kind, namespace);
      return;
    }
    const type = this.readNamed(json, namespace);
    if (this.defined.has(this.names.get(type.name) as NamedType) || PLAIN_TYPES.has(type.name))
      throw new SchemaError(`the type ${type.name} is defined twice`);
    this.names.set(type.name, type);
    this.definitions.set(json, type);
    this.defined.add(type);
    if (type.kind === "record")
      for (const field of fieldsOf(json, type.name)) this.declareTypes(field.get("type"), scopeOf(type.name));
  }

  private readNamed(json: JsonObject, outer: string): NamedType {
    const kind = json.get("type");
    const name = fullName(requireName(json, `a type (${kind})`), optionalText(json, "namespace") ?? outer);
    // The outer namespace has been checked already.
    const own = outer !== "" && name.startsWith(`${outer}.`) ? name.slice(outer.length + 1) : name;
    for (const part of own.split(".")) this.checkName(part);
    const named = {
      name,
      doc: optionalText(json, "doc"),
      aliases: [...new Set(aliasesOf(json, name).map((each) => fullName(each, scopeOf(name))))],
      properties: without(json, TYPE_ATTRIBUTES),
    };
    if (kind === "fixed") {
      const size = json.get("size");
      if (!(size instanceof JsonNumber) || !size.isInteger || size.value < 0 || size.value >= 2 ** 31)
        throw invalid(`the size of ${name}`, size, "a number of bytes");
      return { kind, size: size.value, ...named };
    }
    if (kind !== "enum") return { kind: "record", isError: kind === "error", fields: new Map(), ...named };
    const symbols = requireStrings(json.get("symbols"), `"symbols" of ${name}`);
    for (const each of symbols) this.checkName(each);
    requireDistinct(symbols, `the enum ${name}`);
    const fallback = optionalText(json, "default");
    if (fallback !== undefined && !symbols.includes(fallback))
      throw invalid(`the default of ${name}`, fallback, "one of its symbols");
    named.properties.delete("default");
    return { kind, symbols, default: fallback, ...named };
  }

  private readType(json: Json | undefined, namespace: string, place: string): AvroType {
    if (typeof json === "string") {
      const found = PLAIN_TYPES.get(json) ?? this.names.get(fullName(json, namespace)) ?? this.names.get(json);
      if (found === undefined) throw new SchemaError(`${place} references ${json}, which is missing`);
      return found;
    }
    if (Array.isArray(json)) {
      const branches = json.map((each) => this.readType(each, namespace, place));
      if (branches.some(({ kind }) => kind === "union")) throw new SchemaError(`${place} has a union within a union`);
      requireDistinct(branches.map(typeName), `the union in ${place}`);
      return { kind: "union", branches };
    }
    if (!(json instanceof Map)) throw invalid(`the type of ${place}`, json, "a name, an object or a list");
    const named = this.definitions.get(json);
    if (named?.kind === "record") {
      const fields = fieldsOf(json, named.name).map((each) => this.readField(each, named.name));
      requireDistinct(
        fields.map(({ name }) => name),
        `the record ${named.name}`,
      );
      for (const field of fields) named.fields.set(field.name, field);
    }
    if (named !== undefined) return named;
    const kind = json.get("type");
    const properties = without(json, TYPE_ATTRIBUTES);
    if (PLAIN_TYPES.has(kind)) return { kind: kind as Primitive, properties };
    if (kind === "array") return { kind, properties, element: this.readType(json.get("items"), namespace, place) };
    if (kind === "map") return { kind, properties, element: this.readType(json.get("values"), namespace, place) };
    if (this.isStrict && typeof kind !== "string") throw invalid(`"type" in ${place}`, kind, "the name of a type");
    return this.readType(kind, namespace, place);
  }

  private readField(json: JsonObject, record: string): AvroField {
    const name = requireName(json, `a field of ${record}`);
    this.checkName(name);
    const place = `the field ${record}.${name}`;
    const order = optionalText(json, "order")?.toLowerCase() ?? ORDERS[0];
    if (!ORDERS.includes(order)) throw invalid(`the order of ${place}`, order, `one of ${ORDERS.join(", ")}`);
    return {
      name,
      type: this.readType(json.get("type"), scopeOf(record), place),
      doc: optionalText(json, "doc"),
      default: json.get("default"),
      order,
      aliases: [...new Set(aliasesOf(json, place))],
      properties: without(json, FIELD_ATTRIBUTES),
    };
  }

  private checkName(name: string): void {
    if (this.isStrict && !/^[A-Za-z_]\w*$/.test(name))
      throw invalid("a name", name, "ASCII letters, digits and underscores, and no digit first");
  }

  private checkDefaults(): void {
    const budget = new Budget();
    for (const record of this.defined) {
      if (record.kind !== "record") continue;
      for (const { name, type, default: value } of record.fields.values()) {
        if (value === undefined || normalizedDefault(type, value, budget) !== undefined) continue;
        const allowed = (type.kind === "union" ? type.branches : [type]).map(typeName).join(" or ");
        throw invalid(`the default of ${record.name}.${name}`, value, `a value of the type ${allowed}`);
      }
    }
  }
}

function fullName(name: string, namespace: string): string {
  return name.includes(".") ? qualifiedName("", name.replace(/^\./, "")) : qualifiedName(namespace, name);
}

function optionalText(json: JsonObject, key: string): string | undefined {
  const value = json.get(key);
  return typeof value === "string" ? value : undefined;
}

function requireName(json: JsonObject, owner: string): string {
  const name = json.get("name");
  if (typeof name !== "string") throw invalid(`the name of ${owner}`, name, "a string");
  return name;
}

function aliasesOf(json: JsonObject, owner: string): string[] {
  return requireStrings(json.get("aliases") ?? [], `"aliases" of ${owner}`);
}

function fieldsOf(json: JsonObject, record: string): JsonObject[] {
  const fields = json.get("fields");
  if (Array.isArray(fields) && fields.every((each) => each instanceof Map)) return fields;
  throw invalid(`"fields" of ${record}`, fields, "a list of objects");
}

function requireDistinct(names: readonly string[], owner: string): void {
  const [repeated] = repeatedValues(names);
  if (repeated !== undefined) throw new SchemaError(`${owner} has ${repeated} twice`);
}

function without(json: JsonObject, keys: readonly string[]): JsonObject {
  return new Map([...json].filter(([key]) => !keys.includes(key)));
}
