import { Option } from "commander";
import { parseBootstrapServers } from "../admin/client/addresses.ts";
import { parseAssignment } from "../admin/topics/assignments.ts";
import { isTopicName, TOPIC_NAMES } from "../admin/topics/topic-spec.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import type { CommandRun } from "./command-run.ts";

/** Returns the options that select a cluster. */
export function clusterOptions(): Option[] {
  return [
    new Option("--bootstrap-server <host:port,…>", "addresses of the brokers (any Kafka cluster)").argParser(
      addresses("--bootstrap-server"),
    ),
    new Option(
      "--cluster <name>",
      "name of a cluster in your clusters file, or the start of the id of one that `holdfast up` runs (env: HOLDFAST_CLUSTER)",
    ).argParser(parseClusterName),
    new Option("--command-config <file>", "client properties file with the settings for TLS and login")
      .env("HOLDFAST_COMMAND_CONFIG")
      .argParser(nonEmpty("--command-config", "HOLDFAST_COMMAND_CONFIG")),
  ];
}

export interface ClusterChoice {
  readonly bootstrapServer?: string;
  readonly cluster?: string;
  readonly commandConfig?: string;
  readonly run?: CommandRun;
}

export function schemaRegistryOption(): Option {
  const option = new Option(
    "--schema-registry <url>",
    "use this schema registry instead of the cluster's own; with authentication, put NAME:PASSWORD@ before the host; separate several servers with commas",
  );
  return addressOption(option, "HOLDFAST_SCHEMA_REGISTRY", "http://localhost:8081", httpUrls);
}

/** Creates the --connect option for the commands that serve a console. */
export function connectOption(): Option {
  const option = new Option("--connect <url>", "manage the connectors of this Kafka Connect cluster");
  return addressOption(option, "HOLDFAST_CONNECT", "http://localhost:8083", httpUrl);
}

/** Parses an http or https URL. Returns null if `text` is not such a URL. */
export function httpUrl(text: string): URL | null {
  return URL.canParse(text) && /^https?:$/.test(new URL(text).protocol) ? new URL(text) : null;
}

/** Parses a comma-separated list of http or https URLs. Returns null if any of them is invalid. */
export function httpUrls(text: string): URL[] | null {
  // A password may contain a comma, so split only at commas that precede a URL scheme.
  const urls = text.split(/,\s*(?=\w+:\/\/)/).map(httpUrl);
  return urls.every((url) => url !== null) ? urls : null;
}

function addressOption(
  option: Option,
  variable: string,
  example: string,
  parse: (text: string) => URL | URL[] | null,
): Option {
  return option.env(variable).argParser((text) => {
    const url = parse(text);
    if (url !== null) return url;
    const source = process.env[variable] === text ? variable : (option.long ?? variable);
    throw new Failure(
      `${formatOption(source, text)}: invalid address.`,
      `Use an http or https address, such as ${example}.`,
      ExitCode.usage,
    );
  });
}

export function jsonOption(): Option {
  return new Option("--json", "print JSON");
}

/**
 * Returns a parser for whole numbers from `min` to `max`. For any other value, the parser throws a
 * usage `Failure` that names the option, the value and the range.
 */
export function wholeNumber(option: string, min: number, max: number, variable = ""): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^\d+$/.test(text) && value >= min && value <= max) return value;
    // If the value comes from the environment, the message names the variable instead of the
    // option.
    const setting = variable !== "" && process.env[variable] === text ? `${variable}=${text}` : `${option} ${text}`;
    throw new Failure(`${setting}: must be a whole number from ${min} to ${max}.`, "", ExitCode.usage);
  };
}

/** Like `wholeNumber`, but also accepts negative numbers. */
export function integer(option: string, min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^[+-]?\d+$/.test(text) && value >= min && value <= max) return value;
    throw new Failure(`${option} ${text}: must be a whole number from ${min} to ${max}.`, "", ExitCode.usage);
  };
}

/**
 * Returns a parser for strings that must not be empty. `variable` is the environment variable that
 * also sets the option.
 */
export function nonEmpty(option: string, variable = ""): (value: string) => string {
  return (value) => {
    if (value !== "") return value;
    const source = variable !== "" && process.env[variable] === "" ? `${variable}=` : formatOption(option, value);
    throw new Failure(`${source}: the value is empty.`, "", ExitCode.usage);
  };
}

/**
 * Returns a parser for separators that interprets the escape sequences \t, \n and \\. A shell does
 * not interpret them inside single quotes.
 */
export function separator(option: string): (value: string) => string {
  const notEmpty = nonEmpty(option);
  const meant: Readonly<Record<string, string>> = { t: "\t", n: "\n", "\\": "\\" };
  return (value) => notEmpty(value).replace(/\\([tn\\])/g, (_, letter: string) => meant[letter]);
}

/** Returns a parser for the names of encodings that `TextDecoder` supports. */
export function encodingName(option: string): (value: string) => string {
  return (value) => {
    try {
      return new TextDecoder(value).encoding;
    } catch {
      throw new Failure(
        `${formatOption(option, value)}: unknown encoding.`,
        "Use an encoding such as utf-8, utf-16le, windows-1252 or shift_jis.",
        ExitCode.usage,
      );
    }
  };
}

/** Returns a parser that checks broker addresses but does not change them. */
export function addresses(option: string): (value: string) => string {
  return (value) => {
    parseBootstrapServers(value, option);
    return value;
  };
}

/** Parses the name of a topic. */
export function topicName(value: string): string {
  if (isTopicName(value)) return value;
  throw new Failure(`Invalid topic name: "${value}".`, `Use ${TOPIC_NAMES}.`, ExitCode.usage);
}

/** Like `topicName`, for the value of an option. */
export function topicNameIn(option: string): (value: string) => string {
  return (value) => {
    if (isTopicName(value)) return value;
    throw new Failure(`${formatOption(option, value)}: invalid topic name.`, `Use ${TOPIC_NAMES}.`, ExitCode.usage);
  };
}

/**
 * Returns a parser for names that must not be empty. `subject` says what the name belongs to, for
 * the error message.
 */
export function nonEmptyName(subject: string): (value: string) => string {
  return (value) => {
    if (value !== "") return value;
    throw new Failure(`The ${subject} name is empty.`, `Specify a ${subject}.`, ExitCode.usage);
  };
}

/** Returns a parser for a repeatable option. It collects the values, each parsed with `parse`. */
export function each<T>(parse: (value: string) => T): (value: string, before?: readonly T[]) => T[] {
  return (value, before = []) => [...before, parse(value)];
}

/** Returns a parser that checks `NAME=VALUE` but does not change it. */
export function assignment(option: string): (value: string) => string {
  return (value) => {
    parseAssignment(value, option);
    return value;
  };
}

function parseClusterName(value: string): string {
  if (/^[\w-]+$/.test(value)) return value;
  throw new Failure(
    `${formatOption("--cluster", value)}: invalid name or id of a cluster.`,
    'Use letters, digits, "-" and "_".',
    ExitCode.usage,
  );
}

/** Formats an option with its value, for error messages. */
export function formatOption(option: string, value: string): string {
  return value === "" ? `${option} ""` : `${option} ${value}`;
}
