import { Failure } from "../../runtime/failure.ts";
import { type Condition, comparisonsIn, type Path, parseCondition, pathText } from "./condition.ts";
import { compileCondition, presenceTest } from "./field-match.ts";
import { type DecodedParts, PartView, type RecordTest, RecordView, type SearchedRecord } from "./record-view.ts";
import { unescaped } from "./scalars.ts";
import { countReason, every, isDoubt, type ReasonCount, undecidedLines, type Verdict } from "./verdict.ts";

/** The records to find. A record must match every part that is set. */
export interface RecordFilter {
  /** Text in the key, the value or a header, ignoring case. */
  readonly contains?: string | undefined;
  readonly key?: string | undefined;
  /** Headers, each as NAME or NAME=VALUE. */
  readonly header?: readonly string[] | undefined;
  /** Conditions, as `parseCondition` reads them. */
  readonly where?: readonly string[] | undefined;
  /** Lowest timestamp, in ms since 1970. */
  readonly since?: number | undefined;
  /** First timestamp that no longer matches, in ms since 1970. */
  readonly until?: number | undefined;
}

/** Maximum length of a piece of JSON that is found with any spacing. Regular expressions have a size limit. */
const MAX_SPACED_CHARS = 2_000;
/** Maximum length of a request's filter as JSON. */
const MAX_FILTER_CHARS = 100_000;

export function hasFilter({ contains, key, header, where, since, until }: RecordFilter): boolean {
  return [contains, key, header?.[0], where?.[0], since, until].some((each) => each !== undefined);
}

/** Validates a filter from a request. Throws a `Failure` that names the invalid part. */
export function parseFilter(json: unknown = {}): RecordFilter {
  if (typeof json !== "object" || json === null) throw new Failure("filter must be an object.");
  const { length } = JSON.stringify(json);
  if (length > MAX_FILTER_CHARS)
    throw new Failure(`filter has ${length} characters, but at most ${MAX_FILTER_CHARS} are allowed.`);
  for (const [name, value] of Object.entries(json)) {
    const expect = (isValid: boolean, what: string): void => {
      if (!isValid) throw new Failure(`filter.${name} is ${JSON.stringify(value)}, but must be ${what}.`);
    };
    if (name === "contains" || name === "key") expect(typeof value === "string", "a string");
    else if (name === "since" || name === "until") expect(Number.isSafeInteger(value), "a time in ms since 1970");
    else if (name === "header" || name === "where")
      expect(Array.isArray(value) && value.every((each) => typeof each === "string"), "a list of strings");
    else throw new Failure(`Unknown filter: ${name}. Use contains, key, header, where, since or until.`);
  }
  return json;
}

/** Tests records against a filter, and keeps what the user must know about the answers. */
export class Matcher<T extends SearchedRecord> {
  /** The records for which the filter could not tell. */
  readonly undecided: ReasonCount[] = [];
  private readonly filter: RecordFilter;
  private readonly tests: readonly RecordTest[];
  private readonly decode: ((record: T) => DecodedParts | undefined) | undefined;
  /** Tests for the compared fields that no record has had so far, by path. */
  private readonly unseen: Map<string, RecordTest>;
  /** Paths of the fields that a readable record has lacked. */
  private readonly missed = new Set<string>();

  /** `decode` provides the JSON of keys and values with a schema. Throws a `Failure` if a condition is invalid. */
  constructor(filter: RecordFilter, decode?: (record: T) => DecodedParts | undefined) {
    const { contains, key, header = [], where = [] } = filter;
    const conditions = where.map(parseCondition);
    this.filter = filter;
    this.tests = [
      ...(key === undefined ? [] : [exactTest({ root: "key", steps: [] }, key)]),
      ...header.map(headerTest),
      ...(contains ? [textTest(contains)] : []),
      ...conditions.map((each) => compileCondition(each)),
    ];
    this.decode = this.tests.length > header.length ? decode : undefined;
    this.unseen = expectedFields(conditions);
  }

  /** Returns whether the answer is yes. Counts the record if the filter cannot tell. */
  readonly matches = (record: T): boolean => {
    const verdict = this.verdictOn(record);
    if (isDoubt(verdict)) countReason(this.undecided, record, verdict.reason);
    return verdict === true;
  };

  verdictOn(record: T): Verdict {
    const { since = -Infinity, until = Infinity } = this.filter;
    if (record.timestamp < since || record.timestamp >= until) return false;
    const view = new RecordView(record, this.decode?.(record));
    for (const [field, test] of this.unseen) {
      const isPresent = test(view);
      if (isPresent === true) this.unseen.delete(field);
      else if (isPresent === false) this.missed.add(field);
    }
    return every(this.tests, (test) => test(view));
  }

  get hasSeenAllFields(): boolean {
    return this.unseen.size === 0;
  }

  /** Returns the compared fields that none of the records had, which are probably misspelt. */
  absentFields(): string[] {
    return [...this.missed].filter((field) => this.unseen.has(field));
  }

  notes(): string[] {
    const absent = this.absentFields().map((field) => `None of the records has \`${field}\`, so it counted as null.`);
    return [...undecidedLines(this.undecided), ...absent];
  }
}

/** Returns a test for each compared field, except the optional ones, which are compared with null and with a value. */
function expectedFields(conditions: readonly Condition[]): Map<string, RecordTest> {
  const comparisons = conditions.flatMap(comparisonsIn).filter(({ path }) => path.steps.length > 0);
  const fields = new Map(comparisons.map(({ path }) => [pathText(path.root, path.steps), presenceTest(path)]));
  const [withNull, withValue] = [true, false].map((isNull) =>
    comparisons.flatMap(({ path, value }) => ((value === null) === isNull ? pathText(path.root, path.steps) : [])),
  );
  for (const field of withNull) if (withValue.includes(field)) fields.delete(field);
  return fields;
}

function exactTest(path: Path, text: string): RecordTest {
  return compileCondition({ kind: "comparison", path, operator: "==", value: text, text, isExact: true });
}

function headerTest(header: string): RecordTest {
  const at = header.indexOf("=");
  if (at < 0) return (view) => view.headers(header).length > 0 || (view.unknownHeaders ?? false);
  return exactTest({ root: "headers", steps: [header.slice(0, at)] }, header.slice(at + 1));
}

/** `toLowerCase` alone makes a sigma depend on its place in the word, and adds a dot to the Turkish capital I. */
function foldCase(text: string): string {
  return text.toLowerCase().replaceAll("ς", "σ").replaceAll("i\u0307", "i");
}

function compressionDoubt({ bytes }: PartView): Verdict | null {
  return bytes[0] === 0x1f && bytes[1] === 0x8b ? { reason: "The application has compressed it with gzip." } : null;
}

function textTest(text: string): RecordTest {
  const wanted = foldCase(text);
  const spaced = /"\s*:/.test(wanted.slice(0, MAX_SPACED_CHARS)) ? withAnySpacing(wanted) : null;
  const hasAccents = wanted.normalize("NFC") !== wanted.normalize("NFD");
  const mayBeHex = /^(0x)?[\da-f]+$/.test(wanted);
  const mayBeInteger = /^-?\d+$/.test(wanted);
  const isIn = (lower: string): boolean => (spaced === null ? lower.includes(wanted) : spaced.test(lower));
  const has = (part: PartView | null): boolean => {
    if (part === null) return false;
    const lower = foldCase(part.text);
    if (isIn(lower)) return true;
    const readings = [...unescaped(part.text), ...part.byteFields(), ...part.otherEncodings()];
    if (hasAccents) readings.push(part.text.normalize("NFC"), part.text.normalize("NFD"));
    if (readings.some((each) => isIn(foldCase(each)))) return true;
    if (mayBeInteger && part.integer === wanted) return true;
    return mayBeHex && (wanted.startsWith("0x") || lower.includes("\ufffd")) && part.hex?.includes(wanted) === true;
  };
  // A large integer only seems to begin with a schema id.
  const doubtOf = (part: PartView | null): Verdict | null =>
    part?.integer === null ? (part.doubt ?? compressionDoubt(part)) : null;
  return (view) =>
    has(view.value) ||
    has(view.key) ||
    view.record.headers.some(({ key, value }) => has(new PartView(key)) || has(value && new PartView(value))) ||
    (view.unknownHeaders ?? doubtOf(view.value) ?? doubtOf(view.key) ?? false);
}

/** Returns a pattern for a piece of JSON, which may have been copied from an indented view; null if it is too long. */
export function withAnySpacing(json: string): RegExp | null {
  if (json.length > MAX_SPACED_CHARS) return null;
  const pieces = json.split(/([:,{}[\]])/).map((each) => each.trim().replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
  return new RegExp(pieces.filter((each) => each !== "").join("\\s*"));
}
