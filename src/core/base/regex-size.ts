/** Maximum `expandedSize` of a client's regular expression. */
export const MAX_REGEX_SIZE = 10_000;
/** Number of names to match per turn of the event loop, if the expression has at most `USUAL_SIZE`. */
export const MATCHES_PER_SLICE = 500;
const USUAL_SIZE = 40;
/** A Unicode class such as `\pL` has hundreds of ranges, which makes it costly to compile. */
const UNICODE_CLASS_SIZE = 20;
/** Matches a quoted run, an escape, a character class, a repetition count or any other character. */
const TOKEN =
  /\\Q[\s\S]*?(?:\\E|$)|\\[pPx]\{[^{}]{0,50}\}|\\[pP][A-Z]|\\[\s\S]|\[\^?\]?(?:\[:\^?[a-z]+:\]|\\[\s\S]|[^\]])*\]?|\{(\d+)(?:,(\d*))?\}|[\s\S]/g;

/**
 * Estimates the size of a regular expression in RE2 syntax after its counted repetitions are written
 * out: `a{3}` counts as `aaa`. The time to compile and to match it grows with that size.
 */
export function expandedSize(regex: string): number {
  /** Sizes of the enclosing groups so far. */
  const outer: number[] = [];
  let size = 0;
  /** Size of the last character, class or group. */
  let last = 0;
  for (const [token, min, max] of regex.matchAll(TOKEN)) {
    if (token === "(") {
      outer.push(size);
      size = 0;
      last = 0;
    } else if (token === ")") {
      last = size + 2;
      size = last + (outer.pop() ?? 0);
    } else if (min !== undefined) {
      // RE2 rejects counts above 1,000. The caps keep the sums finite.
      const repeated = Math.min(last * Math.min(Math.max(Number(min), Number(max ?? 0), 1), 1000), 2 ** 40);
      size += repeated - last;
      last = repeated;
    } else if ("*+?".includes(token) || token === "\\Q\\E") size++;
    else {
      const classes = token.match(/\\[pP]/g)?.length ?? 0;
      last = token.startsWith("\\Q") ? token.length : 1 + classes * UNICODE_CLASS_SIZE;
      size += last;
    }
  }
  return outer.reduce((sum, each) => sum + each, size);
}

/** Returns how much of `MATCHES_PER_SLICE` one match uses, for an expression of this size. */
export function matchCost(size: number): number {
  return Math.ceil(size / USUAL_SIZE);
}
