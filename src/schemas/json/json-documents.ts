import { parseJsonTree } from "../json-index.ts";
import { describeJson, type Json, type JsonObject } from "../json-tree.ts";
import { type Budget, PartCount, SchemaError } from "../limits.ts";
import type { Reference } from "../typed-value.ts";

/** Address against which relative names are resolved if a schema has no `$id`. */
const DEFAULT_BASE = "schema://registry/";
/** Keywords whose values are data, in which `$id` has no meaning. */
const DATA_KEYWORDS = ["const", "enum", "default", "examples"];
/** Keywords whose values are schemas by name, where a name may look like a keyword. */
const NAMING_KEYWORDS = ["properties", "definitions", "$defs", "patternProperties", "dependentSchemas"];
/** Name under which a `$recursiveAnchor` counts as a dynamic anchor. */
export const RECURSIVE_ANCHOR = "#";
const OFFICIAL_ADDRESS = /^https?:\/\/json-schema\.org\//;
const UNSUPPORTED_DRAFT = /^https?:\/\/json-schema\.org\/(draft-0[0-3]|draft\/(?!2019-09|2020-12)[^/]+\/|v\d)/;
const STANDARD_VOCABULARY = /^https:\/\/json-schema\.org\/draft\/20(19-09|20-12)\/vocab\//;

/** The place of a schema object. */
interface Surroundings {
  /** Address of the resource that the object belongs to. */
  readonly base: string;
  /** Value of the nearest `$schema`; "" if there is none, which means draft 7, as in Confluent's serializers. */
  readonly dialect: string;
}

/** A JSON Schema and the schemas that it references. Resolves `$ref` among them, and never fetches a URL. */
export class JsonDocuments {
  readonly root: Json;
  private readonly budget: Budget;
  private readonly parts = new PartCount();
  private readonly byAddress = new Map<string, Json>();
  private readonly byName = new Map<string, Json>();
  private readonly surroundings = new Map<Json, Surroundings & { readonly outerBase: string }>();
  /** Dynamic anchors by the address of their resource and their name. */
  private readonly dynamicAnchors = new Map<string, Map<string, JsonObject>>();

  constructor(text: string, references: readonly Reference[], budget: Budget) {
    this.budget = budget;
    const outermost = { base: DEFAULT_BASE, dialect: "" };
    this.root = this.add(text, outermost);
    const { base, dialect } = this.surroundings.get(this.root) ?? outermost;
    for (const { name, text } of references)
      this.byName.set(name, this.add(text, { base: this.absolute(name, base), dialect }));
  }

  /**
   * Returns the schema that a reference in `owner` points to; undefined if that is a draft's
   * meta-schema, which needs no reference. Throws a `SchemaError` if there is none.
   */
  resolve(owner: JsonObject, keyword: string, ref: string): Json | undefined {
    const [name, fragment = ""] = ref.split("#");
    const { base = DEFAULT_BASE, outerBase = base } = this.surroundings.get(owner) ?? {};
    // An `$id` next to `$ref` does not count in the older drafts, but many schemas rely on it.
    const addresses = (this.hasOnlyRef(owner) ? [outerBase, base] : [base]).map((each) => this.absolute(name, each));
    const documents = [...addresses.map((each) => this.byAddress.get(each)), this.byName.get(name)].filter(
      (each) => each !== undefined,
    );
    if (documents.length === 0 && OFFICIAL_ADDRESS.test(addresses[0])) return undefined;
    if (documents.length === 0)
      throw new SchemaError(`${keyword} ${describeJson(ref)} is not among the references, and URLs are not fetched`);
    const found = documents.map((each) => this.find(each, fragment)).find((each) => each !== undefined);
    if (found === undefined) throw new SchemaError(`${keyword} ${describeJson(ref)} points to nothing`);
    return found;
  }

  /** Returns whether a schema has a `$ref` that overrides its other keywords, as it does before draft 2019-09. */
  hasOnlyRef(json: JsonObject): boolean {
    if (!json.has("$ref")) return false;
    const dialect = this.surroundings.get(json)?.dialect ?? "";
    return !/draft\/20/.test(dialect) && this.vocabulariesOf(dialect) === undefined;
  }

  /** Returns the dynamic anchors of the resource that a schema belongs to; undefined if it has none. */
  dynamicAnchorsAround(json: JsonObject): ReadonlyMap<string, JsonObject> | undefined {
    return this.dynamicAnchors.get(this.surroundings.get(json)?.base ?? "");
  }

  /** Returns whether `format` only describes a value, as draft 2020-12 demands. Earlier drafts allow checking it. */
  annotatesFormat(json: JsonObject): boolean {
    return /^https?:\/\/json-schema\.org\/draft\/2020-12\//.test(this.surroundings.get(json)?.dialect ?? "");
  }

  /** Returns why the dialect of a schema cannot be checked; undefined if it can. */
  dialectProblem(json: JsonObject): string | undefined {
    const dialect = this.surroundings.get(json)?.dialect ?? "";
    if (UNSUPPORTED_DRAFT.test(dialect))
      return `$schema ${describeJson(dialect)} is not supported; drafts 4 to 2020-12 are`;
    const vocabularies = this.vocabulariesOf(dialect);
    if (vocabularies === undefined) return undefined;
    this.budget.spend(vocabularies.size);
    const names = [...vocabularies.keys()];
    const unknown = names.find((name) => vocabularies.get(name) === true && !STANDARD_VOCABULARY.test(name));
    const uses = (pattern: RegExp): boolean => names.some((name) => pattern.test(name));
    const missing = [/\/validation$/, /\/applicator$/].find((each) => !uses(each));
    if (unknown !== undefined) return `the $vocabulary ${describeJson(unknown)} is not supported`;
    return missing && `a $vocabulary without ${missing.source.slice(2, -1)} is not supported`;
  }

  private vocabulariesOf(dialect: string): JsonObject | undefined {
    const metaSchema = this.byAddress.get(dialect) ?? this.byName.get(dialect);
    const vocabularies = metaSchema instanceof Map ? metaSchema.get("$vocabulary") : undefined;
    return vocabularies instanceof Map ? vocabularies : undefined;
  }

  private find(document: Json, fragment: string): Json | undefined {
    if (/^[^/]/.test(fragment)) return this.byAddress.get(`${this.surroundings.get(document)?.base}#${fragment}`);
    let found: Json | undefined = document;
    for (const key of fragment.split("/").slice(1).map(unescapePointer))
      found = found instanceof Map ? found.get(key) : Array.isArray(found) ? found[Number(key)] : undefined;
    return found;
  }

  private add(text: string, outer: Surroundings): Json {
    const json = parseJsonTree(text, { ignoresTrailingText: true, parts: this.parts });
    this.define(outer.base, json);
    this.index(json, outer, true);
    return json;
  }

  private define(address: string, json: Json): void {
    if (!this.byAddress.has(address)) this.byAddress.set(address, json);
  }

  private index(json: Json, outer: Surroundings, isDocument = false): void {
    if (Array.isArray(json)) for (const each of json) this.index(each, outer);
    if (!(json instanceof Map)) return;
    const id = json.get("$id") ?? json.get("id");
    const [name, fragment] = typeof id === "string" ? id.split("#") : [""];
    const base = this.absolute(name, outer.base);
    const isResource = isDocument || name !== "";
    const dialect = isResource ? json.get("$schema") : undefined;
    const inner = { base, dialect: typeof dialect === "string" ? dialect : outer.dialect };
    this.surroundings.set(json, { ...inner, outerBase: isDocument ? base : outer.base });
    const dynamic = isResource && json.get("$recursiveAnchor") === true ? RECURSIVE_ANCHOR : json.get("$dynamicAnchor");
    if (typeof dynamic === "string")
      this.dynamicAnchors.set(base, (this.dynamicAnchors.get(base) ?? new Map()).set(dynamic, json));
    if (name !== "") this.define(base, json);
    for (const anchor of [fragment, json.get("$anchor"), json.get("$dynamicAnchor")])
      if (typeof anchor === "string") this.define(`${base}#${anchor}`, json);
    for (const [key, value] of json) {
      if (NAMING_KEYWORDS.includes(key) && value instanceof Map) this.index([...value.values()], inner);
      else if (!DATA_KEYWORDS.includes(key)) this.index(value, inner);
    }
  }

  private absolute(name: string, base: string): string {
    this.budget.spend(base.length >> 6);
    if (name === "") return base;
    return URL.canParse(name, base) ? new URL(name, base).href : name;
  }
}

function unescapePointer(key: string): string {
  return key
    .replace(/(?:%[\da-f]{2}){1,400}/gi, (escaped) => Buffer.from(escaped.replaceAll("%", ""), "hex").toString())
    .replaceAll("~1", "/")
    .replaceAll("~0", "~");
}
