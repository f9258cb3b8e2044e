// Checks each option by itself.

import { isTopicName, TOPIC_NAMES } from "../../admin/topics/topic-spec.ts";
import { HoldfastError } from "../../embedded/error.ts";
import { invalidValue, isPlainObject } from "../../embedded/options.ts";
import { type ChaosOptions, FRAMEWORK_TITLES, type OptionNamer } from "../options.ts";
import { SCENARIO_NAMES } from "../report.ts";

type Rule = readonly [allowed: string, test: (value: unknown) => boolean];

const MAX_LIST_LENGTH = 8;

const isText = (value: unknown): value is string => typeof value === "string" && value !== "" && !value.includes("\0");
const isWithin = (value: unknown, min: number, max: number): boolean =>
  typeof value === "number" && Number.isInteger(value) && value >= min && value <= max;
const hasKnownPlaceholders = (value: unknown): value is string =>
  isText(value) && !/\{\{(?!(id|marker|key)\}\})\s*\w+\s*\}\}/.test(value);
const oneOrMore = ([allowed, test]: Rule): Rule => [
  `${allowed}, or up to ${MAX_LIST_LENGTH} of them`,
  (value) => (Array.isArray(value) ? isWithin(value.length, 1, MAX_LIST_LENGTH) && value.every(test) : test(value)),
];

const TEXT: Rule = ["a string that is not empty", isText];
const TOPIC: Rule = [TOPIC_NAMES, (value) => isText(value) && isTopicName(value)];
const FUNCTION: Rule = ["a function", (value) => typeof value === "function"];
const BOOLEAN: Rule = ["true or false", (value) => typeof value === "boolean"];
const TIME: Rule = ["a whole number of milliseconds from 1000 to 3600000", (value) => isWithin(value, 1000, 3_600_000)];
const SCENARIOS: Rule = [
  `a list of scenarios (${SCENARIO_NAMES.join(", ")})`,
  (value) => Array.isArray(value) && value.every((name) => SCENARIO_NAMES.includes(name)),
];

const RULES: Readonly<Record<keyof ChaosOptions, Rule>> = {
  command: [
    "a program and its arguments",
    (value) => Array.isArray(value) && isText(value[0]) && value.every((word) => word === "" || isText(word)),
  ],
  input: oneOrMore(TOPIC),
  inputHttp: ["a URL or path with only the placeholders {{id}}, {{marker}} and {{key}}", hasKnownPlaceholders],
  header: oneOrMore([
    'a header such as "Authorization: Bearer test"',
    (value) => hasKnownPlaceholders(value) && /^[\w-]+:[ -~]*$/.test(value),
  ]),
  output: [TOPIC_NAMES, (value) => typeof value === "function" || TOPIC[1](value)],
  outputFile: TEXT,
  outputHttp: ["a port from 1 to 65535", (value) => value === true || isWithin(value, 1, 65_535)],
  check: TEXT,
  aggregate: BOOLEAN,
  dependency: oneOrMore(TEXT),
  outageMs: TIME,
  setup: TEXT,
  deadLetter: TOPIC,
  record: oneOrMore(["a template with only the placeholders {{id}}, {{marker}} and {{key}}", hasKnownPlaceholders]),
  key: oneOrMore(["a template with only the placeholders {{key}}, {{id}} and {{marker}}", hasKnownPlaceholders]),
  schema: oneOrMore(TEXT),
  keySchema: oneOrMore(TEXT),
  seedFile: TEXT,
  expect: ['"at-least-once" or "exactly-once"', (value) => value === "at-least-once" || value === "exactly-once"],
  transactionalInput: BOOLEAN,
  framework: [
    `one of ${Object.keys(FRAMEWORK_TITLES).join(", ")}`,
    (value) => isText(value) && Object.hasOwn(FRAMEWORK_TITLES, value),
  ],
  only: SCENARIOS,
  skip: SCENARIOS,
  patienceMs: TIME,
  port: ["a port from 1 to 65533", (value) => isWithin(value, 1, 65_533)],
  registryPort: ["a port from 1 to 65535", (value) => isWithin(value, 1, 65_535)],
  cwd: TEXT,
  env: [
    "an object of strings",
    (value) => isPlainObject(value) && Object.values(value).every((each) => each === "" || isText(each)),
  ],
  signal: ["an AbortSignal", (value) => value instanceof AbortSignal],
  onProgress: FUNCTION,
  onProgramOutput: FUNCTION,
};

/** Throws a `HoldfastError` if an option is unknown, or has a value that it never allows. */
export function checkEachOption(options: ChaosOptions, nameOf: OptionNamer): void {
  if (!isPlainObject(options as unknown)) throw invalidValue("`options`", options, "an object");
  for (const [name, value] of Object.entries({ command: undefined, ...(options as object) })) {
    if (!Object.hasOwn(RULES, name))
      throw invalid(`Unknown option \`${name}\`. The options are ${Object.keys(RULES).join(", ")}.`);
    const [allowed, test] = RULES[name as keyof ChaosOptions];
    if ((value !== undefined || name === "command") && !test(value))
      throw invalidValue(nameOf(name as keyof ChaosOptions), value, allowed);
  }
}

export function invalid(text: string): HoldfastError {
  return new HoldfastError("INVALID_OPTION", text);
}
