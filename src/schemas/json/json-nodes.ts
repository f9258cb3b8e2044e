import { describeJson, invalid, type Json, type JsonObject } from "../json-tree.ts";
import { Budget, SchemaError } from "../limits.ts";
import type { Reference } from "../typed-value.ts";
import { JsonDocuments, RECURSIVE_ANCHOR } from "./json-documents.ts";

export const REFERENCE_KEYWORDS = ["$ref", "$dynamicRef", "$recursiveRef"] as const;
export type ReferenceKeyword = (typeof REFERENCE_KEYWORDS)[number];

/** The dynamic anchors of the resources on the way to a schema. The outermost anchor of each name counts. */
class DynamicScope {
  readonly anchors: ReadonlyMap<string, JsonObject>;
  private readonly documents: JsonDocuments;
  private readonly budget: Budget;
  private readonly inner = new Map<ReadonlyMap<string, JsonObject>, DynamicScope>();
  private readonly nodes = new Map<JsonObject, SchemaNode>();

  constructor(documents: JsonDocuments, budget: Budget, anchors: ReadonlyMap<string, JsonObject>) {
    this.documents = documents;
    this.budget = budget;
    this.anchors = anchors;
  }

  /** Returns the node of a schema that is reached from this scope. */
  enter(json: Json | undefined, what: string): Subschema {
    if (json === undefined || typeof json === "boolean") return json !== false;
    if (!(json instanceof Map)) throw invalid(what, json, "an object, true or false");
    const scope = this.with(this.documents.dynamicAnchorsAround(json));
    let node = scope.nodes.get(json);
    if (node === undefined) {
      // A schema has a node in each scope, and a few anchors can form very many scopes.
      if (scope.anchors.size > 0) this.budget.spend(2);
      node = new SchemaNode(json, this.documents, scope);
      scope.nodes.set(json, node);
    }
    return node;
  }

  private with(anchors: ReadonlyMap<string, JsonObject> | undefined): DynamicScope {
    if (anchors === undefined) return this;
    let scope = this.inner.get(anchors);
    if (scope === undefined) {
      this.budget.spend(anchors.size + this.anchors.size);
      const merged = new Map([...anchors, ...this.anchors]);
      scope = merged.size === this.anchors.size ? this : new DynamicScope(this.documents, this.budget, merged);
      this.inner.set(anchors, scope);
    }
    return scope;
  }
}

export type Subschema = SchemaNode | boolean;

/** Thrown if a schema is valid, but uses a feature that is not implemented. */
export class UnsupportedError extends SchemaError {}

/** Parses a schema, and returns its JSON and its outermost node. */
export function parseNodes(text: string, references: readonly Reference[]): { json: Json; root: Subschema } {
  const budget = new Budget();
  const documents = new JsonDocuments(text, references, budget);
  return {
    json: documents.root,
    root: new DynamicScope(documents, budget, new Map()).enter(documents.root, "the schema"),
  };
}

/**
 * A schema object within one dynamic scope, in which `$dynamicRef` and `$recursiveRef` have fixed
 * targets. The methods throw a `SchemaError` if a keyword has the wrong form.
 */
export class SchemaNode {
  /** The keywords that apply. Before draft 2019-09, those next to `$ref` do not. */
  readonly keywords: JsonObject;
  private readonly json: JsonObject;
  private readonly documents: JsonDocuments;
  private readonly scope: DynamicScope;

  constructor(json: JsonObject, documents: JsonDocuments, scope: DynamicScope) {
    this.json = json;
    this.documents = documents;
    this.scope = scope;
    this.keywords = documents.hasOnlyRef(json) ? new Map([["$ref", json.get("$ref") as Json]]) : json;
  }

  /** The reason why this schema's dialect cannot be checked; undefined if it can. */
  get dialectProblem(): string | undefined {
    return this.documents.dialectProblem(this.json);
  }

  get annotatesFormat(): boolean {
    return this.documents.annotatesFormat(this.json);
  }

  has(keyword: string): boolean {
    return this.keywords.has(keyword);
  }

  text(keyword: string): string | undefined {
    const value = this.keywords.get(keyword);
    if (value === undefined || typeof value === "string") return value;
    throw invalid(keyword, value, "a string");
  }

  list(keyword: string): Json[] {
    const value = this.keywords.get(keyword) ?? [];
    if (Array.isArray(value)) return value;
    throw invalid(keyword, value, "a list");
  }

  members(keyword: string): [string, Json][] {
    const value = this.keywords.get(keyword);
    if (value === undefined || value instanceof Map) return [...(value ?? [])];
    throw invalid(keyword, value, "an object");
  }

  /** Returns a keyword's schema, or true if the keyword is missing. */
  schema(keyword: string): Subschema {
    return this.scope.enter(this.keywords.get(keyword), keyword);
  }

  schemas(keyword: string): Subschema[] {
    return this.list(keyword).map((each) => this.scope.enter(each, `an item of ${keyword}`));
  }

  /** Returns a keyword's schemas by name. Omits the lists of names that the keywords for dependencies have. */
  namedSchemas(keyword: string): [string, Subschema][] {
    return this.members(keyword)
      .filter(([, value]) => !(keyword.startsWith("depend") && Array.isArray(value)))
      .map(([name, value]) => [name, this.scope.enter(value, `the schema of ${name}`)]);
  }

  /** Returns the schema that a reference points to. Throws an `UnsupportedError` if it is a draft's meta-schema. */
  target(keyword: ReferenceKeyword): Subschema {
    const ref = this.text(keyword) as string;
    let found = this.documents.resolve(this.json, keyword, ref);
    if (found === undefined)
      throw new UnsupportedError(
        `${keyword} ${describeJson(ref)} points to a meta-schema that is not among the references`,
      );
    if (found instanceof Map && keyword !== "$ref") {
      const name = keyword === "$dynamicRef" ? ref.split("#")[1] : RECURSIVE_ANCHOR;
      if (this.documents.dynamicAnchorsAround(found)?.get(name) === found)
        found = this.scope.anchors.get(name) ?? found;
    }
    return this.scope.enter(found, `the target of a ${keyword}`);
  }

  /** Returns the schemas that apply to the same value in any case: those of references and of `allOf`. */
  conjuncts(): Subschema[] {
    const targets = REFERENCE_KEYWORDS.filter((each) => this.has(each)).map((each) => this.target(each));
    return [...targets, ...this.schemas("allOf")];
  }
}

/** Returns the schemas that apply to the same value as `schemas`, and with `isOptimistic` also those that may. */
export function applying(schemas: readonly Subschema[], isOptimistic: boolean): SchemaNode[] {
  const found = new Set(schemas);
  for (const node of found) {
    if (typeof node === "boolean") continue;
    try {
      for (const each of node.conjuncts()) found.add(each);
      if (!isOptimistic) continue;
      for (const each of [...node.schemas("anyOf"), ...node.schemas("oneOf")]) found.add(each);
      found.add(node.schema("then")).add(node.schema("else"));
    } catch (error) {
      // The validator reports the error once a value reaches this schema.
      if (!(error instanceof SchemaError)) throw error;
    }
  }
  return [...found].filter((each) => typeof each !== "boolean");
}
