import { isTopicName, TOPIC_NAMES } from "../admin/topics/topic-spec.js";
import { formatValue, HoldfastError } from "../embedded/error.js";
import { invalidValue, isPlainObject } from "../embedded/options.js";
import { type ChaosProgress, SCENARIO_NAMES, type ScenarioName, type UntestedScenario } from "./report.js";

/** Options of `Holdfast.chaos`. Exactly one of `output`, `outputFile`, `outputHttp` and `check` is required. */
export interface ChaosOptions {
  /** The program and its arguments. It finds the cluster in the environment variable `KAFKA_BROKERS`. */
  readonly command: readonly string[];
  /** Topic that the program reads. Without it, the program gets its records as lines on standard input. */
  readonly input?: string;
  /** Topic that the program writes, or a function that returns everything that it has stored. */
  readonly output?: string | (() => readonly string[] | Promise<readonly string[]>);
  /** File to which the program appends a line for each record. */
  readonly outputFile?: string;
  /** Port of an HTTP endpoint that the program calls, or true for any. Its address is in `HOLDFAST_OUTPUT_URL`. */
  readonly outputHttp?: number | true;
  /** Shell command that prints a line for each record that the program has stored. */
  readonly check?: string;
  /** Topic for the records that the program gives up on, which then do not count as lost. */
  readonly deadLetter?: string;
  /** Template of the values, with `{{id}}`, `{{marker}}` and `{{key}}`. Default: `{"id":{{id}}}`. */
  readonly record?: string;
  /** Template of the keys. Default: `key-{{key}}`. */
  readonly key?: string;
  /** Schema with which to encode the values: an .avsc, .proto or .json file, or a subject of the seed file. */
  readonly schema?: string;
  /** Like `schema`, for the keys. */
  readonly keySchema?: string;
  /** Seed file with the other topics and schemas that the program needs. */
  readonly seedFile?: string;
  /** Whether duplicates are failures. Default: "exactly-once" if the program writes in transactions. */
  readonly expect?: "at-least-once" | "exactly-once";
  /** Whether the input is written in transactions in production, so that reading aborted records is a failure. */
  readonly transactionalInput?: boolean;
  /** Scenarios to run after the baseline. Default: all that apply. */
  readonly only?: readonly ScenarioName[];
  readonly skip?: readonly ScenarioName[];
  /** Time without progress after which the program counts as stalled, in ms. Default: 30,000. */
  readonly patienceMs?: number;
  /** First of three ports for the brokers, for a program with a fixed address. Default: any free ports. */
  readonly port?: number;
  /** Working directory of the program and of `check`. */
  readonly cwd?: string;
  /** Additional environment variables of the program. */
  readonly env?: Readonly<Record<string, string>>;
  /** Ends the run and the program, and rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: ChaosProgress) => void;
  /** Receives each line that the program prints. */
  readonly onProgramOutput?: (line: string) => void;
}

export interface ResolvedChaos extends ChaosOptions {
  readonly record: string;
  readonly key: string;
  readonly patienceMs: number;
  /** The output topic; null if the program only consumes. */
  readonly outputTopic: string | null;
  readonly scenarios: readonly ScenarioName[];
  /** The scenarios that do not apply or are not selected. */
  readonly omitted: readonly UntestedScenario[];
  /** Returns an option's name as the user types it. */
  readonly nameOf: OptionNamer;
}

export type OptionNamer = (option: keyof ChaosOptions) => string;

/** What each scenario needs besides the program: an input topic, an output topic, or an output that can fail. */
const NEEDS: Readonly<Record<ScenarioName, "input" | "topic" | "topic or http" | null>> = {
  baseline: null,
  "first-batch-fails": "topic",
  "send-fails": "topic or http",
  "kill-after-commit": null,
  "kill-before-commit": "input",
  "idle-restart": "input",
  zombie: "input",
  "leader-dies": "topic",
  "aborted-input": "input",
  poison: "input",
};

type Rule = readonly [allowed: string, test: (value: unknown) => boolean];

const isText = (value: unknown): value is string => typeof value === "string" && value !== "" && !value.includes("\0");
const isWithin = (value: unknown, min: number, max: number): boolean =>
  typeof value === "number" && Number.isInteger(value) && value >= min && value <= max;
const TEXT: Rule = ["a string that is not empty", isText];
const TOPIC: Rule = [TOPIC_NAMES, (value) => isText(value) && isTopicName(value)];
const FUNCTION: Rule = ["a function", (value) => typeof value === "function"];
const SCENARIOS: Rule = [
  `a list of scenarios (${SCENARIO_NAMES.join(", ")})`,
  (value) => Array.isArray(value) && value.every((name) => SCENARIO_NAMES.includes(name)),
];
const hasKnownPlaceholders = (value: unknown): value is string =>
  isText(value) && !/\{\{(?!(id|marker|key)\}\})\s*\w+\s*\}\}/.test(value);

const RULES: Readonly<Record<keyof ChaosOptions, Rule>> = {
  command: [
    "a program and its arguments",
    (value) => Array.isArray(value) && isText(value[0]) && value.every((word) => word === "" || isText(word)),
  ],
  input: TOPIC,
  output: [TOPIC_NAMES, (value) => typeof value === "function" || TOPIC[1](value)],
  outputFile: TEXT,
  outputHttp: ["a port from 1 to 65535", (value) => value === true || isWithin(value, 1, 65_535)],
  check: TEXT,
  deadLetter: TOPIC,
  record: [
    "a template with {{id}} or {{marker}}, and optionally {{key}}",
    (value) => hasKnownPlaceholders(value) && /\{\{(id|marker)\}\}/.test(value),
  ],
  key: ["a template with only the placeholders {{key}}, {{id}} and {{marker}}", hasKnownPlaceholders],
  schema: TEXT,
  keySchema: TEXT,
  seedFile: TEXT,
  expect: ['"at-least-once" or "exactly-once"', (value) => value === "at-least-once" || value === "exactly-once"],
  transactionalInput: ["true or false", (value) => typeof value === "boolean"],
  only: SCENARIOS,
  skip: SCENARIOS,
  patienceMs: ["a whole number of milliseconds from 1000 to 3600000", (value) => isWithin(value, 1000, 3_600_000)],
  port: ["a port from 1 to 65533", (value) => isWithin(value, 1, 65_533)],
  cwd: TEXT,
  env: [
    "an object of strings",
    (value) => isPlainObject(value) && Object.values(value).every((each) => each === "" || isText(each)),
  ],
  signal: ["an AbortSignal", (value) => value instanceof AbortSignal],
  onProgress: FUNCTION,
  onProgramOutput: FUNCTION,
};

const OUTPUTS = ["output", "outputFile", "outputHttp", "check"] as const;
const INPUT_OPTIONS = ["key", "schema", "keySchema", "transactionalInput"] as const;

/** Validates the options and adds the defaults. Throws a `HoldfastError` if they are invalid. */
export function resolveChaos(options: ChaosOptions, nameOf: OptionNamer): ResolvedChaos {
  if (!isPlainObject(options as unknown)) throw invalidValue("`options`", options, "an object");
  for (const [name, value] of Object.entries({ command: undefined, ...(options as object) })) {
    if (!Object.hasOwn(RULES, name))
      throw invalid(`Unknown option \`${name}\`. The options are ${Object.keys(RULES).join(", ")}.`);
    const [allowed, test] = RULES[name as keyof ChaosOptions];
    if ((value !== undefined || name === "command") && !test(value))
      throw invalidValue(nameOf(name as keyof ChaosOptions), value, allowed);
  }
  const { input, output, deadLetter } = options;
  const outputs = OUTPUTS.filter((name) => options[name] !== undefined);
  if (outputs.length === 0)
    throw invalid(`The program's output is unknown. Use one of ${OUTPUTS.map(nameOf).join(", ")}.`);
  if (outputs.length > 1) throw invalid(`${outputs.map(nameOf).join(" and ")} cannot be combined.`);
  const outputTopic = typeof output === "string" ? output : null;
  const needsInput = outputTopic === null ? outputs[0] : INPUT_OPTIONS.find((name) => options[name] !== undefined);
  if (input === undefined && needsInput !== undefined) throw invalid(`${nameOf(needsInput)} needs ${nameOf("input")}.`);
  if (input === undefined && /[\r\n]/.test(options.record ?? ""))
    throw invalidValue(nameOf("record"), options.record, `one line, unless there is ${nameOf("input")}`);
  const repeated = [input, outputTopic, deadLetter].find((topic, at, all) => topic && all.indexOf(topic) < at);
  if (repeated) throw invalid(`The topic ${formatValue(repeated)} is given twice, but each role needs its own topic.`);
  return {
    ...options,
    record: options.record ?? '{"id":{{id}}}',
    key: options.key ?? "key-{{key}}",
    patienceMs: options.patienceMs ?? 30_000,
    outputTopic,
    ...chooseScenarios(options, nameOf),
    nameOf,
  };
}

function chooseScenarios(options: ChaosOptions, nameOf: OptionNamer): Pick<ResolvedChaos, "scenarios" | "omitted"> {
  const { only, skip = [], input, output, outputHttp } = options;
  if (skip.includes("baseline"))
    throw invalid("The baseline cannot be skipped, because the other scenarios build on it.");
  const missing = {
    input: input === undefined && nameOf("input"),
    topic: typeof output !== "string" && `a topic as ${nameOf("output")}`,
    "topic or http":
      typeof output !== "string" &&
      outputHttp === undefined &&
      `a topic as ${nameOf("output")}, or ${nameOf("outputHttp")}`,
  };
  const omitted = SCENARIO_NAMES.flatMap((name) => {
    const need = NEEDS[name] && missing[NEEDS[name]];
    if (need && only?.includes(name)) throw invalid(`The scenario ${name} needs ${need}.`);
    if (need)
      return { name, reason: `${name === "send-fails" ? "No write was made to fail. " : ""}This needs ${need}.` };
    if (skip.includes(name)) return { name, reason: `Left out by ${nameOf("skip")}.` };
    return name === "baseline" || (only?.includes(name) ?? true)
      ? []
      : { name, reason: `Left out by ${nameOf("only")}.` };
  });
  return { scenarios: SCENARIO_NAMES.filter((name) => !omitted.some((each) => each.name === name)), omitted };
}

function invalid(text: string): HoldfastError {
  return new HoldfastError("INVALID_OPTION", text);
}
