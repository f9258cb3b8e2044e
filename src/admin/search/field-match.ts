// The evaluator of conditions. A comparison holds if any value at its path fits, and != is the opposite of ==.

import { isJson, quoteLongNumbers } from "../../schemas/json-text.ts";
import { type Comparison, type Condition, isMethod, isPlace, JSON_NUMBER, type Path, pathText } from "./condition.ts";
import { BYTES, Constant, NOT_ASCII } from "./constant.ts";
import { member, similarName, testFields } from "./field-walk.ts";
import type { PartView, RecordTest } from "./record-view.ts";
import { DECIMAL, normalize, parseTime, unescaped } from "./scalars.ts";
import { every, isDoubt, not, some, type Verdict } from "./verdict.ts";

/** Number of records that a comparison must have decided before it rules out others without parsing them. */
const PARSED_RECORDS = 1_000;

/** Compiles a condition. `isNegated` says that a "no" will select the record. */
export function compileCondition(condition: Condition, isNegated = false): RecordTest {
  if (condition.kind === "not") {
    const test = compileCondition(condition.operand, !isNegated);
    return (view) => not(test(view));
  }
  if (condition.kind !== "comparison") {
    const tests = condition.operands.map((each) => compileCondition(each, isNegated));
    const combine = condition.kind === "and" ? every : some;
    return (view) => combine(tests, (test) => test(view));
  }
  if (condition.operator.startsWith("!"))
    return compileCondition({ kind: "not", operand: { ...condition, operator: "==" } }, isNegated);
  const test = compileComparison(condition);
  return isNegated ? test : withShortcut(condition, test);
}

/** Returns a test whether a record has anything but null at `path`. */
export function presenceTest(path: Path): RecordTest {
  const { name, steps } = splitPath(path);
  return partsTest(path, (part) => {
    if (part === null || steps.length === 0 || isLengthOfText(part, path)) return part !== null;
    return part.json === undefined
      ? part.whyNoJson(name)
      : testFields(part.json, { root: name, hasSchema: part.hasSchema }, steps, (each) => each !== null);
  });
}

function compileComparison(comparison: Comparison): RecordTest {
  const { path, operator, value: wanted, text } = comparison;
  const { root } = path;
  if (isPlace(root)) {
    const nanos = parseTime(text)?.instant;
    const constant = new Constant(nanos === undefined ? comparison : { ...comparison, text: `${nanos}e-6` });
    return ({ record }) =>
      constant.test(record[root], () => String((root === "timestamp" ? record.exactTimestamp : null) ?? record[root]));
  }
  const [constant, item] = [new Constant(comparison), new Constant({ ...comparison, operator: "==" })];
  const { name, steps } = splitPath(path);
  const testWhole = compileWhole(name, comparison, constant);
  return partsTest(path, (part) => {
    if (part === null) return !steps.includes(null) && constant.test(null, String);
    if (steps.length === 0 && root !== "json" && !part.isScalar) return testWhole(part);
    if (isLengthOfText(part, path)) return testField(constant, part, [...part.text].length, ["length"]);
    // `json == null` finds the values that are not JSON.
    if (part.json === undefined) return (steps.length === 0 && wanted === null && !part.doubt) || part.whyNoJson(name);
    return testFields(part.json, { root: name, hasSchema: part.hasSchema }, steps, (value, names) =>
      operator === "includes" && Array.isArray(value)
        ? some(value, (each, index) => testField(item, part, each, [...names, String(index)]))
        : testField(constant, part, value, names),
    );
  });
}

/** Splits a path into the name of a key, value or header, and the steps within it. */
function splitPath({ root, steps }: Path): { name: string; steps: Path["steps"] } {
  const outer = root === "headers" ? 1 : 0;
  return { name: pathText(root, steps.slice(0, outer)), steps: steps.slice(outer) };
}

function partsTest({ root, steps }: Path, test: (part: PartView | null) => Verdict): RecordTest {
  if (root !== "headers") return (view) => view.unknown ?? test(root === "key" ? view.key : view.value);
  const name = steps[0] ?? null;
  return (view) => {
    const parts = view.headers(name);
    if (parts.length > 0) return some(parts, test);
    const similar = name === null ? undefined : similarName(view.headerNames(), name);
    if (similar === undefined) return view.unknownHeaders ?? test(null);
    return { reason: `There is no header ${name}. Write \`${pathText(root, [similar])}\`.` };
  };
}

function isLengthOfText(part: PartView, { root, steps }: Path): boolean {
  if (root === "json" || steps.at(-1) !== "length" || steps.length !== (root === "headers" ? 2 : 1)) return false;
  return !part.isBinary && member(part.json, "length") === undefined;
}

function testField(constant: Constant, part: PartView, value: unknown, names: readonly string[]): Verdict {
  const digits = (): string => String(names.at(-1) === "length" ? value : names.reduce(member, part.exactJson()));
  const isBytes = (each: unknown): each is string => part.hasSchema && typeof each === "string" && BYTES.test(each);
  if (names.at(-1) === "length" && isBytes(names.slice(0, -1).reduce(member, part.json)))
    return constant.lengthOfBytes();
  const verdict = isBytes(value) ? constant.testBytes(value) : constant.test(value, digits);
  // A method or a year may be meant for a date's text rather than for the number that stores it.
  const isOpen = isDoubt(verdict) || constant.mayBeDate || (!verdict && constant.isMethod);
  const logical = isOpen ? names.reduce(member, part.logicalValues()) : null;
  return typeof logical === "string" ? constant.testLogical(logical) : verdict;
}

/** Returns a test of a key, value or header as text or, if it is binary, in the form that the constant has. */
function compileWhole(name: string, comparison: Comparison, constant: Constant): (part: PartView) => Verdict {
  const { operator, value: wanted, text, isExact } = comparison;
  const json = operator.startsWith("=") && /^\s*[{[]/.test(text) && isJson(text) ? canonicalJson(text) : null;
  return (part) => {
    if (wanted === null) return false;
    if (operator === "includes" && [...unescaped(part.text), ...part.byteFields()].some((each) => each.includes(text)))
      return true;
    if (part.hasSchema && part.json !== undefined && !isMethod(operator))
      return json === null ? constant.test(part.json, String) : json === canonicalJson(part.text);
    if (!part.isBinary && part.doubt === null) {
      if (operator.startsWith("=") && spellsInteger(part.bytes, text))
        return { reason: `\`${name}\` is this integer, or else text. Compare it with that text.` };
      return isExact ? part.text === text : constant.testUntyped(part.text);
    }
    if (text.startsWith("0x")) return constant.testUntyped(part.hex ?? part.text);
    const integer = JSON_NUMBER.test(text) ? part.integer : null;
    if (integer !== null && (integer === text || !part.mayBeAvroNumber)) return constant.testUntyped(integer);
    if (isMethod(operator) ? part.text[operator](text) : part.text === text) return constant.testUntyped(part.text);
    return part.doubt ?? { reason: `\`${name}\` is binary. Compare it with bytes, such as "0x00ff".` };
  };
}

/** Returns the same text for JSON that differs only in its spacing and in the order of its fields. */
function canonicalJson(text: string): string {
  const byName = ([a]: [string, unknown], [b]: [string, unknown]): number => (a < b ? -1 : 1);
  return JSON.stringify(JSON.parse(quoteLongNumbers(text)), (_, value: unknown) =>
    value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort(byName)) : value,
  );
}

/** Returns whether bytes that read as text are also this integer of 4 or 8 bytes, which has at least nine digits. */
function spellsInteger(bytes: Uint8Array, digits: string): boolean {
  if (digits.length < 9 || (bytes.length !== 4 && bytes.length !== 8)) return false;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return String(bytes.length === 4 ? view.getInt32(0) : view.getBigInt64(0)) === digits;
}

/** Parsing takes most of a search's time, and an object whose text lacks a constant has no field that equals it. */
function withShortcut({ path, operator, value, text }: Comparison, test: RecordTest): RecordTest {
  const hasOneSpelling =
    value !== null && !/^(true|false)$/i.test(text) && !NOT_ASCII.test(text) && parseTime(text) === null;
  if (path.root !== "json" || !operator.startsWith("=") || !hasOneSpelling || path.steps.at(-1) === "length")
    return test;
  // Every notation of a number has its significant digits, perhaps with a point among them.
  const digits =
    DECIMAL.test(text) && new RegExp([...normalize(text).digits.slice(0, 20).replace(/0+$/, "")].join("\\.?"));
  // An escape sequence can stand for any character.
  const mayOccur = (json: string): boolean =>
    digits ? digits.test(json) || json.includes("\\u") : json.includes(text) || json.includes("\\");
  let decided = 0;
  return (view) => {
    const json = decided >= PARSED_RECORDS && !view.unknown && view.value?.hasSchema === false ? view.value.text : "";
    if (json.startsWith("{") && json.endsWith("}") && !mayOccur(json)) return false;
    const verdict = test(view);
    decided = isDoubt(verdict) ? 0 : decided + 1;
    return verdict;
  };
}
