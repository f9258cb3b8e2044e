import { parseArgs } from "node:util";
import type { EngineName } from "../src/cluster/engine.ts";
import { LIBRARY_NAMES, type LibraryName } from "./clients/libraries.ts";
import { LINK_CONTROLS, LINK_FAULTS } from "./faults/links.ts";
import { CONTROL, FAULTS, QUIET, type Scenario, SHIPPED, selectScenarios } from "./scenarios.ts";
import { SITE_NAMES, type SiteName } from "./sites/site.ts";

/** Longest soak. The history stays in memory until it is checked. */
const MAX_MINUTES = 180;
const MAX_ROUNDS = 1000;
const MAX_SEED = 2 ** 32 - 1;

function listOf(faults: readonly { name: string; description: string }[]): string {
  return faults.map(({ name, description }) => `  ${name.padEnd(30)}${description}`).join("\n");
}

export const HELP = `Usage: npm run proof -- [options]

Runs three brokers under load, injects faults, and checks what the clients saw. It also checks that
status and, if prometheus is on the PATH, the alerts of deploy/ notice each fault.

  --scenarios LIST       faults, pairs such as torn-tail+power-loss, and these sets:
                         singles, pairs (a sample with every fault), all-pairs, networks
                         (default: singles,pairs)
  --network NAME         namespaces, with TLS, logins and faults in the kernel, or loopback
                         (default: namespaces if they are available)
  --engine NAME          holdfast or kafka (default: holdfast)
  --clients LIST         ${LIBRARY_NAMES.join(", ")} (default: those that can run here)
  --minutes N            soak one cluster in the scenarios, for up to ${MAX_MINUTES} minutes
  --volumes ROUNDS       instead of the scenarios, cut real ext4 and XFS volumes this often each
  --seed N               chooses the victims, the damage, the pairs and the overrides (default: 1)
  --upgrade-from COMMIT  where rolling-upgrade starts (default: the previous tag)
  --probe                also time the interruptions with a client that adds no timeouts
  --json                 print the report as JSON

Faults:
${listOf([
  ...QUIET.faults,
  ...FAULTS,
  ...SHIPPED.flatMap(({ faults }) => faults),
  { ...CONTROL, description: "power-loss with holdfast.ack.after=write, which must lose records" },
])}

The set networks has the three partitions and the faults below, each on a follower, a leader and the
active controller. To choose one role, write reset@follower, partition@leader or networks@controller.
${listOf([...LINK_FAULTS, ...LINK_CONTROLS])}

The exit code is 0 if all scenarios that ran passed, 1 if one failed or none ran, and 2 for invalid options.`;

export interface ProofArguments {
  readonly scenarios: readonly Scenario[];
  readonly engine: EngineName;
  /** Required network; null to use namespaces if they are available. */
  readonly network: SiteName | null;
  /** Required libraries; null to use the available ones. */
  readonly clients: readonly LibraryName[] | null;
  /** Duration of the soak; null for one cluster per scenario. */
  readonly minutes: number | null;
  /** Number of cuts on each real file system; null to run the scenarios. */
  readonly volumeRounds: number | null;
  readonly seed: number;
  readonly upgradeFrom: string | null;
  readonly probe: boolean;
  readonly json: boolean;
}

/** Parses the command line. Throws an error with a user-facing message if it is invalid. */
export function parseArguments(words: readonly string[]): ProofArguments {
  const text = { type: "string" } as const;
  const { values } = parseArgs({
    args: [...words],
    options: {
      scenarios: text,
      engine: text,
      network: text,
      clients: text,
      minutes: text,
      volumes: text,
      seed: text,
      "upgrade-from": text,
      probe: { type: "boolean" },
      json: { type: "boolean" },
    },
  });
  const { scenarios = "singles,pairs", engine = "holdfast", seed = "1", clients, probe = false, json = false } = values;
  if (!/^\d+$/.test(seed) || Number(seed) > MAX_SEED)
    throw new Error(`--seed is "${seed}", but must be a whole number from 0 to ${MAX_SEED}.`);
  const minutes = values.minutes === undefined ? null : Number(values.minutes);
  if (minutes !== null && !(minutes > 0 && minutes <= MAX_MINUTES))
    throw new Error(`--minutes is "${values.minutes}", but must be a number above 0 and at most ${MAX_MINUTES}.`);
  if (engine === "kafka" && values.network === "namespaces")
    throw new Error("--engine kafka works only with --network loopback.");
  const { volumes } = values;
  if (volumes !== undefined) {
    if (!/^[1-9]\d*$/.test(volumes) || Number(volumes) > MAX_ROUNDS)
      throw new Error(`--volumes is "${volumes}", but must be a whole number from 1 to ${MAX_ROUNDS}.`);
    const other = Object.keys(values).find((name) => !["volumes", "network", "seed", "json"].includes(name));
    if (other !== undefined)
      throw new Error(`--volumes works only with --network, --seed and --json, not with --${other}.`);
  }
  return {
    volumeRounds: volumes === undefined ? null : Number(volumes),
    scenarios: volumes !== undefined ? [] : scenarios.split(",").flatMap((word) => selectScenarios(word, Number(seed))),
    engine: oneOf("--engine", engine, ["holdfast", "kafka"]),
    network: values.network === undefined ? null : oneOf("--network", values.network, SITE_NAMES),
    clients:
      clients === undefined
        ? null
        : [...new Set(clients.split(","))].map((name) => oneOf("--clients", name, LIBRARY_NAMES)),
    minutes,
    seed: Number(seed),
    upgradeFrom: values["upgrade-from"] ?? null,
    probe,
    json,
  };
}

function oneOf<T extends string>(option: string, value: string, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === value);
  if (found === undefined) throw new Error(`${option} is "${value}", but must be ${allowed.join(" or ")}.`);
  return found;
}
