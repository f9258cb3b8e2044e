// Sets up a running cluster as its compose file says, and reports the result.
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { bootstrapServersOf, type ClusterPlan } from "../../cluster/plan.ts";
import { javaSettings } from "../../cluster/security/cluster-security.ts";
import { formatProperties } from "../../core/config/properties.ts";
import { DISTRIBUTION } from "../../runtime/distribution.ts";
import type { ReadyCluster } from "../options.ts";
import { ClusterSeed } from "../seed/cluster-seed.ts";
import { temporaryFile } from "../switching/container-files.ts";
import { applyRegistryVariables } from "../switching/registry-variables.ts";
import type { ComposeCluster } from "./compose-cluster.ts";
import { showCommand } from "./step-effects.ts";

interface Report {
  /** Receives what was made. */
  note(text: string): void;
  /** Receives what failed or was left out. */
  warn(text: string): void;
}

/** `overridden` has the topics that another option has created. */
export async function applyCluster(
  { label, names, setup, registry }: ComposeCluster,
  cluster: ReadyCluster,
  registryUrl: string,
  overridden: readonly { readonly name: string }[],
  { note, warn }: Report,
): Promise<void> {
  const { plan } = cluster;
  const topics = setup.topics.filter((topic) => !overridden.some(({ name }) => name === topic.name));
  const hasLogins = Boolean(plan.ownLogin);
  await ClusterSeed.of(label, topics, hasLogins ? setup.users : new Map()).applyTo(cluster, registryUrl, warn);
  const brokers = plan.brokers.map(({ id, clientListeners = [] }, at) => {
    const ports = clientListeners.map(({ port, protocol }) =>
      protocol === "PLAINTEXT" ? port : `${port} (${protocol})`,
    );
    return `${names[at]} (id ${id}) on port ${ports.join(" and ")}`;
  });
  note(`Brokers: ${brokers.join("; ")}.`);
  const made = topics.map(({ name, partitions }) =>
    (partitions ?? 1) > 1 ? `${name} (${partitions} partitions)` : name,
  );
  note(`Topics: ${[...overridden.map(({ name }) => name), ...made].join(", ") || "none"}.`);
  if (setup.users.size > 0)
    (hasLogins ? note : warn)(
      `Users for SCRAM${hasLogins ? "" : " that no listener needs, and that are left out"}: ${[...setup.users.keys()].join(", ")}.`,
    );
  if (registry !== undefined && registryUrl !== "") {
    const warning = await applyRegistryVariables(registryUrl, registry.variables);
    (warning === null ? note : warn)(`Registry: ${registry.name} at ${registryUrl}. ${warning ?? ""}`.trim());
  }
  for (const { service, words } of setup.tools) {
    const problem = await runTool(plan, words);
    if (problem === null) note(`${service}: applied ${showCommand(words)}.`);
    else warn(`${service}: ${showCommand(words)} failed: ${problem}`);
  }
}

/** Returns the first line of the tool's error, or null. It has its own process, because it prints to standard output. */
function runTool(plan: ClusterPlan, words: readonly string[]): Promise<string | null> {
  const login = plan.ownLogin ?? (plan.security && javaSettings(plan.security));
  const args = [
    ...words,
    "--bootstrap-server",
    bootstrapServersOf(plan),
    ...(login ? ["--command-config", temporaryFile(formatProperties(login))] : []),
  ];
  const env = { ...process.env, HOLDFAST_TOOL_ARGUMENTS: JSON.stringify(args) };
  return new Promise((resolve) =>
    execFile(
      process.execPath,
      [fileURLToPath(new URL("lib/kafka-tools.js", DISTRIBUTION))],
      { env },
      (error, _, stderr) => resolve(error && stderr.split("\n")[0].replace(`${words[0]}: `, "")),
    ),
  );
}
