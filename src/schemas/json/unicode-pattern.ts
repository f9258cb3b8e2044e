/** A property class, an escape, a character class, a quantifier, or a bracket that stands for itself. */
const TOKEN = /\\[pPu]\{[^}]*\}|\\.|\[(?:\\.|[^\\\]])*\]|\{\d+(?:,\d*)?\}|[{}\]]/gs;
/** A hyphen next to a class such as `\w`, or any other escape. */
const CLASS_TOKEN = /\\[dDsSwW]-|-(?=\\[dDsSwW])|\\./gs;

/**
 * Rewrites a regular expression for JavaScript's Unicode mode, in which the validator compiles it.
 * That mode rejects forms that Java and Python accept, such as `\-`, `[\w-.]` and a literal `{`.
 */
export function unicodePattern(pattern: string): string {
  return pattern.replace(TOKEN, (token) => {
    if (token.length === 1) return `\\${token}`;
    return token.startsWith("[") ? token.replace(CLASS_TOKEN, inClass) : portableEscape(token);
  });
}

function inClass(token: string): string {
  if (token === "-") return "\\-";
  return token.length === 3 ? `${token.slice(0, 2)}\\-` : portableEscape(token);
}

function portableEscape(token: string): string {
  const isNeedless = /^\\[^a-zA-Z\d^$\\.*+?()[\]{}|/]$/s.test(token);
  return isNeedless ? `\\u${token.charCodeAt(1).toString(16).padStart(4, "0")}` : token;
}
