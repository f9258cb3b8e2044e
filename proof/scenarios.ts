import { SeededRandom } from "../src/core/base/random.ts";
import { chartConfig } from "./configs/chart.ts";
import { guideConfig } from "./configs/guide.ts";
import { imageConfig } from "./configs/image.ts";
import { CLIENT_FAULTS } from "./faults/clients.ts";
import { CLOCK_FAULTS } from "./faults/clocks.ts";
import { COLD_RESTART } from "./faults/cold-restart.ts";
import { DISK_FAULTS } from "./faults/disks.ts";
import type { Fault } from "./faults/fault.ts";
import { GRAY_DISK_FAULTS } from "./faults/gray-disks.ts";
import { LINK_CONTROLS, LINK_FAULTS } from "./faults/links.ts";
import { NETWORK_FAULTS, PARTITIONS } from "./faults/network.ts";
import { OPERATIONS } from "./faults/operations.ts";
import { POWER_LOSS, PROCESS_FAULTS } from "./faults/processes.ts";
import { RETENTION_FAULTS } from "./faults/retention.ts";
import { onRole, ROLES } from "./faults/roles.ts";
import { SATURATION } from "./faults/saturation.ts";
import { STORAGE_FAULTS } from "./faults/storage.ts";
import type { Configuration } from "./testbed.ts";

/** A row of the report: one fault, or two that overlap. */
export interface Scenario {
  readonly name: string;
  readonly faults: readonly Fault[];
  /** A configuration that runs without any override. By default, the guide's runs with overrides. */
  readonly shipped?: Omit<Configuration, "overrides">;
}

const REACHES: readonly Fault["reach"][] = ["none", "victim", "role", "rolling", "majority"];

/** All faults in the order of injection, which puts a fault first if it needs more of the cluster to work. */
export const FAULTS: readonly Fault[] = [
  SATURATION,
  CLIENT_FAULTS,
  CLOCK_FAULTS,
  STORAGE_FAULTS,
  OPERATIONS,
  RETENTION_FAULTS,
  DISK_FAULTS,
  GRAY_DISK_FAULTS,
  NETWORK_FAULTS,
  PROCESS_FAULTS,
]
  .flat()
  .sort((a, b) => REACHES.indexOf(a.reach) - REACHES.indexOf(b.reach));

/** A power loss with `holdfast.ack.after=write`. Unless it loses records, `power-loss` proves nothing. */
export const CONTROL: Scenario = { name: "power-loss-control", faults: [POWER_LOSS] };

/** The same fault on each configuration that Holdfast ships. Only the guide's names the hosts of the namespaces. */
export const SHIPPED: readonly Scenario[] = [
  { ...scenarioOf([COLD_RESTART]), shipped: { source: guideConfig } },
  {
    ...scenarioOf([
      {
        ...COLD_RESTART,
        name: "chart-power-loss",
        description: "restart-power-loss with the files of the Helm chart",
        needs: ["holdfast", "helm"],
      },
    ]),
    shipped: { source: chartConfig, network: "loopback" },
  },
  {
    ...scenarioOf([
      { ...COLD_RESTART, name: "image-power-loss", description: "restart-power-loss with the image's compose file" },
    ]),
    shipped: { source: imageConfig, network: "loopback" },
  },
];

const NO_FAULT: Fault = {
  name: "no-fault",
  description: "nothing happens, so no alert may fire",
  noticed: { healthyBecause: "nothing has happened" },
  reach: "none",
  inject: async () => ({ effect: "did nothing", out: [] }),
};

/** The control of the alerts. It is not in `FAULTS`, because a pair with it would repeat a single. */
export const QUIET: Scenario = scenarioOf([NO_FAULT]);

function scenarioOf(faults: readonly Fault[]): Scenario {
  return { name: faults.map(({ name }) => name).join("+"), faults };
}

/** Returns why two faults, in the order of injection, cannot overlap; null if they can. */
function conflictOf(first: Fault, second: Fault): string | null {
  if (first === second) return "a pair needs two different faults";
  if (first.excludes?.includes(second.name)) return `${second.name} needs a cluster with plain logs`;
  if (first.losesData && second.losesData) return "the fault model lets only one broker lose data";
  if (second.needsPeers && first.reach !== "none") return `${second.name} needs the other brokers to take over`;
  if (first.reach === "majority") return "each takes down a majority of the brokers";
  if (first.reach === "rolling" || (second.reach === "rolling" && first.reach !== "none"))
    return "a rolling restart waits for all replicas to be in sync";
  return null;
}

export const SINGLES: readonly Scenario[] = FAULTS.map((fault) => scenarioOf([fault]));
export const ALL_PAIRS: readonly Scenario[] = FAULTS.flatMap((first, index) =>
  FAULTS.slice(index).flatMap((second) => (conflictOf(first, second) === null ? [scenarioOf([first, second])] : [])),
);

/** The faults that can be aimed at a role. Only the partitions are also in `FAULTS`, and so in pairs. */
const AIMED_FAULTS: readonly Fault[] = [...PARTITIONS, ...LINK_FAULTS, ...LINK_CONTROLS];

/** Returns the scenarios of FAULT@ROLE. FAULT may be "networks" for all, and no role means each. */
function aimedScenarios(word: string): Scenario[] {
  const [name, ...given] = word.split("@");
  const faults = AIMED_FAULTS.filter((fault) => name === "networks" || fault.name === name);
  if (faults.length === 0 || word.includes("+")) {
    const names = AIMED_FAULTS.map((fault) => fault.name).join(", ");
    throw new Error(`Invalid scenario ${word}: a role needs one of ${names} on its own.`);
  }
  const roles = ROLES.filter((role) => given.length === 0 || role === given.join("@"));
  if (roles.length === 0) throw new Error(`Invalid scenario ${word}: the role must be one of ${ROLES.join(", ")}.`);
  return faults.flatMap((fault) => roles.map((role) => scenarioOf([onRole(fault, role)])));
}

function isLinkFault(name: string): boolean {
  return [...LINK_FAULTS, ...LINK_CONTROLS].some((fault) => fault.name === name);
}

/** Returns few pairs that together contain every fault. */
function coveringPairs(seed: number): Scenario[] {
  const candidates = new SeededRandom(seed).shuffle([...ALL_PAIRS]);
  const uncovered = new Set(FAULTS);
  const pairs: Scenario[] = [];
  for (const wanted of [2, 1]) {
    for (const pair of candidates) {
      if (pair.faults.filter((fault) => uncovered.has(fault)).length < wanted) continue;
      pairs.push(pair);
      for (const fault of pair.faults) uncovered.delete(fault);
    }
  }
  return pairs;
}

/** Returns the scenarios that a word of `--scenarios` stands for. Throws if there are none. */
export function selectScenarios(word: string, seed: number): readonly Scenario[] {
  if (word === "singles") return [QUIET, ...SINGLES, ...SHIPPED, CONTROL];
  if (word === "pairs") return coveringPairs(seed);
  if (word === "all-pairs") return ALL_PAIRS;
  const unpaired = [QUIET, ...SHIPPED, CONTROL].filter(({ name }) => name === word);
  if (unpaired.length > 0) return unpaired;
  if (word === "networks" || word.includes("@") || isLinkFault(word)) return aimedScenarios(word);
  const faults = word.split("+").map((name) => {
    if (isLinkFault(name) || SHIPPED.some((each) => each.name === name))
      throw new Error(`Invalid scenario ${word}: ${name} cannot be part of a pair.`);
    const fault = FAULTS.find((each) => each.name === name);
    if (fault === undefined) throw new Error(`Unknown fault: "${name}".`);
    return fault;
  });
  faults.sort((a, b) => FAULTS.indexOf(a) - FAULTS.indexOf(b));
  if (faults.length > 2) throw new Error(`Invalid scenario ${word}: at most two faults can overlap.`);
  const conflict = faults.length === 2 ? conflictOf(faults[0], faults[1]) : null;
  if (conflict !== null) throw new Error(`Invalid scenario ${word}: ${conflict}.`);
  return [scenarioOf(faults)];
}
