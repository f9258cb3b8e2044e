import { spawnSync } from "node:child_process";
import { loadEngine } from "../src/cluster/engine.ts";
import { messageOf } from "../src/runtime/failure.ts";
import { buildCommit } from "../test/support/commit-build.ts";
import { chooseKafkaJvm } from "../test/support/kafka-jvm.ts";
import { repositoryRoot } from "../test/support/repository.ts";
import { tinyDisk } from "../test/support/tiny-disk.ts";
import { pythonSkipReason } from "../test/support/tools.ts";
import type { ProofArguments } from "./arguments.ts";
import { LIBRARY_NAMES, type Library, loadLibrary } from "./clients/libraries.ts";
import { hasHelm } from "./configs/chart.ts";
import type { Need } from "./faults/fault.ts";
import type { Scenario } from "./scenarios.ts";
import { namespaceProblem } from "./sites/isolation.ts";
import type { SiteName } from "./sites/site.ts";
import { SPARED, suitsSoak } from "./soak/soak.ts";
import type { Setup } from "./testbed.ts";
import { FILE_SYSTEMS, type FileSystem, Volume } from "./volumes/volume.ts";
import { hasPrometheus } from "./watch/prometheus.ts";

/** Scenarios or clients that cannot run. */
export interface Skipped {
  readonly names: readonly string[];
  readonly reason: string;
}

/** Plain data, so that the process in the namespaces can take it over. */
export interface Plan {
  readonly setup: Setup;
  /** Names of the scenarios that can run. */
  readonly scenarios: readonly string[];
  readonly fileSystems: readonly FileSystem[];
  readonly skipped: readonly Skipped[];
}

/** Decides what can run on this machine, and downloads or builds the programs for it. */
export async function makePlan(options: ProofArguments): Promise<Plan> {
  if (process.platform === "win32") throw new Error("The proof needs POSIX signals. On Windows, run it in WSL.");
  const { engine } = options;
  const skipped: Skipped[] = [];
  let { scenarios } = options;
  const needs =
    (need: Need) =>
    (scenario: Scenario): boolean =>
      scenario.faults.some((fault) => fault.needs?.includes(need));
  const skip = (matches: (scenario: Scenario) => boolean, reason: string): void => {
    if (scenarios.some(matches)) skipped.push({ names: scenarios.filter(matches).map(({ name }) => name), reason });
    scenarios = scenarios.filter((scenario) => !matches(scenario));
  };

  if (options.minutes !== null)
    skip(
      (each) => !suitsSoak(each),
      `a soak restarts broker ${SPARED} only to upgrade it, has plain logs, and outgrows a small disk`,
    );
  if (engine === "kafka") {
    skip(needs("holdfast"), "the fault can only be injected into Holdfast's brokers");
    await (await loadEngine(engine)).prepare(null);
    await chooseKafkaJvm();
  }
  const network = chooseNetwork(options, skipped);
  if (network === "loopback") skip(needs("namespaces"), "only the kernel can inject the fault, in namespaces");
  if (scenarios.some(needs("mount")) && !(await canMount()))
    skip(needs("mount"), "mounting a tmpfs needs root on Linux");
  if (scenarios.some(needs("helm")) && !hasHelm()) skip(needs("helm"), "helm is not on the PATH");
  let earlierBuild: string | null = null;
  if (scenarios.some(needs("earlier-build"))) {
    const commit = options.upgradeFrom ?? previousTag();
    if (commit === null) skip(needs("earlier-build"), "there is no earlier tag; name a commit with --upgrade-from");
    else earlierBuild = (await buildCommit(commit, "--upgrade-from")).root;
  }

  const libraries: Library[] = [];
  for (const name of options.clients ?? LIBRARY_NAMES) {
    try {
      const missing = name === "librdkafka" && pythonSkipReason();
      if (missing !== false) throw new Error(missing);
      libraries.push(await loadLibrary(name));
    } catch (error) {
      if (options.clients !== null || options.volumeRounds !== null)
        throw new Error(`${name} cannot run: ${messageOf(error)}`);
      skipped.push({ names: [name, "KIP-848 groups"], reason: messageOf(error) });
    }
  }
  const isWatched = engine === "holdfast" && options.volumeRounds === null;
  const setup = { engine, network, libraries, earlierBuild, hasPrometheus: isWatched && hasPrometheus() };
  if (isWatched && !setup.hasPrometheus)
    skipped.push({ names: ["the alerts"], reason: "prometheus is not on the PATH" });
  const fileSystems: FileSystem[] = [];
  for (const name of options.volumeRounds === null ? [] : FILE_SYSTEMS) {
    try {
      new Volume(name).remove();
      fileSystems.push(name);
    } catch (error) {
      const reason = `it needs root, loop devices, mkfs.${name} and a kernel with ${name} (${messageOf(error).trim()})`;
      skipped.push({ names: [name], reason });
    }
  }
  return { setup, scenarios: scenarios.map(({ name }) => name), fileSystems, skipped };
}

/** Returns the best available network. Adds what it lacks to `skipped`, unless the user asked for it. */
function chooseNetwork({ network, engine }: ProofArguments, skipped: Skipped[]): SiteName {
  if (network === "loopback") return network;
  const reason = engine === "kafka" ? "Apache Kafka runs only on the loopback network" : namespaceProblem();
  if (reason === null) return "namespaces";
  if (network !== null) throw new Error(`--network ${network} cannot run: ${reason}.`);
  skipped.push({ names: ["TLS", "logins", "ACLs", "host names", "faults in the kernel"], reason });
  return "loopback";
}

async function canMount(): Promise<boolean> {
  const disk = await tinyDisk(1);
  await disk?.remove();
  return disk !== null;
}

function previousTag(): string | null {
  const found = spawnSync("git", ["describe", "--tags", "--abbrev=0", "HEAD^"], {
    cwd: repositoryRoot(),
    encoding: "utf8",
  });
  return found.status === 0 ? found.stdout.trim() : null;
}
