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
/** Part of the error for missing credentials. */
export const JAAS_FILE_HINT = "they may also come from a JAAS file in KAFKA_OPTS";
const JAAS = "sasl.jaas.config";
const FLAGS = ["required", "requisite", "sufficient", "optional"];
const FORM = 'CLASS required NAME="VALUE" …;';

/** Whitespace and comments. */
const BLANK = /(?:\s|\/\/[^\r\n]*(?![^\r\n])|\/\*(?:[^*]|\*(?!\/))*\*\/)*/;
/** Skips blanks, then matches a quoted string, a word, or one of `=;{}`. */
const TOKEN = new RegExp(
  BLANK.source + /(?:"((?:\\[\s\S]|[^"\\])*)"|'((?:\\[\s\S]|[^'\\])*)'|([\p{L}\p{N}._$*-]+)|([=;{}])|$)/u.source,
  "uy",
);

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
  if (typeof tokens === "number") return `it must have the form ${FORM}, with values in quotes`;
  if (tokens[0].kind === "end") return `it is empty; it must have the form ${FORM}`;
  const module = moduleNamed(tokens[0]);
  if (module === undefined) {
    return `the login module must be one of ${MODULES.map(([name]) => name).join(", ")}`;
  }
  const parsed = parseModule(tokens, 0);
  if (typeof parsed === "string") return parsed;
  return tokens[parsed.end].kind === "end"
    ? { module, options: parsed.options }
    : "it must contain only one login module";
}

/**
 * Parses a JAAS file into its sections, without the login modules that are not built in.
 * `systemProperty` provides the values of `${name}`. If the file is malformed, returns the reason.
 */
export function parseJaasFile(
  text: string,
  systemProperty: (name: string) => string | undefined,
): Map<string, JaasEntry[]> | string {
  const form = `it must have the form SECTION { ${FORM} };`;
  const tokens = tokenize(text);
  if (typeof tokens === "number") return `line ${tokens}: ${form} with values in quotes, and // before comments`;
  const sections = new Map<string, JaasEntry[]>();
  for (let at = 0; tokens[at].kind !== "end"; at += 2) {
    const section = tokens[at].text;
    if (tokens[at].kind === "sign" || !isSign(tokens[at + 1], "{")) return form;
    if (sections.has(section)) return `it has the section ${section} twice`;
    const entries: JaasEntry[] = [];
    for (at += 2; !isSign(tokens[at], "}");) {
      const parsed = tokens[at].kind === "end" ? "it must end with };" : parseModule(tokens, at);
      if (typeof parsed === "string") return `section ${section}: ${parsed}`;
      const module = moduleNamed(tokens[at]);
      at = parsed.end;
      if (module === undefined) continue;
      const missing = expandOptions(parsed.options, systemProperty);
      if (missing !== null)
        return `section ${section}: the option ${missing} refers to a system property that is not set`;
      entries.push({ module, options: parsed.options });
    }
    if (!isSign(tokens[at + 1], ";")) return `section ${section}: it must end with };`;
    sections.set(section, entries);
  }
  return sections;
}

/** Replaces each `${name}` in the values. Returns the first option for which that fails, or null. */
function expandOptions(options: Map<string, string>, lookUp: (name: string) => string | undefined): string | null {
  const reference = /\$\{([^{}]+)\}/g;
  for (const [option, value] of options) {
    if ([...value.matchAll(reference)].some(([, name]) => lookUp(name) === undefined)) return option;
    options.set(
      option,
      value.replace(reference, (_, name: string) => lookUp(name) as string),
    );
  }
  return null;
}

/** Parses the login module whose class name is at `start`. `end` is the index after its semicolon. */
function parseModule(tokens: readonly Token[], start: number): { options: Map<string, string>; end: number } | string {
  const flag = tokens[start + 1];
  if (flag.kind !== "word" || !FLAGS.includes(flag.text.toLowerCase())) {
    return `the login module's name must be followed by ${FLAGS.join(", ")}`;
  }
  const options = new Map<string, string>();
  let at = start + 2;
  for (; tokens[at].kind === "word" || tokens[at].kind === "quoted"; at += 3) {
    const [name, equals, value] = tokens.slice(at, at + 3);
    if (!isSign(equals, "=")) return 'each option must have the form NAME="VALUE"';
    if (value.kind === "sign" || value.kind === "end") return `the option ${name.text} has no value`;
    if (value.kind === "word" && /^\d/.test(value.text)) {
      return `the value of ${name.text} begins with a digit, so it must be in quotes`;
    }
    options.set(name.text, value.text);
  }
  return isSign(tokens[at], ";") ? { options, end: at + 1 } : "it must end with a semicolon";
}

function moduleNamed({ text }: Token): JaasModule | undefined {
  return MODULES.find(([name]) => name === text)?.[1];
}

function isSign({ kind, text }: Token, sign: string): boolean {
  return kind === "sign" && text === sign;
}

/** As in Apache Kafka, a JAAS line counts only if its property names both the listener and the mechanism. */
export function jaasPropertyName(listener: string, mechanism: string): string {
  return `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}.${JAAS}`;
}

/** Formats a `sasl.jaas.config` line. */
export function formatJaas({ module, options }: JaasEntry): string {
  const pairs = [...options].map(([name, value]) => ` ${quoteJaasValue(name)}=${quoteJaasValue(value)}`);
  return `${MODULES.find(([, each]) => each === module)?.[0]} required${pairs.join("")};`;
}

/** Quotes a value for a JAAS line, so that Java and `parseJaas` can read it. */
export function quoteJaasValue(text: string): string {
  return `"${text.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n").replaceAll("\r", "\\r")}"`;
}

/** Splits the text into tokens. If it contains an invalid character, returns the number of its line. */
function tokenize(line: string): Token[] | number {
  const tokens: Token[] = [];
  for (TOKEN.lastIndex = 0; ;) {
    const start = TOKEN.lastIndex;
    const match = TOKEN.exec(line);
    if (match === null) return (line.slice(0, start) + BLANK.exec(line.slice(start))?.[0]).split(/\r\n?|\n/).length;
    const [, double, single, word, sign] = match;
    const quoted = double ?? single;
    if (quoted !== undefined) tokens.push({ text: quoted.replace(ESCAPE, unescapeCharacter), kind: "quoted" });
    else if (word !== undefined) tokens.push({ text: word, kind: "word" });
    else if (sign !== undefined) tokens.push({ text: sign, kind: "sign" });
    else {
      // Pad the list, because the parser looks up to two tokens ahead.
      for (let i = 0; i < 3; i++) tokens.push({ text: "", kind: "end" });
      return tokens;
    }
  }
}

/** The escapes of Java's StreamTokenizer. */
const ESCAPE = /\\(?:([0-3][0-7]{2}|[0-7]{1,2})|([\s\S]))/g;
const ESCAPES: Readonly<Record<string, string>> = { a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v" };

function unescapeCharacter(_: string, octal: string | undefined, char: string): string {
  return octal === undefined ? (ESCAPES[char] ?? char) : String.fromCharCode(Number.parseInt(octal, 8));
}
