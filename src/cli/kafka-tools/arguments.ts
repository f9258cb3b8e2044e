import { readFileSync } from "node:fs";
import { decodeProperties } from "../../core/config/file-text.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { wholeNumber } from "../options.ts";
import { note } from "../output/output.ts";

export const MAX_INT = 2 ** 31 - 1;

export interface Tool {
  /** Supported options. Those that take a value end with "=", and those that may take one with "?". */
  readonly options: readonly string[];
  /** Number of words that it takes besides options. Like Kafka's tools, it ignores further ones. */
  readonly positional?: number;
  /** Paragraphs for --help. */
  readonly help?: readonly string[];
  run(args: Arguments): Promise<void>;
}

export function usage(message: string, advice = ""): Failure {
  return new Failure(message, advice, ExitCode.usage);
}

/** Returns the one of `allowed` that `value` spells, regardless of case, hyphens and underscores. */
export function choose<Name extends string>(what: string, value: string, allowed: readonly Name[]): Name {
  const plain = (text: string): string =>
    text
      .trim()
      .toLowerCase()
      .replace(/(?<=.)[-_]/g, "");
  const found = allowed.find((each) => plain(each) === plain(value));
  if (found === undefined) throw usage(`Unsupported ${what}: ${value}`, `This image supports: ${allowed.join(" ")}`);
  return found;
}

/** Parses a regular expression for whole topic names, in which commas separate alternatives. */
export function topicPattern(option: string, given: string): RegExp {
  try {
    return new RegExp(`^(?:${given.replaceAll(",", "|").replace(/[ "']/g, "")})$`);
  } catch {
    throw usage(`${option} ${given} is an invalid regular expression.`);
  }
}

/** The arguments of one of Kafka's scripts, which accept `--name value`, `--name=value` and `-name value`. */
export class Arguments {
  readonly positional: string[] = [];
  /** Options in their order. The value is null if there is none. */
  readonly given: { readonly name: string; readonly value: string | null }[] = [];

  /** Throws a usage `Failure` for an option that the tool does not have. */
  constructor(words: readonly string[], { options, positional = 0 }: Tool) {
    const names = options.map((each) => each.replace(/[=?]$/, ""));
    for (let at = 0; at < words.length; at++) {
      const [, name, inline] = /^--?([a-zA-Z][^=]*)(?:=(.*))?$/s.exec(words[at]) ?? [];
      if (name === undefined) {
        if (this.positional.push(words[at]) > positional) note(`Ignoring an unexpected argument: ${words[at]}`);
        continue;
      }
      if (!names.includes(name)) throw unsupported(name, names);
      const isRequired = options.includes(`${name}=`);
      const takesNext = isRequired || (options.includes(`${name}?`) && !words[at + 1]?.startsWith("-"));
      const value = inline ?? (takesNext ? words[++at] : null) ?? null;
      if (value === null && isRequired) throw usage(`--${name} needs a value.`);
      if (value !== null && options.includes(name)) throw usage(`--${name} takes no value.`);
      this.given.push({ name, value });
    }
  }

  has(name: string): boolean {
    return this.given.some((each) => each.name === name);
  }

  all(...names: readonly string[]): string[] {
    return this.given.flatMap(({ name, value }) => (names.includes(name) && value !== null ? [value] : []));
  }

  /** Returns the text of the file that an option names; "" without that option. */
  file(name: string, decode: (bytes: Uint8Array) => string = decodeProperties): string {
    const path = this.text(name);
    try {
      return path === undefined ? "" : decode(readFileSync(path));
    } catch (error) {
      throw usage(`--${name} ${path} cannot be read: ${messageOf(error)}.`);
    }
  }

  /** Throws a usage `Failure` if one of `options` is given. `when` is a phrase such as "with --list". */
  forbid(options: readonly string[], when: string): void {
    const found = options.map((each) => each.replace(/[=?]$/, "")).find((name) => this.has(name));
    if (found !== undefined) throw usage(`--${found} cannot be used ${when}.`);
  }

  text(name: string, ...otherSpellings: readonly string[]): string | undefined {
    const values = this.all(name, ...otherSpellings);
    if (values.length > 1) throw usage(`--${name} was specified twice (${values.join(", ")}).`);
    return values[0];
  }

  required(name: string): string {
    const value = this.text(name);
    if (value === undefined) throw usage(`--${name} is required.`);
    return value;
  }

  /** Returns null without the option, and for −1, which stands for the default. */
  count(name: string, max: number, min = 1): number | null {
    const value = this.text(name);
    return value === undefined || value === "-1" ? null : wholeNumber(`--${name}`, min, max)(value);
  }

  /** Returns the only one of `names` that is given. */
  oneOf<Name extends string>(names: readonly Name[]): Name {
    const found = names.filter((name) => this.has(name));
    if (found.length !== 1) throw usage(`Specify exactly one of ${names.map((name) => `--${name}`).join(", ")}.`);
    return found[0];
  }
}

function unsupported(name: string, names: readonly string[]): Failure {
  if (name === "zookeeper" || name === "authorizer-properties")
    return usage(`--${name}: Holdfast does not use ZooKeeper.`, "Use --bootstrap-server instead.");
  return usage(`Unsupported option: --${name}`, `This image supports: --${names.join(" --")}`);
}
