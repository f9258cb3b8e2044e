import { readFileSync, statSync } from "node:fs";
import { decodeProperties } from "../../core/config/file-text.ts";
import { type Property, parseProperties } from "../../core/config/properties.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { findIgnoredSetting } from "./ignored-settings.ts";
import { isLiteral, librdkafkaNameOf } from "./librdkafka-names.ts";

/** Formats that people mistake for a properties file, each with a pattern that matches its text. */
const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [/\0/, "a binary file, such as a key store, or UTF-16 without a byte order mark"],
  [/^\s*(\{|\[\s*\{)/, "JSON or a Python dictionary"],
  [/^\s*<[?\w!]/, "XML"],
  [/^\s*(-----BEGIN|Bag Attributes)/, "a PEM file, whose path belongs in an ssl setting"],
  [/^\s*Kafka(Client|Server)\s*\{/m, "a JAAS file, whose entry belongs in sasl.jaas.config"],
  [/^[\w.-]+:[ \t]*\r?\n[ \t]+[\w"'-]/m, "YAML"],
];

/** The properties of a client, with their origin for error messages. */
export class ClientProperties extends Map<string, string> {
  /** The file, or a description of where the properties come from. */
  source = "Client properties";
  /** Name of the cluster, if the file has several. */
  cluster = "";
  readonly lines = new Map<string, number>();
  /** Reads the properties again; undefined if that is impossible. Throws a usage `Failure`. */
  reread: () => ClientProperties | undefined = () => undefined;

  /** Adds a line of a file. Like Kafka's clients and kcat, ignores the spaces around a value. */
  add(name: string, { value, rawValue = value, line }: Property): void {
    this.set(name, (isLiteral(name) ? rawValue : value).trim());
    this.lines.set(name, line);
  }

  /** Returns the source, with the line of the setting `name` if it has one. */
  locate(name = ""): string {
    const line = this.lines.get(name);
    return [this.source, line && `line ${line}`, this.cluster].filter(Boolean).join(", ");
  }

  /** Throws a usage `Failure` if a line looks like a security setting, but would have no effect. */
  checkSecurity(): void {
    const ignored = findIgnoredSetting(this);
    if (ignored !== null)
      throw new Failure(`${this.locate(ignored.name)}: ${ignored.problem}.`, ignored.advice, ExitCode.usage);
  }
}

/**
 * Returns a usage `Failure` for a problem with `properties`. If they come from a file, and `text` begins with the name
 * of a setting, the message has its line.
 */
export function invalidSetting(properties: ReadonlyMap<string, string>, source: string, text: string): Failure {
  if (!(properties instanceof ClientProperties)) return new Failure(`${source}: ${text}`, "", ExitCode.usage);
  const [name] = text.split(/[=:\s]/, 1);
  const written = properties.has(name) ? name : (librdkafkaNameOf(name, properties) ?? name);
  return new Failure(`${properties.locate(written)}: ${written}${text.slice(name.length)}`, "", ExitCode.usage);
}

/** Returns the text of a properties file. Throws a usage `Failure` if it cannot be read, or has another format. */
export function readPropertiesText(kind: string, path: string): string {
  let text: string;
  try {
    text = decodeProperties(readFileSync(path));
  } catch (error) {
    throw new Failure(`The ${kind} ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
  const format = OTHER_FORMATS.find(([pattern]) => pattern.test(text))?.[1];
  if (format === undefined) return text;
  throw new Failure(
    `The ${kind} ${path} seems to be ${format}.`,
    "It must be a properties file, with one NAME=VALUE on each line.",
    ExitCode.usage,
  );
}

export function parseClientProperties(text: string, source: string): ClientProperties {
  const properties = new ClientProperties();
  properties.source = source;
  for (const [name, property] of parseProperties(text)) properties.add(name, property);
  return properties;
}

/** Reads a client's file in Java's or librdkafka's form. Throws a usage `Failure` if it cannot be read. */
export function readClientProperties(path: string): ClientProperties {
  const properties = parseClientProperties(readPropertiesText("client properties file", path), path);
  if (isRereadable(path)) properties.reread = () => readClientProperties(path);
  return properties;
}

/** Returns whether a file that has been read is a regular one. A pipe can be read only once. */
export function isRereadable(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
