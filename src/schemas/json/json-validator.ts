import type { JsonInput } from "../json-input.ts";
import { SchemaError } from "../limits.ts";
import { tryWithoutTimeLimit, withTimeLimit } from "../time-limit.ts";
import { EncodingError, throwTooSlow } from "../typed-value.ts";
import { toEncodingError } from "./json-errors.ts";
import type { Subschema } from "./json-nodes.ts";
import { RuleBook, type Target } from "./json-rules.ts";
import { exactValue } from "./json-values.ts";
import { JsonWalk } from "./json-walk.ts";

/** Checks values against a JSON Schema and its parts. */
export class JsonValidator {
  private readonly book = new RuleBook();

  /** Throws an `EncodingError` if the value is invalid, reaches a part that cannot be checked, or takes too long. */
  check(schema: Subschema, input: JsonInput): void {
    const value = input.plain();
    const target = this.book.targetOf(schema);
    const size = input.text.length;
    if (this.isSureMatch(target, value, size)) return;
    const exact = exactValue(input.tree());
    const explain = (): EncodingError | undefined => {
      const walk = new JsonWalk(true);
      return matches(walk, target, exact) ? undefined : toEncodingError(walk.mismatches);
    };
    const error = withTimeLimit(size, explain, throwTooSlow);
    if (error !== undefined) throw error;
  }

  /** Returns whether the value matches; false also if that cannot be checked, for which `check` gives the reason. */
  accepts(schema: Subschema, value: unknown): boolean {
    const target = this.book.targetOf(schema);
    try {
      return limited(String(value).length, () => matches(new JsonWalk(this.book.hasProblems), target, value));
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error;
      return false;
    }
  }

  private isSureMatch(target: Target, value: unknown, size: number): boolean {
    // A walk that stops early could miss a part that cannot be checked.
    if (this.book.hasProblems) return false;
    return limited(size, () => {
      const walk = new JsonWalk(false);
      return matches(walk, target, value) && !walk.hasMetRounded;
    });
  }
}

/** Returns the result of a walk, which gets a time limit once it requires one. */
function limited(size: number, walk: () => boolean): boolean {
  let result = false;
  const isQuick = tryWithoutTimeLimit(() => {
    result = walk();
  });
  return isQuick ? result : withTimeLimit(size, walk, throwTooSlow);
}

function matches(walk: JsonWalk, target: Target, value: unknown): boolean {
  try {
    return walk.matchesTarget(target, value);
  } catch (error) {
    // References that form a loop overflow the stack, and a pattern may be too large to compile.
    if (!(error instanceof SchemaError || error instanceof RangeError || error instanceof SyntaxError)) throw error;
    throw new EncodingError(`The schema cannot be used: ${error.message.split("\n", 1)[0]}.`);
  }
}
