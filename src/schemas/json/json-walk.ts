import { SchemaError } from "../limits.ts";
import { requireTimeLimit } from "../time-limit.ts";
import { fieldPath } from "../typed-value.ts";
import type { Mismatch } from "./json-errors.ts";
import {
  type ArrayRules,
  type Dependency,
  type GeneralRule,
  type NumberRule,
  type ObjectRules,
  type Rules,
  type StringRules,
  type Target,
  TYPE,
  type ValuesRule,
} from "./json-rules.ts";
import type { TextTest } from "./json-texts.ts";
import {
  compareNumbers,
  type ExactNumber,
  equalityKey,
  isMultipleOf,
  isSimple,
  LargeNumber,
  mayBeRounded,
} from "./json-values.ts";

/** Number of steps after which a walk requires a time limit. A step is about the work of applying one schema. */
const QUICK_STEPS = 100_000;
const CHARS_PER_STEP = 64;
/** Cost of a division in decimal, in steps for each digit of a large divisor. */
const DIVISION_STEPS = 4;
const VIOLATIONS: Readonly<Record<string, string>> = {
  minimum: "is less than",
  maximum: "is greater than",
  exclusiveMinimum: "is less than or equal to",
  exclusiveMaximum: "is greater than or equal to",
  multipleOf: "is not a multiple of",
};

type Members = Readonly<Record<string, unknown>>;
/** Names of the properties, or indexes of the items, that are evaluated; undefined if no schema needs them. */
type Evaluated = Set<string | number> | undefined;

/**
 * Applies rules to one value. Each `matches…` method returns false as soon as a keyword fails. A walk that explains
 * continues instead, and only `matches` reports whether it has found a mismatch.
 */
export class JsonWalk {
  /** All mismatches, in the order of the schema, if the walk explains. */
  readonly mismatches: Mismatch[] = [];
  /** Whether the result depends on a number that `JSON.parse` may have rounded. */
  hasMetRounded = false;
  private readonly explains: boolean;
  private place = "";
  private depth = 0;
  private steps = 0;

  constructor(explains: boolean) {
    this.explains = explains;
  }

  /** Throws a `SchemaError` if the value reaches a part of the schema that cannot be checked. */
  matchesTarget({ rules }: Target, value: unknown, evaluated?: Evaluated): boolean {
    if (rules instanceof SchemaError) throw rules;
    return this.matchesInPlace(rules as Rules, value, evaluated);
  }

  private matches(rules: Rules, value: unknown, outer: Evaluated): boolean {
    if (++this.steps > QUICK_STEPS) requireTimeLimit();
    const type = typeBitsOf(value);
    return (rules.freeTypes & type) !== 0 || this.matchesRules(rules, type, value, outer);
  }

  private matchesRules(rules: Rules, type: number, value: unknown, outer: Evaluated): boolean {
    const earlier = this.mismatches.length;
    if ((rules.types & type) === 0) {
      if (!this.explains) return false;
      this.fail("type", value, `Instance type "${typeNameOf(type)}" is invalid. Expected "${rules.expectedTypes}".`);
    }
    const container = type === TYPE.object ? rules.object : type === TYPE.array ? rules.array : undefined;
    const evaluated = outer ?? (container?.unevaluated === undefined ? undefined : new Set<string | number>());
    if (rules.general !== undefined)
      for (const rule of rules.general)
        if (!this.matchesGeneral(rule, value, evaluated) && !this.explains) return false;
    let isMatch = true;
    if (type === TYPE.string) isMatch = rules.string === undefined || this.matchesString(rules.string, value as string);
    else if ((type & TYPE.number) !== 0)
      isMatch = rules.number === undefined || this.matchesNumber(rules.number, value as ExactNumber);
    else if (container !== undefined)
      isMatch =
        type === TYPE.object
          ? this.matchesObject(container as ObjectRules, value as Members, evaluated)
          : this.matchesArray(container as ArrayRules, value as unknown[], evaluated);
    return isMatch && this.mismatches.length === earlier;
  }

  /** Applies a further schema to the same value. It does not see what its neighbours have evaluated. */
  private matchesInPlace(rules: Rules, value: unknown, evaluated: Evaluated): boolean {
    if (evaluated === undefined) return this.matches(rules, value, undefined);
    const own = new Set<string | number>();
    if (!this.matches(rules, value, own)) return false;
    this.spend(own.size);
    for (const key of own) evaluated.add(key);
    return true;
  }

  private matchesChild(rules: Rules, key: string | number, value: unknown): boolean {
    return this.explains ? this.explainChild(rules, key, value) : this.matches(rules, value, undefined);
  }

  private explainChild(rules: Rules, key: string | number, value: unknown): boolean {
    const { place } = this;
    this.place = typeof key === "number" ? `${place}[${key}]` : fieldPath(place, key);
    this.depth++;
    const isMatch = this.matches(rules, value, undefined);
    this.depth--;
    this.place = place;
    return isMatch;
  }

  /** Like `matchesInPlace`, for a schema whose mismatches are not errors. */
  private isMetBy(rules: Rules, value: unknown, evaluated?: Evaluated): boolean {
    const earlier = this.mismatches.length;
    const isMatch = this.matchesInPlace(rules, value, evaluated);
    if (this.explains) this.mismatches.length = earlier;
    return isMatch;
  }

  private matchesGeneral(rule: GeneralRule, value: unknown, evaluated: Evaluated): boolean {
    switch (rule.keyword) {
      case "const":
      case "enum":
        return this.isListed(rule, value) || this.fail(rule.keyword, value, rule.reason);
      case "$ref":
        return this.matchesTarget(rule.target, value, evaluated);
      case "anyOf":
      case "oneOf":
        return this.matchesAlternatives(rule.keyword, rule.alternatives, value, evaluated);
      case "allOf":
        return this.matchesInPlace(rule.rules, value, evaluated);
      case "not":
        return !this.isMetBy(rule.rules, value) || this.fail("not", value, 'Instance matched "not" schema.');
      case "dependentSchemas":
        this.spend(1);
        if (typeBitsOf(value) !== TYPE.object || !Object.hasOwn(value as Members, rule.name)) return true;
        return this.matchesInPlace(rule.rules, value, evaluated);
      case "if":
        return this.matchesInPlace(
          this.isMetBy(rule.when, value, evaluated) ? rule.ifTrue : rule.ifFalse,
          value,
          evaluated,
        );
    }
  }

  private isListed({ simple, others }: ValuesRule, value: unknown): boolean {
    return isSimple(value) ? simple.has(value) : others.size > 0 && others.has(this.keyOf(value));
  }

  private matchesAlternatives(
    keyword: "anyOf" | "oneOf",
    all: readonly Rules[],
    value: unknown,
    evaluated: Evaluated,
  ): boolean {
    const earlier = this.mismatches.length;
    const alternatives: Mismatch[][] | undefined = this.explains ? [] : undefined;
    let count = 0;
    for (const rules of all) {
      if (!this.matchesInPlace(rules, value, evaluated)) alternatives?.push(this.mismatches.splice(earlier));
      else if (++count === 1 && keyword === "anyOf" && evaluated === undefined && !this.explains) return true;
    }
    if (keyword === "anyOf" ? count > 0 : count === 1) return true;
    if (alternatives === undefined) return false;
    const expected = keyword === "anyOf" ? "any subschemas" : `exactly one subschema (${count} matches)`;
    this.fail(keyword, value, `Instance does not match ${expected}.`, count === 0 ? alternatives : undefined);
    for (const each of alternatives.flat()) this.mismatches.push(each);
    return false;
  }

  private matchesObject(rules: ObjectRules, object: Members, evaluated: Evaluated): boolean {
    if (rules.problem !== undefined) throw rules.problem;
    const { properties, inOrder, required, additional } = rules;
    if (this.explains)
      for (const name of required)
        if (!Object.hasOwn(object, name))
          this.fail("required", object, `Instance does not have required property "${name}".`);
    if (!this.matchesNames(rules, object)) return false;
    for (const each of rules.dependencies) if (!this.matchesDependency(each, object) && !this.explains) return false;

    const members = this.explains ? inSchemaOrder(rules, object) : object;
    let missing = required.size;
    let hasOthers = false;
    let next = 0;
    for (const name in members) {
      const property = next < inOrder.length && inOrder[next].name === name ? inOrder[next] : properties.get(name);
      if (property !== undefined) next = property.position + 1;
      if (property?.isRequired) missing--;
      if (property?.rules === undefined) {
        this.spend(1);
        hasOthers = true;
      } else if (this.stopsAt(property.rules, name, members[name], evaluated)) {
        // The loop has listed all names, although it ends early.
        this.spend(Object.keys(object).length);
        return false;
      }
    }
    if (missing > 0 && !this.explains) return false;

    const matched = rules.patterns.length === 0 ? undefined : new Set<string>();
    for (const { pattern, rules: inner } of rules.patterns) {
      this.spend(1);
      for (const name in object) {
        if (!this.passes(pattern, name)) continue;
        matched?.add(name);
        if (this.stopsAt(inner, name, object[name], evaluated)) return false;
      }
    }
    const rest = additional ?? rules.unevaluated;
    if (rest === undefined || (additional !== undefined && !hasOthers)) return true;
    for (const name in object) {
      const isCovered =
        additional === undefined
          ? evaluated?.has(name)
          : properties.get(name)?.rules !== undefined || matched?.has(name);
      if (!isCovered && this.stopsAt(rest, name, object[name], evaluated)) return false;
    }
    return true;
  }

  /** Applies a schema to a property. Returns whether the walk ends there. */
  private stopsAt(rules: Rules, name: string, value: unknown, evaluated: Evaluated): boolean {
    if (!this.matchesChild(rules, name, value)) return !this.explains;
    evaluated?.add(name);
    return false;
  }

  private matchesNames({ minProperties: min, maxProperties: max, names }: ObjectRules, object: Members): boolean {
    if (min === undefined && max === undefined && names === undefined) return true;
    const all = Object.keys(object);
    this.spend(all.length);
    if (min !== undefined && all.length < min)
      if (!this.fail("minProperties", object, `Instance does not have at least ${min} properties.`)) return false;
    if (max !== undefined && all.length > max)
      if (!this.fail("maxProperties", object, `Instance has more than ${max} properties.`)) return false;
    if (names === undefined) return true;
    for (const name of all) {
      const earlier = this.mismatches.length;
      if (this.matchesChild(names, name, name)) continue;
      if (!this.failBefore(earlier, "propertyNames", object, `Property name "${name}" does not match schema.`))
        return false;
    }
    return true;
  }

  private matchesDependency({ keyword, name, demands }: Dependency, object: Members): boolean {
    this.spend(1);
    if (!Object.hasOwn(object, name)) return true;
    if (demands instanceof SchemaError) throw demands;
    if (Array.isArray(demands)) {
      this.spend(demands.length);
      return demands.every(
        (other) =>
          Object.hasOwn(object, other) ||
          this.fail(keyword, object, `Instance has "${name}" but does not have "${other}".`),
      );
    }
    const earlier = this.mismatches.length;
    return (
      this.matches(demands, object, undefined) ||
      this.failBefore(earlier, keyword, object, `Instance has "${name}" but does not match dependant schema.`)
    );
  }

  private matchesArray(rules: ArrayRules, items: readonly unknown[], evaluated: Evaluated): boolean {
    const { minItems: min, maxItems: max, tuple, rest, unevaluated } = rules;
    const { length } = items;
    if (max !== undefined && length > max)
      if (!this.fail("maxItems", items, `Array has too many items (${length} > ${max}).`)) return false;
    if (min !== undefined && length < min)
      if (!this.fail("minItems", items, `Array has too few items (${length} < ${min}).`)) return false;
    const end = rest === undefined ? Math.min(tuple.length, length) : length;
    for (let at = 0; at < end; at++) {
      evaluated?.add(at);
      if (!this.matchesChild(at < tuple.length ? tuple[at] : (rest as Rules), at, items[at]) && !this.explains)
        return false;
    }
    if (rules.contains !== undefined && !this.matchesContains(rules, items, evaluated)) return false;
    for (let at = end; unevaluated !== undefined && at < length; at++) {
      if (evaluated?.has(at)) continue;
      evaluated?.add(at);
      if (!this.matchesChild(unevaluated, at, items[at]) && !this.explains) return false;
    }
    const pair = rules.isUnique ? this.firstEqualPair(items) : undefined;
    return pair === undefined || this.fail("uniqueItems", items, `Duplicate items at indexes ${pair.join(" and ")}.`);
  }

  private matchesContains(rules: ArrayRules, items: readonly unknown[], evaluated: Evaluated): boolean {
    const { minContains: min, maxContains: max } = rules;
    if (min === undefined && items.length === 0)
      return this.fail("contains", items, "Array is empty. It must contain at least one item matching the schema.");
    if (min !== undefined && items.length < min)
      return this.fail("minContains", items, `Array has fewer items (${items.length}) than minContains (${min}).`);
    let count = 0;
    for (let at = 0; at < items.length; at++) {
      if (!this.isMetBy(rules.contains as Rules, items[at])) continue;
      evaluated?.add(at);
      count++;
    }
    if (min === undefined && count === 0)
      return this.fail("contains", items, "Array does not contain item matching schema.");
    if (min !== undefined && count < min) {
      const reason = `Array must contain at least ${min} items matching schema. Only ${count} items were found.`;
      return this.fail("minContains", items, reason);
    }
    if (max === undefined || count <= max) return true;
    const reason = `Array may contain at most ${max} items matching schema. ${count} items were found.`;
    return this.fail("maxContains", items, reason);
  }

  /** Returns the indexes of the first item that recurs, and of its first repetition. */
  private firstEqualPair(items: readonly unknown[]): [number, number] | undefined {
    if (items.length < 2) return undefined;
    this.spend(items.length);
    const { hasMetRounded } = this;
    const [simple, others] = [new Map<unknown, number>(), new Map<unknown, number>()];
    let pair: [number, number] | undefined;
    for (let at = 0; at < items.length; at++) {
      const seen = isSimple(items[at]) ? simple : others;
      const key = seen === simple ? items[at] : this.keyOf(items[at]);
      const first = seen.get(key);
      if (first === undefined) seen.set(key, at);
      else if (pair === undefined || first < pair[0]) pair = [first, at];
    }
    // Numbers that differ after rounding also differ before.
    if (pair === undefined) this.hasMetRounded = hasMetRounded;
    return pair;
  }

  private keyOf(value: unknown): string {
    return equalityKey(value, (part) => {
      this.spend(4 + (typeof part === "string" ? part.length / CHARS_PER_STEP : 0));
      this.hasMetRounded ||= mayBeRounded(part);
    });
  }

  private matchesNumber(rules: readonly NumberRule[], value: ExactNumber): boolean {
    for (const { keyword, limit } of rules)
      if (!this.isWithin(keyword, value, limit))
        if (!this.fail(keyword, value, `${value} ${VIOLATIONS[keyword]} ${limit}.`)) return false;
    return true;
  }

  private isWithin(keyword: string, value: ExactNumber, limit: ExactNumber): boolean {
    if (keyword === "multipleOf") {
      this.hasMetRounded ||= mayBeRounded(value);
      this.spend(DIVISION_STEPS * (typeof limit === "number" ? 1 : limit.magnitude.digits.length));
      return isMultipleOf(value, limit);
    }
    const order = compareNumbers(value, limit);
    if (order === 0) this.hasMetRounded ||= mayBeRounded(value);
    if (keyword === "minimum") return order >= 0;
    if (keyword === "maximum") return order <= 0;
    return keyword === "exclusiveMinimum" ? order > 0 : order < 0;
  }

  private matchesString({ minLength: min, maxLength: max, tests }: StringRules, text: string): boolean {
    // A character has one or two code units.
    if ((min !== undefined && text.length < 2 * min) || (max !== undefined && text.length > max)) {
      this.spend(text.length / CHARS_PER_STEP);
      const length = countCharacters(text);
      if (min !== undefined && length < min)
        if (!this.fail("minLength", text, `String is too short (${length} < ${min}).`)) return false;
      if (max !== undefined && length > max)
        if (!this.fail("maxLength", text, `String is too long (${length} > ${max}).`)) return false;
    }
    for (const { keyword, test, reason } of tests)
      if (!this.passes(test, text) && !this.fail(keyword, text, reason)) return false;
    return true;
  }

  private passes(test: TextTest | SchemaError, text: string): boolean {
    if (test instanceof SchemaError) throw test;
    this.spend(1 + test.cost(text.length) / CHARS_PER_STEP);
    return test.test(text);
  }

  private spend(steps: number): void {
    if (steps > QUICK_STEPS - this.steps) requireTimeLimit();
    else this.steps += Math.ceil(steps);
  }

  /** Records a mismatch if the walk explains. Returns whether the walk continues. */
  private fail(keyword: string, value: unknown, reason: string, alternatives?: Mismatch[][]): boolean {
    if (this.explains)
      this.mismatches.push({ keyword, value, reason, alternatives, place: this.place, depth: this.depth });
    return this.explains;
  }

  /** Like `fail`, for a mismatch whose causes follow the first `earlier` mismatches. */
  private failBefore(earlier: number, keyword: string, value: unknown, reason: string): boolean {
    if (!this.fail(keyword, value, reason)) return false;
    this.mismatches.splice(earlier, 0, this.mismatches.pop() as Mismatch);
    return true;
  }
}

function typeBitsOf(value: unknown): number {
  if (typeof value === "string") return TYPE.string;
  if (typeof value === "number") return Math.floor(value) === value ? TYPE.number | TYPE.integer : TYPE.number;
  if (typeof value === "boolean") return TYPE.boolean;
  if (value === null) return TYPE.null;
  if (Array.isArray(value)) return TYPE.array;
  return value instanceof LargeNumber ? TYPE.number | TYPE.integer : TYPE.object;
}

function typeNameOf(bits: number): string | undefined {
  return Object.entries(TYPE).findLast(([, bit]) => (bits & bit) !== 0)?.[0];
}

function inSchemaOrder({ properties }: ObjectRules, object: Members): Members {
  const positionOf = (name: string): number => properties.get(name)?.position ?? properties.size;
  return Object.fromEntries(Object.entries(object).sort(([a], [b]) => positionOf(a) - positionOf(b)));
}

function countCharacters(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at += (text.codePointAt(at) as number) > 0xffff ? 2 : 1) count++;
  return count;
}
