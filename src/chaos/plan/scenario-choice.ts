import type { ChaosOptions, OptionNamer } from "../options.ts";
import { SCENARIO_NAMES, type ScenarioName, type UntestedScenario } from "../report.ts";
import { invalid } from "./option-rules.ts";

export interface ScenarioChoice {
  readonly scenarios: readonly ScenarioName[];
  /** The scenarios that do not apply or are not selected. */
  readonly omitted: readonly UntestedScenario[];
}

/** What each scenario needs besides the program. */
const NEEDS: Readonly<
  Record<ScenarioName, "input" | "topic" | "topic or http" | "topic or input" | "dependency" | "dead letters" | null>
> = {
  baseline: null,
  "first-batch-fails": "topic",
  "send-fails": "topic or http",
  "kill-after-commit": null,
  "kill-before-commit": "input",
  "idle-restart": "input",
  "busy-stop": null,
  zombie: "input",
  "slow-handler": "input",
  "dependency-down": "dependency",
  "write-fails": "dependency",
  "kill-during-write": "dependency",
  "response-lost": "dependency",
  "long-outage": "topic",
  "leader-dies": "topic or input",
  "aborted-input": "input",
  "rolling-deploy": "input",
  poison: "input",
  "dead-letter-fails": "dead letters",
};

/** Throws a `HoldfastError` if `only` names a scenario that does not apply. */
export function chooseScenarios(options: ChaosOptions, nameOf: OptionNamer): ScenarioChoice {
  const { only, skip = [], input, output, outputHttp, dependency } = options;
  if (skip.includes("baseline"))
    throw invalid("The baseline cannot be skipped, because the other scenarios build on it.");
  const hasTopic = typeof output === "string";
  const canFail = hasTopic || outputHttp !== undefined;
  const missing = {
    input: input === undefined && nameOf("input"),
    topic: !hasTopic && `a topic as ${nameOf("output")}`,
    "topic or http": !canFail && `a topic as ${nameOf("output")}, or ${nameOf("outputHttp")}`,
    "topic or input": !hasTopic && input === undefined && `a topic as ${nameOf("output")}, or ${nameOf("input")}`,
    dependency: dependency === undefined && nameOf("dependency"),
    "dead letters": input === undefined ? nameOf("input") : options.deadLetter === undefined && nameOf("deadLetter"),
  };
  const dependencyHint =
    options.outputFile === undefined
      ? `This needs ${nameOf("dependency")}${canFail && options.check === undefined ? "" : ", and a store that is a server, not a file"}.`
      : "Writes to a file cannot be made to fail.";
  const omitted = SCENARIO_NAMES.flatMap((name) => {
    const need = NEEDS[name] && missing[NEEDS[name]];
    if (need && only?.includes(name)) throw invalid(`The scenario ${name} needs ${need}.`);
    if (need && NEEDS[name] === "dependency")
      return { name, reason: `No write to a database or service was made to fail. ${dependencyHint}` };
    if (need) return { name, reason: `This needs ${need}.` };
    if (skip.includes(name)) return { name, reason: `Left out by ${nameOf("skip")}.` };
    const isSelected = name === "baseline" || (only?.includes(name) ?? true);
    return isSelected ? [] : { name, reason: `Left out by ${nameOf("only")}.` };
  });
  return { scenarios: SCENARIO_NAMES.filter((name) => !omitted.some((each) => each.name === name)), omitted };
}
