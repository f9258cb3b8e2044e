import type { Patterns } from "../ports/index.ts";

/**
 * Approximates RE2 with JavaScript's RegExp, for the simulator, unit tests and browsers. RegExp can
 * take exponential time, so a broker with real clients must not use it.
 */
export const REGEXP_PATTERNS: Patterns = {
  compile(expression) {
    if (/\(\?<?[=!]/.test(expression)) return "lookaround is not supported";
    try {
      // Compile the expression alone first, because the added group would make `a)(b` valid.
      const whole = new RegExp(`^(?:${new RegExp(expression).source})$`);
      return { matches: (text) => whole.test(text) };
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      return error.message;
    }
  },
};
