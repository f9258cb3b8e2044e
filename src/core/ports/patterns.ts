/** A compiled regular expression. */
export interface Pattern {
  /** Returns whether the whole text matches. */
  matches(text: string): boolean;
}

/**
 * Compiles clients' regular expressions, which use RE2 syntax. Matching time is linear in the
 * length of the text, so no client can block the broker.
 */
export interface Patterns {
  /** Returns the compiled expression, or the reason why it is invalid. */
  compile(expression: string): Pattern | string;
}
