import type { JsonIndex } from "../json-index.ts";
import { NONE, type Node, TYPE } from "../json-scanner.ts";
import type { JsonNumber } from "../json-tree.ts";
import { SchemaError } from "../limits.ts";
import { NO_POSITION } from "../name-table.ts";
import { requireTimeLimit } from "../time-limit.ts";
import { fieldPath } from "../typed-value.ts";
import type { Mismatch } from "./json-errors.ts";
import type {
  ArrayRules,
  Dependency,
  GeneralRule,
  NumberRule,
  ObjectRules,
  Rules,
  StringRules,
  Target,
  ValuesRule,
} from "./json-rules.ts";
import type { TextTest } from "./json-texts.ts";
import {
  compareNumbers,
  type ExactNumber,
  equalityKey,
  exactNumber,
  exactValue,
  isMultipleOf,
  isSimple,
} from "./json-values.ts";

/** Number of steps after which a walk requires a time limit. A step is about the work of applying one schema. */
const QUICK_STEPS = 100_000;
const CHARS_PER_STEP = 64;
/** Cost of a division in decimal, besides a step for each digit. */
const DIVISION_STEPS = 4;
/** Cost of building and comparing a part of a value. */
const BUILDING_STEPS = 4;
const VIOLATIONS: Readonly<Record<string, string>> = {
  minimum: "is less than",
  maximum: "is greater than",
  exclusiveMinimum: "is less than or equal to",
  exclusiveMaximum: "is greater than or equal to",
  multipleOf: "is not a multiple of",
};

/** The names or items that are evaluated; undefined if no schema needs them. */
type Evaluated = Set<Node> | undefined;

/**
 * Applies rules to one value. Each `matches…` method returns false as soon as a keyword fails. A walk that explains
 * continues instead, and only `matches` reports whether it has found a mismatch.
 */
export class JsonWalk {
  /** All mismatches, in the order of the schema, if the walk explains. */
  readonly mismatches: Mismatch[] = [];
  private readonly index: JsonIndex;
  private readonly explains: boolean;
  private place = "";
  private depth = 0;
  private steps = 0;
  private lastNames: { readonly object: Node; readonly names: ReadonlySet<string> } | undefined;

  constructor(index: JsonIndex, explains: boolean) {
    this.index = index;
    this.explains = explains;
  }

  /** Throws a `SchemaError` if the value reaches a part of the schema that cannot be checked. */
  matchesTarget({ rules }: Target, value: Node, evaluated?: Evaluated): boolean {
    if (rules instanceof SchemaError) throw rules;
    return this.matchesInPlace(rules as Rules, value, evaluated);
  }

  private matches(rules: Rules, value: Node, outer: Evaluated): boolean {
    if (++this.steps > QUICK_STEPS) requireTimeLimit();
    const type = this.index.typeOf(value);
    return (rules.freeTypes & type) !== 0 || this.matchesRules(rules, type, value, outer);
  }

  private matchesRules(rules: Rules, type: number, value: Node, outer: Evaluated): boolean {
    const earlier = this.mismatches.length;
    if ((rules.types & type) === 0 && !this.isAllowedInteger(rules, type, value)) {
      if (!this.explains) return false;
      this.fail("type", value, `Instance type "${typeNameOf(type)}" is invalid. Expected "${rules.expectedTypes}".`);
    }
    const container = type === TYPE.object ? rules.object : type === TYPE.array ? rules.array : undefined;
    const evaluated = outer ?? (container?.unevaluated === undefined ? undefined : new Set<Node>());
    if (rules.general !== undefined)
      for (const rule of rules.general)
        if (!this.matchesGeneral(rule, value, evaluated) && !this.explains) return false;
    let isMatch = true;
    if (type === TYPE.string) isMatch = rules.string === undefined || this.matchesString(rules.string, value);
    else if ((type & TYPE.number) !== 0)
      isMatch = rules.number === undefined || this.matchesNumber(rules.number, value);
    else if (container !== undefined)
      isMatch =
        type === TYPE.object
          ? this.matchesObject(container as ObjectRules, value, evaluated)
          : this.matchesArray(container as ArrayRules, value, evaluated);
    return isMatch && this.mismatches.length === earlier;
  }

  /** A number with a fraction or an exponent may be an integer too, such as 1.0. */
  private isAllowedInteger({ types }: Rules, type: number, node: Node): boolean {
    if (type !== TYPE.number || (types & TYPE.integer) === 0) return false;
    const value = Number(this.numberOf(node));
    return Math.floor(value) === value;
  }

  /** Applies a further schema to the same value. It does not see what its neighbours have evaluated. */
  private matchesInPlace(rules: Rules, value: Node, evaluated: Evaluated): boolean {
    if (evaluated === undefined) return this.matches(rules, value, undefined);
    const own = new Set<Node>();
    if (!this.matches(rules, value, own)) return false;
    this.spend(own.size);
    for (const key of own) evaluated.add(key);
    return true;
  }

  /** Applies a schema to the item at position `at`, or if that is null, to a part of the member with this name. */
  private matchesChild(rules: Rules, value: Node, at: number | null, name = NONE): boolean {
    return this.explains ? this.explainChild(rules, value, at, name) : this.matches(rules, value, undefined);
  }

  private explainChild(rules: Rules, value: Node, at: number | null, name: Node): boolean {
    const { place } = this;
    this.place = at === null ? fieldPath(place, this.stringOf(name)) : `${place}[${at}]`;
    this.depth++;
    const isMatch = this.matches(rules, value, undefined);
    this.depth--;
    this.place = place;
    return isMatch;
  }

  /** Like `matchesInPlace`, for a schema whose mismatches are not errors. */
  private isMetBy(rules: Rules, value: Node, evaluated?: Evaluated): boolean {
    const earlier = this.mismatches.length;
    const isMatch = this.matchesInPlace(rules, value, evaluated);
    if (this.explains) this.mismatches.length = earlier;
    return isMatch;
  }

  private matchesGeneral(rule: GeneralRule, value: Node, evaluated: Evaluated): boolean {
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
        if (this.index.typeOf(value) !== TYPE.object || !this.namesOf(value).has(rule.name)) return true;
        return this.matchesInPlace(rule.rules, value, evaluated);
      case "if":
        return this.matchesInPlace(
          this.isMetBy(rule.when, value, evaluated) ? rule.ifTrue : rule.ifFalse,
          value,
          evaluated,
        );
    }
  }

  private isListed({ simple, others }: ValuesRule, node: Node): boolean {
    if (others.size === 0 && this.index.typeOf(node) >= TYPE.array) return false;
    const value = this.build(node);
    return isSimple(value) ? simple.has(value) : others.has(equalityKey(value));
  }

  private matchesAlternatives(
    keyword: "anyOf" | "oneOf",
    all: readonly Rules[],
    value: Node,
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

  private matchesObject(rules: ObjectRules, object: Node, evaluated: Evaluated): boolean {
    if (rules.problem !== undefined) throw rules.problem;
    const { index } = this;
    if (this.explains)
      for (const name of rules.required)
        if (!this.namesOf(object).has(name))
          this.fail("required", object, `Instance does not have required property "${name}".`);
    if (!this.matchesNames(rules, object)) return false;
    for (const each of rules.dependencies) if (!this.matchesDependency(each, object) && !this.explains) return false;

    const ordered = this.explains ? this.inSchemaOrder(rules, object) : undefined;
    let missing = rules.required.size;
    let position = NO_POSITION;
    let others: Node[] | undefined;
    for (let name = index.first(object), at = 0; name !== NONE; name = index.next(name), at++) {
      const current = ordered === undefined ? name : ordered[at];
      position = this.positionOf(rules, current, position);
      const property = position === NO_POSITION ? undefined : rules.properties[position];
      if (property?.isRequired) missing--;
      if (property?.rules === undefined) {
        others ??= [];
        others.push(current);
      } else if (this.stopsAt(property.rules, current, evaluated)) return false;
    }
    if (missing > 0 && !this.explains) return false;
    return (
      (others === undefined && rules.patterns.length === 0 && rules.unevaluated === undefined) ||
      this.matchesOthers(rules, object, others ?? [], evaluated)
    );
  }

  /** Applies the patterns to all names, and the remaining schemas to `others`, which `properties` lacks. */
  private matchesOthers(rules: ObjectRules, object: Node, others: readonly Node[], evaluated: Evaluated): boolean {
    const { index } = this;
    const { patterns, additional, unevaluated } = rules;
    const matched = patterns.length === 0 ? undefined : new Set<Node>();
    for (const { pattern, rules: inner } of patterns) {
      this.spend(1);
      for (const name of index.children(object)) {
        if (!this.passes(pattern, this.stringOf(name))) continue;
        matched?.add(name);
        if (this.stopsAt(inner, name, evaluated)) return false;
      }
    }
    if (additional !== undefined) {
      for (const name of others) if (!matched?.has(name) && this.stopsAt(additional, name, evaluated)) return false;
    } else if (unevaluated !== undefined)
      for (const name of index.children(object))
        if (!evaluated?.has(name) && this.stopsAt(unevaluated, name, evaluated)) return false;
    return true;
  }

  private positionOf({ table }: ObjectRules, name: Node, previous: number): number {
    this.spendOnText(name);
    return table === undefined ? NO_POSITION : table.find(this.index, name, previous);
  }

  private inSchemaOrder(rules: ObjectRules, object: Node): Node[] {
    const { properties } = rules;
    return this.index
      .children(object)
      .map((name) => {
        const position = this.positionOf(rules, name, NO_POSITION);
        return { name, position: properties[position]?.rules === undefined ? properties.length : position };
      })
      .sort((a, b) => a.position - b.position)
      .map(({ name }) => name);
  }

  /** Applies a schema to a property. Returns whether the walk ends there. */
  private stopsAt(rules: Rules, name: Node, evaluated: Evaluated): boolean {
    if (!this.matchesChild(rules, this.index.valueAfter(name), null, name)) return !this.explains;
    evaluated?.add(name);
    return false;
  }

  private matchesNames({ minProperties: min, maxProperties: max, names }: ObjectRules, object: Node): boolean {
    const { index } = this;
    if (min !== undefined && index.count(object) < min)
      if (!this.fail("minProperties", object, `Instance does not have at least ${min} properties.`)) return false;
    if (max !== undefined && index.count(object) > max)
      if (!this.fail("maxProperties", object, `Instance has more than ${max} properties.`)) return false;
    if (names === undefined) return true;
    for (let name = index.first(object); name !== NONE; name = index.next(name)) {
      const earlier = this.mismatches.length;
      if (this.matchesChild(names, name, null, name)) continue;
      const reason = `Property name "${this.stringOf(name)}" does not match schema.`;
      if (!this.failBefore(earlier, "propertyNames", object, reason)) return false;
    }
    return true;
  }

  private matchesDependency({ keyword, name, demands }: Dependency, object: Node): boolean {
    this.spend(1);
    const names = this.namesOf(object);
    if (!names.has(name)) return true;
    if (demands instanceof SchemaError) throw demands;
    if (Array.isArray(demands)) {
      this.spend(demands.length);
      return demands.every(
        (other) =>
          names.has(other) || this.fail(keyword, object, `Instance has "${name}" but does not have "${other}".`),
      );
    }
    const earlier = this.mismatches.length;
    return (
      this.matches(demands, object, undefined) ||
      this.failBefore(earlier, keyword, object, `Instance has "${name}" but does not match dependant schema.`)
    );
  }

  private namesOf(object: Node): ReadonlySet<string> {
    if (this.lastNames?.object !== object)
      this.lastNames = { object, names: new Set(this.index.children(object).map((name) => this.stringOf(name))) };
    return this.lastNames.names;
  }

  private matchesArray(rules: ArrayRules, array: Node, evaluated: Evaluated): boolean {
    const { minItems: min, maxItems: max, tuple, rest, unevaluated } = rules;
    const { index } = this;
    const length = index.count(array);
    if (max !== undefined && length > max)
      if (!this.fail("maxItems", array, `Array has too many items (${length} > ${max}).`)) return false;
    if (min !== undefined && length < min)
      if (!this.fail("minItems", array, `Array has too few items (${length} < ${min}).`)) return false;
    let item = index.first(array);
    let at = 0;
    for (; item !== NONE; item = index.next(item), at++) {
      const inner = at < tuple.length ? tuple[at] : rest;
      if (inner === undefined) break;
      evaluated?.add(item);
      if (!this.matchesChild(inner, item, at) && !this.explains) return false;
    }
    if (rules.contains !== undefined && !this.matchesContains(rules, array, evaluated)) return false;
    for (; unevaluated !== undefined && item !== NONE; item = index.next(item), at++) {
      if (evaluated?.has(item)) continue;
      evaluated?.add(item);
      if (!this.matchesChild(unevaluated, item, at) && !this.explains) return false;
    }
    const pair = rules.isUnique && length > 1 ? firstEqualPair(this.build(array) as unknown[]) : undefined;
    return pair === undefined || this.fail("uniqueItems", array, `Duplicate items at indexes ${pair.join(" and ")}.`);
  }

  private matchesContains(rules: ArrayRules, array: Node, evaluated: Evaluated): boolean {
    const { minContains: min, maxContains: max } = rules;
    const length = this.index.count(array);
    if (min === undefined && length === 0)
      return this.fail("contains", array, "Array is empty. It must contain at least one item matching the schema.");
    if (min !== undefined && length < min)
      return this.fail("minContains", array, `Array has fewer items (${length}) than minContains (${min}).`);
    let count = 0;
    for (const item of this.index.children(array)) {
      if (!this.isMetBy(rules.contains as Rules, item)) continue;
      evaluated?.add(item);
      count++;
    }
    if (min === undefined && count === 0)
      return this.fail("contains", array, "Array does not contain item matching schema.");
    if (min !== undefined && count < min) {
      const reason = `Array must contain at least ${min} items matching schema. Only ${count} items were found.`;
      return this.fail("minContains", array, reason);
    }
    if (max === undefined || count <= max) return true;
    const reason = `Array may contain at most ${max} items matching schema. ${count} items were found.`;
    return this.fail("maxContains", array, reason);
  }

  private matchesNumber(rules: readonly NumberRule[], node: Node): boolean {
    const value = this.numberOf(node);
    for (const { keyword, limit } of rules)
      if (!this.isWithin(keyword, node, value, limit))
        if (!this.fail(keyword, node, `${value} ${VIOLATIONS[keyword]} ${limit}.`)) return false;
    return true;
  }

  private isWithin(keyword: string, node: Node, value: ExactNumber, limit: ExactNumber): boolean {
    if (keyword === "multipleOf") {
      this.spend(
        this.index.width(node) + (typeof limit === "number" ? 0 : limit.magnitude.digits.length) + DIVISION_STEPS,
      );
      return isMultipleOf(value, limit);
    }
    const order = compareNumbers(value, limit);
    if (keyword === "minimum") return order >= 0;
    if (keyword === "maximum") return order <= 0;
    return keyword === "exclusiveMinimum" ? order > 0 : order < 0;
  }

  private matchesString({ minLength: min, maxLength: max, tests }: StringRules, node: Node): boolean {
    // A character has 1 to 4 bytes, or up to 12 as an escape.
    const bytes = this.index.width(node) - 2;
    const maxPerCharacter = this.index.isPlain(node) ? 4 : 12;
    if ((min !== undefined && bytes < maxPerCharacter * min) || (max !== undefined && bytes > max)) {
      const length = countCharacters(this.stringOf(node));
      if (min !== undefined && length < min)
        if (!this.fail("minLength", node, `String is too short (${length} < ${min}).`)) return false;
      if (max !== undefined && length > max)
        if (!this.fail("maxLength", node, `String is too long (${length} > ${max}).`)) return false;
    }
    const text = tests.length === 0 ? "" : this.stringOf(node);
    for (const { keyword, test, reason } of tests)
      if (!this.passes(test, text) && !this.fail(keyword, node, reason)) return false;
    return true;
  }

  private passes(test: TextTest | SchemaError, text: string): boolean {
    if (test instanceof SchemaError) throw test;
    this.spend(test.cost(text.length) / CHARS_PER_STEP);
    return test.test(text);
  }

  private stringOf(node: Node): string {
    this.spendOnText(node);
    return this.index.string(node);
  }

  private numberOf(node: Node): ExactNumber {
    this.spendOnText(node);
    const value = this.index.numeric(node);
    return typeof value === "number" ? value : exactNumber((value as JsonNumber).text);
  }

  private build(node: Node): unknown {
    if (this.index.typeOf(node) === TYPE.string) return this.stringOf(node);
    this.spendOnBuilding(node);
    return exactValue(this.index.tree(node));
  }

  private spendOnBuilding(node: Node): void {
    const { index } = this;
    const type = index.typeOf(node);
    this.spend(BUILDING_STEPS);
    if (type < TYPE.array) this.spendOnText(node);
    else
      for (const child of index.children(node)) {
        this.spendOnBuilding(child);
        if (type === TYPE.object) this.spendOnBuilding(index.valueAfter(child));
      }
  }

  private spendOnText(node: Node): void {
    this.spend(1 + ((this.index.width(node) / CHARS_PER_STEP) | 0));
  }

  private spend(steps: number): void {
    if (steps > QUICK_STEPS - this.steps) requireTimeLimit();
    else this.steps += Math.ceil(steps);
  }

  /** Records a mismatch if the walk explains. Returns whether the walk continues. */
  private fail(keyword: string, value: Node, reason: string, alternatives?: Mismatch[][]): boolean {
    if (this.explains)
      this.mismatches.push({ keyword, node: value, reason, alternatives, place: this.place, depth: this.depth });
    return this.explains;
  }

  /** Like `fail`, for a mismatch whose causes follow the first `earlier` mismatches. */
  private failBefore(earlier: number, keyword: string, value: Node, reason: string): boolean {
    if (!this.fail(keyword, value, reason)) return false;
    this.mismatches.splice(earlier, 0, this.mismatches.pop() as Mismatch);
    return true;
  }
}

/** Returns the indexes of the first item that recurs, and of its first repetition. */
function firstEqualPair(items: readonly unknown[]): [number, number] | undefined {
  const [simple, others] = [new Map<unknown, number>(), new Map<unknown, number>()];
  let pair: [number, number] | undefined;
  for (let at = 0; at < items.length; at++) {
    const seen = isSimple(items[at]) ? simple : others;
    const key = seen === simple ? items[at] : equalityKey(items[at]);
    const first = seen.get(key);
    if (first === undefined) seen.set(key, at);
    else if (pair === undefined || first < pair[0]) pair = [first, at];
  }
  return pair;
}

function typeNameOf(bits: number): string | undefined {
  return Object.entries(TYPE).findLast(([, bit]) => (bits & bit) !== 0)?.[0];
}

function countCharacters(text: string): number {
  let count = 0;
  for (let at = 0; at < text.length; at += (text.codePointAt(at) as number) > 0xffff ? 2 : 1) count++;
  return count;
}
