import { type JsonIndex, ROOT } from "../json-index.ts";
import { JsonInput } from "../json-input.ts";
import { SchemaError } from "../limits.ts";
import { tryWithoutTimeLimit, withTimeLimit } from "../time-limit.ts";
import { EncodingError, throwTooSlow } from "../typed-value.ts";
import { toEncodingError } from "./json-errors.ts";
import type { Subschema } from "./json-nodes.ts";
import { RuleBook, type Target } from "./json-rules.ts";
import { JsonWalk } from "./json-walk.ts";

/** Checks values against a JSON Schema and its parts. */
export class JsonValidator {
  private readonly book = new RuleBook();

  /** Throws an `EncodingError` if the value is invalid, reaches a part that cannot be checked, or takes too long. */
  check(schema: Subschema, input: JsonInput): void {
    const index = input.index();
    const target = this.book.targetOf(schema);
    // A walk that stops early could miss a part that cannot be checked.
    if (!this.book.hasProblems && isMatch(index, target, false)) return;
    const explain = (): EncodingError | undefined => {
      const walk = new JsonWalk(index, true);
      return matches(walk, target) ? undefined : toEncodingError(walk.mismatches, index);
    };
    const error = withTimeLimit(index.size, explain, throwTooSlow);
    if (error !== undefined) throw error;
  }

  /** Returns whether the value matches; false also if that cannot be checked, for which `check` gives the reason. */
  accepts(schema: Subschema, value: unknown): boolean {
    const target = this.book.targetOf(schema);
    try {
      return isMatch(new JsonInput(JSON.stringify(value)).index(), target, this.book.hasProblems);
    } catch (error) {
      if (!(error instanceof EncodingError)) throw error;
      return false;
    }
  }
}

/** Returns the result of a walk, which gets a time limit once it requires one. */
function isMatch(index: JsonIndex, target: Target, explains: boolean): boolean {
  let result = false;
  const walk = (): boolean => {
    result = matches(new JsonWalk(index, explains), target);
    return result;
  };
  return tryWithoutTimeLimit(walk) ? result : withTimeLimit(index.size, walk, throwTooSlow);
}

function matches(walk: JsonWalk, target: Target): boolean {
  try {
    return walk.matchesTarget(target, ROOT);
  } catch (error) {
    // References that form a loop overflow the stack, and a pattern may be too large to compile.
    if (!(error instanceof SchemaError || error instanceof RangeError || error instanceof SyntaxError)) throw error;
    throw new EncodingError(`The schema cannot be used: ${error.message.split("\n", 1)[0]}.`);
  }
}
