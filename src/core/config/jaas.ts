export type JaasModule = "plain" | "scram" | "oauthbearer";

/** One login module in a JAAS line. */
export interface JaasEntry {
  readonly module: JaasModule;
  readonly options: ReadonlyMap<string, string>;
}

/** The built-in login modules, by Java class name. No class is actually loaded. */
const MODULES: readonly (readonly [string, JaasModule])[] = [
  ["org.apache.kafka.common.security.plain.PlainLoginModule", "plain"],
  ["org.apache.kafka.common.security.scram.ScramLoginModule", "scram"],
  ["org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule", "oauthbearer"],
];
const FLAGS = ["required", "requisite", "sufficient", "optional"];
const FORM = 'CLASS required NAME="VALUE" …;';

/** Skips whitespace and comments, then matches a quoted string, a word, `=` or `;`. */
const TOKEN =
  /(?:\s+|\/\/[^\n]*|\/\*[\s\S]*?\*\/)*(?:"((?:\\[\s\S]|[^"\\])*)"|'((?:\\[\s\S]|[^'\\])*)'|([\p{L}\p{N}._$-]+)|([=;])|$)/uy;

interface Token {
  readonly text: string;
  readonly kind: "quoted" | "word" | "sign" | "end";
}

/**
 * Parses a `sasl.jaas.config` line with one login module. If the line is malformed, returns the
 * reason. The reason never quotes the line's values, because they may be passwords.
 */
export function parseJaas(line: string): JaasEntry | string {
  const tokens = tokenize(line);
  if (tokens === null) return `it must have the form ${FORM}, with values in quotes`;
  const [className, flag] = tokens;
  if (className.kind === "end") return `it is empty; it must have the form ${FORM}`;
  const module = MODULES.find(([name]) => name === className.text)?.[1];
  if (module === undefined) {
    return `the login module must be one of ${MODULES.map(([name]) => name).join(", ")}`;
  }
  if (flag.kind !== "word" || !FLAGS.includes(flag.text.toLowerCase())) {
    return `the login module's name must be followed by ${FLAGS.join(", ")}`;
  }
  const options = new Map<string, string>();
  let at = 2;
  for (; tokens[at].kind === "word" || tokens[at].kind === "quoted"; at += 3) {
    const [name, equals, value] = tokens.slice(at, at + 3);
    if (equals?.text !== "=" || equals.kind !== "sign") return 'each option must have the form NAME="VALUE"';
    if (value === undefined || value.kind === "sign" || value.kind === "end")
      return `the option ${name.text} has no value`;
    if (value.kind === "word" && /^\d/.test(value.text)) {
      return `the value of ${name.text} begins with a digit, so it must be in quotes`;
    }
    options.set(name.text, value.text);
  }
  if (tokens[at].text !== ";" || tokens[at].kind !== "sign") return "it must end with a semicolon";
  if (tokens[at + 1].kind !== "end") return "it must contain only one login module";
  return { module, options };
}

/** Quotes a value for a JAAS line, so that Java and `parseJaas` can read it. */
export function quoteJaasValue(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n").replaceAll("\r", "\\r")}"`;
}

/** Splits the line into tokens. Returns null if it contains an invalid character. */
function tokenize(line: string): Token[] | null {
  const tokens: Token[] = [];
  for (TOKEN.lastIndex = 0; ; ) {
    const match = TOKEN.exec(line);
    if (match === null) return null;
    const [, double, single, word, sign] = match;
    const quoted = double ?? single;
    if (quoted !== undefined) tokens.push({ text: quoted.replace(/\\([\s\S])/g, unescapeCharacter), kind: "quoted" });
    else if (word !== undefined) tokens.push({ text: word, kind: "word" });
    else if (sign !== undefined) tokens.push({ text: sign, kind: "sign" });
    else {
      // Pad the list, because the parser looks up to two tokens ahead.
      for (let i = 0; i < 3; i++) tokens.push({ text: "", kind: "end" });
      return tokens;
    }
  }
}

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", t: "\t", r: "\r", f: "\f", b: "\b" };

function unescapeCharacter(_: string, char: string): string {
  return ESCAPES[char] ?? char;
}
