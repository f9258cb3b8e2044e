// Judges the results of Apache Kafka's tests by reasons.txt.

/** One line of the output of Runner.java. */
export interface Result {
  /** CLASS#METHOD, with [N] for the Nth invocation. Only CLASS if the class's setup failed. */
  readonly name: string;
  readonly outcome: "passed" | "failed" | "skipped";
  /** The stack trace, or the reason for a skip. */
  readonly detail: string;
  /** The log files of the test's nodes. */
  readonly logs: readonly string[];
  readonly ms: number;
  /** The lines of the failed assertions, if the test has run on to its end (see Wording.java). */
  readonly lines?: readonly number[];
}

export interface Reason {
  readonly kind: string;
  /** The pattern that the stack trace must contain; null for the kind `wording`. */
  readonly failure: RegExp | null;
  /** For the kind `wording`, the lines of the assertions that fail. */
  readonly lines: readonly number[];
}

/** The reason for each test that is expected to fail. */
export type Reasons = ReadonlyMap<string, Reason>;

export type Verdict = "passed" | "skipped" | "failed as listed" | "FAILED" | "PASSED, BUT IS LISTED";

const REASON = /^(java|difference|wording|flaky): \S/;
const FAILURE = /^fails: (?=\S)/;
/**
 * JUnit attaches the errors of a test's teardown in this way. They must not excuse the test's own error, which is the
 * first suppressed one after a timeout.
 */
const SUPPRESSED = /(?<!timed out after \d+ \w+\n)^\tSuppressed: .*(\n(?!Caused by: ).*)*/gm;
const TEST = /^ {2}([\w.$]+(?:#\w+(?:\[\d+\])?)?)((?: \d+)*)$/;

/** Returns the reason for each test in the text of reasons.txt. Throws if a line is malformed. */
export function parseReasons(text: string): Map<string, Reason> {
  const reasons = new Map<string, Reason>();
  let kind: string | undefined;
  let failure: RegExp | null = null;
  for (const [index, line] of text.split("\n").entries()) {
    if (line.startsWith("#")) continue;
    const [, name, numbers = ""] = TEST.exec(line) ?? [];
    const lines = numbers.split(" ").slice(1).map(Number);
    const hasFailure = kind === "wording" ? lines.length > 0 : lines.length === 0 && failure !== null;
    if (line === "" || REASON.test(line)) [kind, failure] = [REASON.exec(line)?.[1], null];
    else if (FAILURE.test(line) && kind !== undefined) failure = patternOf(line.replace(FAILURE, ""));
    else if (name !== undefined && !reasons.has(name) && kind !== undefined && hasFailure)
      reasons.set(name, { kind, failure, lines });
    else {
      throw new Error(
        `reasons.txt:${index + 1}: expected "java: …", "difference: …", "wording: …" or "flaky: …", or below these an indented test that is not listed yet (with line numbers for wording, and otherwise after "fails: …"), but found: ${line}`,
      );
    }
  }
  return reasons;
}

/** Returns the pattern for a literal text, in which " … " stands for anything and " | " separates alternatives. */
function patternOf(text: string): RegExp {
  const literal = text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  return new RegExp(literal.replaceAll(" … ", ".*").replaceAll(" \\| ", "|"), "s");
}

export function verdictOf({ name, outcome, detail, lines = [] }: Result, reasons: Reasons): Verdict {
  if (outcome === "skipped") return outcome;
  const reason = reasonOf(name, reasons);
  if (outcome === "passed") return reason === undefined || reason.kind === "flaky" ? "passed" : "PASSED, BUT IS LISTED";
  if (reason?.lines.join() !== lines.join()) return "FAILED";
  return reason.failure === null || reason.failure.test(detail.replace(SUPPRESSED, "")) ? "failed as listed" : "FAILED";
}

/** Returns why a run of these selections fails, or nothing if it passes. */
export function problemsOf(selections: readonly string[], results: readonly Result[], reasons: Reasons): string[] {
  const problems: string[] = [];
  for (const result of results) {
    const verdict = verdictOf(result, reasons);
    const lack = reasonOf(result.name, reasons) === undefined ? "has no reason for that" : "lists another failure";
    if (verdict === "FAILED") problems.push(`${result.name} failed, and reasons.txt ${lack}.`);
    if (verdict === "PASSED, BUT IS LISTED") problems.push(`${result.name} passed. Remove it from reasons.txt.`);
  }
  const hasResult = (selection: string) => results.some(({ name }) => isSelected(name, selection));
  for (const selection of selections) if (!hasResult(selection)) problems.push(`${selection} has no tests.`);
  for (const listed of reasons.keys()) {
    if (selections.some((selection) => isSelected(listed, selection)) && !hasResult(listed))
      problems.push(`${listed} is in reasons.txt, but there is no such test.`);
  }
  return problems;
}

/** Returns a line of counts. Kafka's classes mix in unit tests, which say nothing about Holdfast and count apart. */
export function summaryOf(results: readonly Result[], reasons: Reasons): string {
  const counts = new Map<string, number>();
  for (const result of results) {
    const verdict = verdictOf(result, reasons);
    const kind = verdict === "failed as listed" ? ` (${reasonOf(result.name, reasons)?.kind})` : "";
    const label = verdict === "passed" && result.logs.length === 0 ? "passed without a cluster" : verdict + kind;
    counts.set(label, (counts.get(label) ?? 0) + 1);
  }
  return [...counts]
    .sort((a, b) => b[1] - a[1])
    .map(([label, count]) => `${count} ${label}`)
    .join(", ");
}

export function isUnexpected(result: Result, reasons: Reasons): boolean {
  return ["FAILED", "PASSED, BUT IS LISTED"].includes(verdictOf(result, reasons));
}

function reasonOf(name: string, reasons: Reasons): Reason | undefined {
  return reasons.get(name) ?? reasons.get(methodOf(name));
}

export function classOf(name: string): string {
  return name.split("#")[0];
}

export function methodOf(name: string): string {
  return name.replace(/\[\d+\]$/, "");
}

export function isSelected(name: string, selection: string): boolean {
  return name === selection || methodOf(name) === selection || name.startsWith(`${selection}#`);
}
