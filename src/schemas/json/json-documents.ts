import { describeJson, type Json, type JsonObject, parseJsonTree } from "../json-tree.js";
import { type Budget, PartCount, SchemaError } from "../limits.js";
import type { Reference } from "../typed-value.js";

/** Address against which relative names are resolved if a schema has no `$id`. */
const DEFAULT_BASE = "schema://registry/";
/** Keywords whose values are data, in which `$id` has no meaning. */
const DATA_KEYWORDS = ["const", "enum", "default", "examples"];
/** Keywords whose values are schemas by name, where a name may look like a keyword. */
const NAMING_KEYWORDS = ["properties", "definitions", "$defs"];

/** A JSON Schema and the schemas that it references. Resolves `$ref` among them, and never fetches a URL. */
export class JsonDocuments {
  readonly root: Json;
  private readonly budget: Budget;
  private readonly parts = new PartCount();
  private readonly byAddress = new Map<string, Json>();
  private readonly byName = new Map<string, Json>();
  private readonly bases = new Map<JsonObject, string>();

  constructor(text: string, references: readonly Reference[], budget: Budget) {
    this.budget = budget;
    this.root = this.add(text, DEFAULT_BASE);
    const base = this.bases.get(this.root as JsonObject) ?? DEFAULT_BASE;
    for (const { name, text } of references) this.byName.set(name, this.add(text, this.absolute(name, base)));
  }

  /** Returns the schema that a `$ref` in `owner` points to. Throws a `SchemaError` if there is none. */
  resolve(owner: JsonObject, ref: string): Json {
    const [name, fragment = ""] = ref.split("#");
    const address = this.absolute(name, this.bases.get(owner) ?? DEFAULT_BASE);
    let found = this.byAddress.get(address) ?? this.byName.get(name);
    // The drafts' own schemas need no reference.
    if (found === undefined && /^https?:\/\/json-schema\.org\//.test(address)) return true;
    if (found === undefined)
      throw new SchemaError(`$ref ${describeJson(ref)} is not among the references, and URLs are not fetched`);
    if (/^[^/]/.test(fragment)) found = this.byAddress.get(`${this.bases.get(found as JsonObject)}#${fragment}`);
    else
      for (const key of fragment.split("/").slice(1).map(unescapePointer))
        found = found instanceof Map ? found.get(key) : Array.isArray(found) ? found[Number(key)] : undefined;
    if (found === undefined) throw new SchemaError(`$ref ${describeJson(ref)} points to nothing`);
    return found;
  }

  private add(text: string, address: string): Json {
    const json = parseJsonTree(text, { ignoresTrailingText: true, parts: this.parts });
    this.define(address, json);
    this.index(json, address);
    return json;
  }

  private define(address: string, json: Json): void {
    if (!this.byAddress.has(address)) this.byAddress.set(address, json);
  }

  private index(json: Json, outer: string): void {
    if (Array.isArray(json)) for (const each of json) this.index(each, outer);
    if (!(json instanceof Map)) return;
    const id = json.get("$id") ?? json.get("id");
    const [name, fragment] = typeof id === "string" ? id.split("#") : [""];
    const base = this.absolute(name, outer);
    this.bases.set(json, base);
    if (name !== "") this.define(base, json);
    for (const anchor of [fragment, json.get("$anchor"), json.get("$dynamicAnchor")])
      if (typeof anchor === "string") this.define(`${base}#${anchor}`, json);
    for (const [key, value] of json) {
      if (NAMING_KEYWORDS.includes(key) && value instanceof Map) this.index([...value.values()], base);
      else if (!DATA_KEYWORDS.includes(key)) this.index(value, base);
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
