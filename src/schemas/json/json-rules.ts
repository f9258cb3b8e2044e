// Converts the keywords of any draft into rules, which are plain data that `JsonWalk` applies to a value.
import { ALL_TYPES, TYPE } from "../json-scanner.ts";
import { invalid, type Json, requireStrings } from "../json-tree.ts";
import { SchemaError } from "../limits.ts";
import { NameTable } from "../name-table.ts";
import { requireTimeLimit } from "../time-limit.ts";
import { REFERENCE_KEYWORDS, type SchemaNode, type Subschema, UnsupportedError } from "./json-nodes.ts";
import { BOUNDS, boundOf, itemKeywords } from "./json-shapes.ts";
import { formatTest, patternTest, type TextTest } from "./json-texts.ts";
import { type ExactNumber, equalityKey, exactNumber, exactValue, isSimple } from "./json-values.ts";

const TYPE_BITS = new Map<unknown, number>(Object.entries(TYPE));
/** The reason for a mismatch with the schema `false`. */
export const NOTHING_ALLOWED = "The schema does not allow it.";

/** The rules of one schema. A member is undefined if the schema has no such keyword. */
export interface Rules {
  /** Bits of the allowed types. */
  readonly types: number;
  /** Bits of the allowed types to which no further rule applies. */
  readonly freeTypes: number;
  readonly expectedTypes: string;
  /** The keywords that apply to a value of any type. */
  readonly general: readonly GeneralRule[] | undefined;
  readonly object: ObjectRules | undefined;
  readonly array: ArrayRules | undefined;
  readonly number: readonly NumberRule[] | undefined;
  readonly string: StringRules | undefined;
}

/** The rules of a schema that is converted on its own, or why it has none. That matters only to a value that reaches it. */
export interface Target {
  rules: Rules | SchemaError | undefined;
}

export interface ValuesRule {
  readonly keyword: "const" | "enum";
  readonly simple: ReadonlySet<unknown>;
  /** The `equalityKey` of each value that is not simple. */
  readonly others: ReadonlySet<string>;
  readonly reason: string;
}

export type GeneralRule =
  | ValuesRule
  | { readonly keyword: "$ref"; readonly target: Target }
  | { readonly keyword: "not" | "allOf"; readonly rules: Rules }
  | { readonly keyword: "anyOf" | "oneOf"; readonly alternatives: readonly Rules[] }
  | { readonly keyword: "dependentSchemas"; readonly name: string; readonly rules: Rules }
  | { readonly keyword: "if"; readonly when: Rules; readonly ifTrue: Rules; readonly ifFalse: Rules };

export interface Property {
  /** Undefined if only `required` names the property. */
  readonly rules: Rules | undefined;
  readonly isRequired: boolean;
}

export interface Dependency {
  readonly keyword: "dependentRequired" | "dependencies";
  readonly name: string;
  readonly demands: string[] | Rules | SchemaError;
}

export interface ObjectRules {
  /** Why objects cannot be checked. Values of other types can, such as a string whose schema has `required: true`. */
  readonly problem: SchemaError | undefined;
  readonly required: ReadonlySet<string>;
  readonly minProperties: number | undefined;
  readonly maxProperties: number | undefined;
  readonly names: Rules | undefined;
  readonly dependencies: readonly Dependency[];
  /** The properties in the order of the schema, which is the order of the errors. */
  readonly properties: readonly Property[];
  /** Undefined if there are no properties. */
  readonly table: NameTable | undefined;
  readonly patterns: readonly { readonly pattern: TextTest | SchemaError; readonly rules: Rules }[];
  readonly additional: Rules | undefined;
  readonly unevaluated: Rules | undefined;
}

export interface ArrayRules {
  readonly minItems: number | undefined;
  readonly maxItems: number | undefined;
  readonly tuple: readonly Rules[];
  readonly rest: Rules | undefined;
  readonly contains: Rules | undefined;
  readonly minContains: number | undefined;
  readonly maxContains: number | undefined;
  readonly unevaluated: Rules | undefined;
  readonly isUnique: boolean;
}

export interface NumberRule {
  readonly keyword: string;
  readonly limit: ExactNumber;
}

export interface StringRules {
  readonly minLength: number | undefined;
  readonly maxLength: number | undefined;
  readonly tests: readonly {
    readonly keyword: string;
    readonly test: TextTest | SchemaError;
    readonly reason: string;
  }[];
}

const ANYTHING: Rules = {
  types: ALL_TYPES,
  freeTypes: ALL_TYPES,
  expectedTypes: "",
  general: undefined,
  object: undefined,
  array: undefined,
  number: undefined,
  string: undefined,
};
const NOTHING: Rules = { ...ANYTHING, freeTypes: 0, general: [valuesRule("enum", [])] };

/** Converts schemas, and those that they reference. */
export class RuleBook {
  /** Whether a part of a schema cannot be checked. */
  hasProblems = false;
  private readonly targets = new Map<Subschema, Target>();
  /** Targets that are converted later, because references may form cycles and long chains. */
  private readonly pending: [Target, Subschema][] = [];

  targetOf(schema: Subschema): Target {
    const target = this.reserve(schema);
    if (this.pending.length > 0) requireTimeLimit();
    // An entry stays until it is converted, because a time limit may interrupt that.
    for (const [each, node] of this.pending) each.rules ??= this.orProblem(() => this.convert(node));
    if (this.pending.length > 0) this.pending.length = 0;
    return target;
  }

  private reserve(schema: Subschema): Target {
    let target = this.targets.get(schema);
    if (target === undefined) {
      target = { rules: undefined };
      this.pending.push([target, schema]);
      this.targets.set(schema, target);
    }
    return target;
  }

  private orProblem<T>(read: () => T): T | SchemaError {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error;
      this.hasProblems = true;
      return error;
    }
  }

  private convert(node: Subschema): Rules {
    if (typeof node === "boolean") return node ? ANYTHING : NOTHING;
    const { dialectProblem } = node;
    if (dialectProblem !== undefined) throw new UnsupportedError(dialectProblem);
    const types = node.has("type") ? [node.keywords.get("type")].flat() : undefined;
    const general = [...this.generalRules(node)];
    const number = BOUNDS.number.flatMap((keyword) => {
      const limit = boundOf(node, keyword);
      return limit === undefined ? [] : { keyword, limit: exactNumber(limit.text) };
    });
    const [object, array, string] = [
      unlessEmpty(this.objectRules(node)),
      unlessEmpty(this.arrayRules(node)),
      unlessEmpty(this.stringRules(node)),
    ];
    const allowed = types?.reduce<number>((bits, each) => bits | (TYPE_BITS.get(each) ?? 0), 0) ?? ALL_TYPES;
    const ruled =
      (general.length > 0 ? ALL_TYPES : 0) |
      (number.length > 0 ? TYPE.number | TYPE.integer : 0) |
      (object ? TYPE.object : 0) |
      (array ? TYPE.array : 0) |
      (string ? TYPE.string : 0);
    return {
      types: allowed,
      freeTypes: allowed & ~ruled,
      expectedTypes: types?.map((each) => exactValue(each as Json)).join('", "') ?? "",
      general: general.length === 0 ? undefined : general,
      object,
      array,
      number: number.length === 0 ? undefined : number,
      string,
    };
  }

  private *generalRules(node: SchemaNode): Iterable<GeneralRule> {
    if (node.has("const")) yield valuesRule("const", [node.keywords.get("const") as Json]);
    if (node.has("enum")) {
      const values = node.keywords.get("enum");
      yield Array.isArray(values)
        ? valuesRule("enum", values)
        : this.reference(() => {
            throw invalid("enum", values, "a list");
          });
    }
    if (node.has("not")) yield { keyword: "not", rules: this.convert(node.schema("not")) };
    for (const keyword of REFERENCE_KEYWORDS) if (node.has(keyword)) yield this.reference(() => node.target(keyword));
    for (const rules of this.convertList(node, "allOf")) yield { keyword: "allOf", rules };
    for (const keyword of ["anyOf", "oneOf"] as const)
      if (node.has(keyword)) yield { keyword, alternatives: this.convertList(node, keyword) };
    for (const [name, rules] of this.convertMembers(node, "dependentSchemas"))
      yield { keyword: "dependentSchemas", name, rules };
    if (!node.has("if")) return;
    const [when, ifTrue, ifFalse] = ["if", "then", "else"].map((each) => this.convert(node.schema(each)));
    yield { keyword: "if", when, ifTrue, ifFalse };
  }

  private reference(find: () => Subschema): GeneralRule {
    const found = this.orProblem(find);
    return { keyword: "$ref", target: found instanceof SchemaError ? { rules: found } : this.reserve(found) };
  }

  private objectRules(node: SchemaNode): ObjectRules {
    const declared = this.convertMembers(node, "properties");
    const listed = this.orProblem(() => requireStrings(node.list("required"), "required"));
    const required = new Set(listed instanceof SchemaError ? [] : listed);
    const names = [...new Set([...declared.keys(), ...required])];
    return {
      problem: listed instanceof SchemaError ? listed : undefined,
      required,
      minProperties: boundOf(node, "minProperties")?.value,
      maxProperties: boundOf(node, "maxProperties")?.value,
      names: this.convertOptional(node, "propertyNames"),
      dependencies: [...this.dependencies(node)],
      properties: names.map((name) => ({ rules: declared.get(name), isRequired: required.has(name) })),
      table: names.length === 0 ? undefined : new NameTable(names),
      patterns: Array.from(this.convertMembers(node, "patternProperties"), ([pattern, rules]) => ({
        pattern: this.patternTest(pattern),
        rules,
      })),
      additional: this.convertOptional(node, "additionalProperties"),
      unevaluated: this.convertOptional(node, "unevaluatedProperties"),
    };
  }

  private *dependencies(node: SchemaNode): Iterable<Dependency> {
    for (const keyword of ["dependentRequired", "dependencies"] as const)
      for (const [name, names] of node.members(keyword))
        if (keyword === "dependentRequired" || Array.isArray(names))
          yield { keyword, name, demands: this.orProblem(() => requireStrings(names, keyword)) };
    for (const [name, demands] of this.convertMembers(node, "dependencies"))
      yield { keyword: "dependencies", name, demands };
  }

  private arrayRules(node: SchemaNode): ArrayRules {
    const [tuple, rest] = itemKeywords(node);
    return {
      minItems: boundOf(node, "minItems")?.value,
      maxItems: boundOf(node, "maxItems")?.value,
      tuple: this.convertList(node, tuple),
      rest: this.convertOptional(node, rest),
      contains: this.convertOptional(node, "contains"),
      minContains: boundOf(node, "minContains")?.value,
      maxContains: boundOf(node, "maxContains")?.value,
      unevaluated: this.convertOptional(node, "unevaluatedItems"),
      isUnique: Boolean(exactValue(node.keywords.get("uniqueItems") ?? false)),
    };
  }

  private stringRules(node: SchemaNode): StringRules {
    const tests: StringRules["tests"][number][] = [];
    const pattern = node.text("pattern");
    if (pattern !== undefined)
      tests.push({ keyword: "pattern", test: this.patternTest(pattern), reason: "String does not match pattern." });
    if (node.has("format") && !node.annotatesFormat) {
      const format = String(node.keywords.get("format"));
      tests.push({ keyword: "format", test: formatTest(format), reason: `String does not match format "${format}".` });
    }
    return { minLength: boundOf(node, "minLength")?.value, maxLength: boundOf(node, "maxLength")?.value, tests };
  }

  private patternTest(pattern: string): TextTest | SchemaError {
    return this.orProblem(() => patternTest(pattern));
  }

  private convertOptional(node: SchemaNode, keyword: string): Rules | undefined {
    return node.has(keyword) ? this.convert(node.schema(keyword)) : undefined;
  }

  private convertList(node: SchemaNode, keyword: string): Rules[] {
    return node.schemas(keyword).map((each) => this.convert(each));
  }

  private convertMembers(node: SchemaNode, keyword: string): Map<string, Rules> {
    return new Map(node.namedSchemas(keyword).map(([name, each]) => [name, this.convert(each)]));
  }
}

function valuesRule(keyword: "const" | "enum", listed: readonly Json[]): ValuesRule {
  const values = listed.map(exactValue);
  const expected = keyword === "enum" ? `any of ${JSON.stringify(values)}` : JSON.stringify(values[0]);
  return {
    keyword,
    simple: new Set(values.filter(isSimple)),
    others: new Set(values.filter((each) => !isSimple(each)).map((each) => equalityKey(each))),
    reason: values.length === 0 ? NOTHING_ALLOWED : `Instance does not match ${expected}.`,
  };
}

/** Returns undefined for rules that demand nothing. */
function unlessEmpty<T extends object>(rules: T): T | undefined {
  const isEmpty = (member: unknown): boolean =>
    member === undefined ||
    member === false ||
    (Array.isArray(member) && member.length === 0) ||
    ((member instanceof Map || member instanceof Set) && member.size === 0);
  return Object.values(rules).every(isEmpty) ? undefined : rules;
}
