/** File name of the learner's code in stack traces. */
export const CODE_FILE = "your-lines.js";

/**
 * Returns the line number of the topmost stack frame in the learner's code, or null if there is
 * none. `before` is the number of lines that the JavaScript engine adds before the code.
 */
export function findLineInStack(stack: string | undefined, before: number): number | null {
  const [, line] = /your-lines\.js:(\d+)/.exec(stack ?? "") ?? [];
  return line === undefined ? null : Math.max(1, Number(line) - before);
}

/** A message that is shown next to a line of code. */
export interface Remark {
  readonly line: number;
  readonly text: string;
}

/**
 * Finds a syntax error and its line. Returns null if there is no error. JavaScript engines do not
 * report the line for code that is compiled from a string, so this function removes lines from the
 * end until the error changes. `tryCompile` compiles the code and returns the error message, or
 * null.
 */
export function findSyntaxError(code: string, tryCompile: (code: string) => string | null): Remark | null {
  const wrong = tryCompile(code);
  if (wrong === null) return null;
  const lines = code.split("\n");
  if (wrong === tryCompile("{")) return { line: lines.length, text: "A closing bracket is missing." };
  let line = lines.length;
  while (line > 1 && tryCompile(lines.slice(0, line - 1).join("\n")) === wrong) line--;
  return { line, text: `Invalid JavaScript: ${wrong}.` };
}

/**
 * Guesses the line of an endless loop. `after` is the last line that is known to have run. Chooses
 * the first loop at or after that line or, if there is none, the last loop before it.
 */
export function guessLoopLine(code: string, after: number): number {
  const lines = code.split("\n");
  const isLoop = (line: string): boolean => /\b(while|for|do)\b/.test(line.replace(/\/\/.*$/, ""));
  const next = lines.findIndex((line, index) => index + 1 >= after && isLoop(line));
  if (next >= 0) return next + 1;
  const before = lines.findLastIndex((line, index) => index + 1 < after && isLoop(line));
  return before >= 0 ? before + 1 : after;
}

/** Returns the error message to show for `line`, with a suggested fix if there is one. */
export function errorText(message: string, line: string): string {
  const text = message.replace(/\.?$/, ".");
  if (/iterable|undefined.*(then|baseOffset)/.test(message) && /\.send\(/.test(line) && !/\bawait\b/.test(line))
    return `${text} Is an “await” missing before “producer.send”?`;
  const [, name] = /^(\w+) is not defined/.exec(message) ?? [];
  if (name !== undefined && new RegExp(`\\.send\\((.*,)?\\s*${name}\\s*[,)]`).test(line))
    return `${text} If it is text, put it in quotes: "${name}".`;
  return text;
}

/** Says why a consumer that begins at `offset` skips messages; "" if it skips none. */
export function describeSkipped(offset: number, start: number, group: string, isCommitted: boolean): string {
  if (offset <= start) return "";
  return isCommitted
    ? `The group “${group}” continues at its committed offset, ${offset}. To read from the beginning, use another groupId.`
    : "This consumer begins at the end, and waits for new messages. To read the earlier ones, subscribe with fromBeginning: true.";
}

/**
 * Returns the lines that define the names in `producer.send(topic, message)`, as far as the code uses them without
 * declaring them. With these, that line runs by itself.
 */
export function missingDefinitions(code: string, topic: string): string[] {
  const statements = code.replace(/^\s*\/\/.*$/gm, "");
  const definitions = [
    ["producer", /\bproducer\./, "let producer = kafka.producer(); await producer.connect();"],
    ["topic", /\.send\(\s*topic\b/, `let topic = ${JSON.stringify(topic)};`],
    ["message", /\.send\([^,]*,\s*message\b/, 'let message = "hello";'],
  ] as const;
  const isDeclared = (name: string): boolean =>
    new RegExp(`\\b(const|let|var|function)\\b[^=;]*\\b${name}\\b|,\\s*${name}\\s*=`).test(statements);
  return definitions.filter(([name, use]) => use.test(statements) && !isDeclared(name)).map(([, , line]) => line);
}

const SHORT_SEND_FOR_KAFKAJS = `// kafkajs has only send({ topic, messages }). These lines add send(topic, message).
const createProducer = kafka.producer.bind(kafka);
kafka.producer = (config) => {
  const real = createProducer(config);
  const send = async (topic, value, options) => {
    await real.connect();
    return real.send(typeof topic === "string" ? { topic, messages: [{ value }], ...options } : topic);
  };
  return { ...real, send };
};`;

/** Adds the lines that the page provides, so that the learner can run the code outside the page. */
export function withKafkajsSetup(code: string, bootstrapServers: string, topic: string): string {
  const brokers = bootstrapServers.split(",").map((each) => JSON.stringify(each.trim()));
  return [
    'import { Kafka } from "kafkajs";',
    `const kafka = new Kafka({ brokers: [${brokers.join(", ")}] });`,
    ...(/\.send\(\s*[^\s{]/.test(code) ? [SHORT_SEND_FOR_KAFKAJS] : []),
    ...missingDefinitions(code, topic),
    `${code}\n`,
  ].join("\n");
}
