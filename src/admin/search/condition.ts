// Parses conditions such as `json.total > 100 && key != null`.

import { ExitCode, Failure } from "../../runtime/failure.ts";
import { DECIMAL, parseTime } from "./scalars.ts";

const ROOTS = ["json", "key", "value", "headers", "partition", "offset", "timestamp"] as const;
const COMPARISONS = ["==", "!=", "===", "!==", "<", "<=", ">", ">="] as const;
const METHODS = ["includes", "startsWith", "endsWith"] as const;
const MAX_LENGTH = 20_000;
const MAX_DEPTH = 50;
const NAME = /^[\p{ID_Start}_$][\p{ID_Continue}$]*$/u;
const TOKEN =
  /"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\d{4}-\d\d-[\w:.+-]+|-?\d(?:[eE][+-]|[\w.])*|[\p{ID_Continue}$]+|[=!]==?|[<>]=|&&|\|\||\?\.|\S/gu;

export const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** Name of a member or index of an item; null for any item of an array. */
export type PathStep = string | null;

export interface Path {
  readonly root: (typeof ROOTS)[number];
  readonly steps: readonly PathStep[];
}

export interface Comparison {
  readonly kind: "comparison";
  readonly path: Path;
  readonly operator: (typeof COMPARISONS)[number] | (typeof METHODS)[number];
  readonly value: string | number | boolean | null;
  /** The value as text, in which a number has all its digits. */
  readonly text: string;
  /** Whether a key or header must have this very text, even if it is a time. */
  readonly isExact?: true;
}

export type Condition =
  | Comparison
  | { readonly kind: "not"; readonly operand: Condition }
  | { readonly kind: "and" | "or"; readonly operands: readonly Condition[] };

/** Parses a condition. Throws a `Failure` with the position if it is invalid. */
export function parseCondition(text: string): Condition {
  if (text.length > MAX_LENGTH)
    throw invalid(`it has ${text.length} characters, but at most ${MAX_LENGTH} are allowed`);
  const condition = new ConditionParser(text).parse();
  const [flaw] = comparisonsIn(condition).flatMap((each) => flawOf(each) ?? []);
  if (flaw !== undefined) throw new Failure(`Invalid condition: ${flaw}.`, "", ExitCode.usage);
  return condition;
}

/** Returns the condition that a field equals the JSON value `json`. In `names`, null is any item of an array. */
export function equalityCondition(root: Path["root"], names: readonly PathStep[], json: string): string {
  return `${pathText(root, names)} == ${json}`;
}

export function pathText(root: string, steps: readonly PathStep[]): string {
  const index = (name: string): string => (/^(0|[1-9]\d{0,8})$/.test(name) ? name : JSON.stringify(name));
  return (
    root + steps.map((name) => (name === null ? "[*]" : NAME.test(name) ? `.${name}` : `[${index(name)}]`)).join("")
  );
}

export function comparisonsIn(condition: Condition): Comparison[] {
  if (condition.kind === "comparison") return [condition];
  return condition.kind === "not" ? comparisonsIn(condition.operand) : condition.operands.flatMap(comparisonsIn);
}

export function isMethod(operator: string): operator is (typeof METHODS)[number] {
  return (METHODS as readonly string[]).includes(operator);
}

/** Returns whether `root` is one of the numbers that every record has. */
export function isPlace(root: Path["root"]): root is "partition" | "offset" | "timestamp" {
  return root === "partition" || root === "offset" || root === "timestamp";
}

/** Returns why a comparison cannot work on any record, with the right spelling; null if it can. */
function flawOf(comparison: Comparison): string | null {
  const { path, operator, value, text } = comparison;
  const field = pathText(path.root, path.steps);
  if (isPlace(path.root)) return flawOfPlace(comparison);
  if (!/^[<>]/.test(operator)) return null;
  if (value === null || /^(true|false)$/.test(text))
    return `${text} has no order. Write ${field} == ${text}, or use !=`;
  if (/^-?([\d.]+,[\d,.]+|\p{Sc} ?[\d,.]+|[\d,.]+ ?[\p{Sc}%])$/u.test(text))
    return `"${text}" is not a number. Write it like ${field} ${operator} 1234.5`;
  const isLikeDate = /^(\d\d?[./-]\d\d?[./-]\d{4}\b|\d{4}-\d\d?-\d\d?($|[T ]\d+:))/.test(text);
  if (!isLikeDate || parseTime(text) !== null) return null;
  return `"${text}" is not a valid time. Write it like ${field} ${operator} "2026-01-31T12:00:00Z"`;
}

function flawOfPlace({ path: { root, steps }, operator, text }: Comparison): string | null {
  const write = (constant: string): string => `Write ${root} ${isMethod(operator) ? ">=" : operator} ${constant}`;
  const example = `${write(root === "timestamp" ? '"2026-01-31T12:00:00Z"' : "2")}, for example`;
  if (steps.length > 0 || isMethod(operator)) return `${root} has no fields or methods. ${example}`;
  if (root !== "timestamp") {
    const fits =
      DECIMAL.test(text) && (/^[<>]/.test(operator) || (Number.isInteger(Number(text)) && Number(text) >= 0));
    return fits ? null : `${root} is a whole number from 0, but ${text} is not. ${example}`;
  }
  if (/^[12]\d{9}$/.test(text)) return `timestamp counts ms, so ${text} is in January 1970. ${write(`${text}000`)}`;
  const time = parseTime(text);
  if (DECIMAL.test(text) || time?.instant !== undefined) return null;
  if (time?.kind !== "date") return `timestamp is a time, but ${text} is not. ${example}`;
  const inUtc = `"${text}${text.includes(":") ? "" : "T00:00"}Z"`;
  return `"${text}" needs a time zone. ${write(inUtc)} for UTC, or an offset such as +01:00 instead of the Z`;
}

function invalid(why: string): Failure {
  const example = 'Example: json.total > 100 && headers.source == "web"';
  return new Failure(`Invalid condition: ${why}.`, example, ExitCode.usage);
}

class ConditionParser {
  private readonly tokens: readonly RegExpExecArray[];
  private at = 0;

  constructor(text: string) {
    this.tokens = [...text.matchAll(TOKEN)];
  }

  parse(): Condition {
    const condition = this.list("or", 0);
    if (this.peek() !== "") throw this.unexpected("&&, || or the end");
    return condition;
  }

  private list(kind: "and" | "or", depth: number): Condition {
    const operands: Condition[] = [];
    do operands.push(kind === "or" ? this.list("and", depth) : this.operand(depth));
    while (this.accept(kind === "or" ? "||" : "&&"));
    return operands.length === 1 ? operands[0] : { kind, operands };
  }

  private operand(depth: number, isNegated = false): Condition {
    if (depth > MAX_DEPTH) throw invalid(`it is nested more than ${MAX_DEPTH} levels deep`);
    if (this.accept("!")) return { kind: "not", operand: this.operand(depth + 1, true) };
    if (this.accept("(")) return this.closedBy(")", this.list("or", depth + 1));
    const path = this.path();
    if (this.accept(".")) {
      const operator = this.closedBy("(", this.oneOf(METHODS));
      return this.closedBy(")", { kind: "comparison", path, operator, ...this.literal() });
    }
    // JavaScript reads `!a == b` as `(!a) == b`.
    if (isNegated) throw invalid("a comparison after ! needs parentheses");
    return { kind: "comparison", path, operator: this.oneOf(COMPARISONS), ...this.literal() };
  }

  /** Reads a path, up to the call of a method. */
  private path(): Path {
    const root = this.oneOf(ROOTS);
    const steps: PathStep[] = [];
    while (this.peek(2) !== "(") {
      const isOptional = this.accept("?.");
      if (this.accept("[")) {
        const name = this.accept("*") ? null : stepName(this.literal());
        steps.push(this.closedBy("]", name));
      } else if (isOptional || this.accept(".")) {
        if (!NAME.test(this.peek())) throw this.unexpected("a field's name");
        steps.push(this.tokens[this.at++][0]);
      } else break;
    }
    if (this.peek().startsWith("-")) throw invalid('a name with a hyphen needs brackets, as in headers["trace-id"]');
    return { root, steps };
  }

  private literal(): Pick<Comparison, "value" | "text"> {
    const token = this.peek();
    if (parseTime(token) !== null) throw invalid(`a time needs quotation marks, as in "${token}"`);
    let value: Comparison["value"];
    try {
      value = JSON.parse(/^['"]./s.test(token) ? doubleQuoted(token) : token) as Comparison["value"];
    } catch {
      throw this.unexpected("a number, a string in quotation marks, true, false or null");
    }
    this.at++;
    return { value, text: typeof value === "string" ? value : token };
  }

  private oneOf<T extends string>(choices: readonly T[]): T {
    const found = choices.find((each) => this.accept(each));
    if (found === undefined) throw this.unexpected(`one of ${choices.join(", ")}`);
    return found;
  }

  private closedBy<T>(token: string, result: T): T {
    if (!this.accept(token)) throw this.unexpected(token);
    return result;
  }

  private accept(token: string): boolean {
    if (this.peek() !== token) return false;
    this.at++;
    return true;
  }

  private peek(ahead = 0): string {
    return this.tokens[this.at + ahead]?.[0] ?? "";
  }

  private unexpected(expected: string): Failure {
    const token = this.tokens[this.at];
    const where = token ? `at character ${token.index + 1}, but found ${token[0].slice(0, 40)}` : "at the end";
    return invalid(`expected ${expected} ${where}`);
  }
}

function doubleQuoted(quoted: string): string {
  return `"${quoted.slice(1, -1).replace(/\\.|"/g, (each) => (each === "\\'" ? "'" : each === '"' ? '\\"' : each))}"`;
}

/** Returns the field or index that a literal in brackets names. A number that JavaScript would round keeps its text. */
function stepName({ value, text }: Pick<Comparison, "value" | "text">): string {
  return Number.isSafeInteger(value) ? String(value) : text;
}
