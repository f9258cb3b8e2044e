// Checks the options in combination, and adds the defaults.

import { formatValue } from "../../embedded/error.ts";
import { invalidValue } from "../../embedded/options.ts";
import type { ChaosOptions, OptionNamer } from "../options.ts";
import { type Dependency, type Endpoint, parseDependency, parseEndpoint } from "./addresses.ts";
import { checkEachOption, invalid } from "./option-rules.ts";
import { chooseScenarios, type ScenarioChoice } from "./scenario-choice.ts";

/** A topic, standard input or endpoint from which the program gets records. */
export interface Source {
  /** The topic; "" for standard input or an endpoint. */
  readonly topic: string;
  /** Templates of the values, which take turns. */
  readonly records: readonly string[];
  readonly key: string;
  readonly schema: string | undefined;
  readonly keySchema: string | undefined;
}

type PerSource = "record" | "key" | "schema" | "keySchema";

/** The validated options of a run. */
export interface Plan extends Omit<ChaosOptions, PerSource | "input" | "inputHttp" | "dependency">, ScenarioChoice {
  readonly sources: readonly Source[];
  /** The input topics. There are none if the program reads standard input or has an endpoint. */
  readonly inputs: readonly string[];
  readonly endpoint: Endpoint | null;
  readonly dependencies: readonly Dependency[];
  /** The output topic; null if the program only consumes. */
  readonly outputTopic: string | null;
  /** Whether a command or function queries what the program has stored. */
  readonly hasStore: boolean;
  readonly patienceMs: number;
  readonly outageMs: number;
  readonly brokerOutageMs: number;
  readonly nameOf: OptionNamer;
}

const OUTPUTS = ["output", "outputFile", "outputHttp", "check"] as const;
const INPUT_OPTIONS = ["key", "schema", "keySchema", "transactionalInput", "aggregate"] as const;
const HAS_ID = /\{\{(id|marker)\}\}/;

/** Throws a `HoldfastError` if the options are invalid. */
export function planOf(options: ChaosOptions, nameOf: OptionNamer): Plan {
  checkEachOption(options, nameOf);
  const { output, inputHttp, check, deadLetter } = options;
  const inputs = listOf(options.input);
  const outputTopic = typeof output === "string" ? output : null;
  checkCombination(options, outputTopic, nameOf);
  const topic = repeatedIn([...inputs, outputTopic, deadLetter]);
  if (topic) throw invalid(`The topic ${formatValue(topic)} is given twice, but each role needs its own topic.`);
  const env = { ...process.env, ...options.env };
  const dependencies = listOf(options.dependency).map((text) => parseDependency(nameOf("dependency"), text, env));
  const label = repeatedIn(dependencies.map((each) => each.label));
  if (label) throw invalid(`${nameOf("dependency")} ${label} is given twice.`);
  return {
    ...options,
    ...{ inputs, outputTopic, dependencies, nameOf },
    sources: (inputs.length === 0 ? [""] : inputs).map((name) => sourceOf(name, options, nameOf)),
    endpoint: inputHttp === undefined ? null : parseEndpoint(nameOf("inputHttp"), inputHttp),
    hasStore: check !== undefined || typeof output === "function",
    patienceMs: options.patienceMs ?? 30_000,
    outageMs: options.outageMs ?? 10_000,
    brokerOutageMs: options.outageMs ?? 20_000,
    ...chooseScenarios(options, nameOf),
  };
}

function checkCombination(options: ChaosOptions, outputTopic: string | null, nameOf: OptionNamer): void {
  type Name = keyof ChaosOptions;
  const has = (name: Name): boolean => options[name] !== undefined && options[name] !== false;
  const exclude = (...names: readonly Name[]): void => {
    if (names.length > 1 && names.every(has)) throw invalid(`${names.map(nameOf).join(" and ")} cannot be combined.`);
  };
  const demand = (name: Name, other: Name, why = ""): void => {
    if (has(name) && !has(other)) throw invalid(`${nameOf(name)} needs ${nameOf(other)}${why}.`);
  };
  const outputs = OUTPUTS.filter(has);
  if (outputs.length === 0)
    throw invalid(`The program's output is unknown. Use one of ${OUTPUTS.map(nameOf).join(", ")}.`);
  exclude(...outputs.filter((name) => name !== "check" || outputTopic === null));
  exclude("input", "inputHttp");
  exclude("aggregate", "outputFile");
  exclude("aggregate", "outputHttp");
  exclude("aggregate", "output", "check");
  if (has("inputHttp") && outputTopic === null)
    throw invalid(`${nameOf("inputHttp")} needs a topic as ${nameOf("output")}.`);
  for (const name of outputTopic === null ? outputs : INPUT_OPTIONS) demand(name, "input");
  demand("header", "inputHttp");
  if (outputTopic === null) demand("outageMs", "dependency", `, or a topic as ${nameOf("output")}`);
  if (outputTopic === null) demand("aggregate", "setup", ", which must empty the store before each of the two runs");
}

function sourceOf(topic: string, options: ChaosOptions, nameOf: OptionNamer): Source {
  const inputs = listOf(options.input);
  const ownerOf = (text: string): string | undefined =>
    inputs.length > 1 ? inputs.find((input) => text.startsWith(`${input}=`)) : undefined;
  const all = (option: PerSource): string[] => {
    const texts = listOf(options[option]);
    const own = texts.filter((text) => ownerOf(text) === topic).map((text) => text.slice(topic.length + 1));
    if (own.includes("")) throw invalid(`${nameOf(option)} ${topic}=: the value is empty.`);
    return own.length > 0 ? own : texts.filter((text) => ownerOf(text) === undefined);
  };
  const single = (option: PerSource): string | undefined => {
    const values = all(option);
    if (values.length <= 1) return values[0];
    const hint = inputs.length > 1 ? " Write TOPIC= before a value that is for one input." : "";
    throw invalid(`${nameOf(option)} was specified twice (${values.join(", ")}).${hint}`);
  };
  const records = all("record").length > 0 ? all("record") : ['{"id":{{id}}}'];
  for (const record of records) {
    if (!options.aggregate && !HAS_ID.test(record + (options.inputHttp ?? "")))
      throw invalidValue(nameOf("record"), record, "a template with {{id}} or {{marker}}, and optionally {{key}}");
    if (topic === "" && options.inputHttp === undefined && /[\r\n]/.test(record))
      throw invalidValue(nameOf("record"), record, `one line, unless there is ${nameOf("input")}`);
  }
  const key = single("key") ?? "key-{{key}}";
  return { topic, records, key, schema: single("schema"), keySchema: single("keySchema") };
}

export function listOf(value: string | readonly string[] | undefined): readonly string[] {
  return typeof value === "string" ? [value] : (value ?? []);
}

function repeatedIn(names: readonly (string | null | undefined)[]): string | null | undefined {
  return names.find((name, at) => name && names.indexOf(name) < at);
}
