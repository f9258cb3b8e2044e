// The tests of `pattern` and `format`, each with a bound on its cost.
import { Validator } from "@cfworker/json-schema";
import { SchemaError } from "../limits.ts";
import { unicodePattern } from "./unicode-pattern.ts";

/** Formats whose check takes time in proportion to the text. */
const LINEAR_FORMATS = ["date", "time", "date-time", "uuid", "ipv4", "hostname", "email"];
/** A repeated group, or a backreference. */
const NESTED = /\)[*+{]|\\[1-9k]/;
const REPETITION = /[*+]|\{\d+,/g;
/** Length above which even compiling a pattern may take long. */
const MAX_PLAIN_PATTERN_CHARS = 200;
const HOST_LABEL = /^(?!-)[a-z\d-]{1,63}(?<!-)$/i;
const MAX_HOST_CHARS = 253;

export interface TextTest {
  test(text: string): boolean;
  /** Returns an upper bound on the number of characters that `test` reads for a text of this length. */
  cost(length: number): number;
}

/** Throws a `SchemaError` if JavaScript rejects the pattern. */
export function patternTest(pattern: string): TextTest {
  const expression = compile(pattern);
  const isUnbounded = pattern.length > MAX_PLAIN_PATTERN_CHARS || NESTED.test(pattern);
  // Each option or alternative may double the ways to match, and each repetition multiplies them by the length.
  const choices = isUnbounded ? Number.POSITIVE_INFINITY : 2 ** (pattern.split(/[?|]/).length - 1);
  const isAnchored = pattern.startsWith("^") && !pattern.includes("|");
  const degree = isUnbounded ? 0 : (pattern.match(REPETITION)?.length ?? 0) + (isAnchored ? 0 : 1);
  return {
    test: (text) => expression.test(text),
    cost(length) {
      let cost = choices * (length + pattern.length);
      for (let i = 0; i < degree; i++) cost *= length + 1;
      return cost;
    },
  };
}

function compile(pattern: string): RegExp {
  try {
    return new RegExp(unicodePattern(pattern), "u");
  } catch (error) {
    throw new SchemaError((error as SyntaxError).message);
  }
}

/** The test of an unknown format accepts every text. */
export function formatTest(format: string): TextTest {
  let validator: Validator | undefined;
  const costPerChar = LINEAR_FORMATS.includes(format) ? 20 : Number.POSITIVE_INFINITY;
  return {
    test(text) {
      validator ??= new Validator({ format }, { formats: { hostname: isHostName } });
      return validator.is(text);
    },
    cost: (length) => costPerChar * (length + 1),
  };
}

/** Follows RFC 1123. The library also applies the rules of international names, which reject `db--1.example.com`. */
function isHostName(text: string): boolean {
  const name = text.replace(/\.$/, "");
  return name.length <= MAX_HOST_CHARS && name.split(".").every((label) => HOST_LABEL.test(label));
}
