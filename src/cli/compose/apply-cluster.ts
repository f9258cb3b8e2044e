// Sets up a running cluster as its compose file says, and reports the result.
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { InProcessCluster } from "../../cluster/in-process/in-process-cluster.js";
import type { LocalCluster } from "../../cluster/local-cluster.js";
import { bootstrapServersOf, type ClusterPlan } from "../../cluster/plan.js";
import { ClusterSeed } from "../../embedded/seed/cluster-seed.js";
import { applyRegistryVariables } from "../../embedded/switching/registry-variables.js";
import { DISTRIBUTION } from "../../runtime/distribution.js";
import { note } from "../output/output.js";
import type { ComposeCluster } from "./compose-cluster.js";
import { showCommand } from "./step-effects.js";

/** `overridden` has the topics that --topic has created. The cluster must be registered, so that tools find its login. */
export async function applyCluster(
  { label, names, setup, registry }: ComposeCluster,
  cluster: LocalCluster | InProcessCluster,
  registryUrl: string,
  overridden: readonly { readonly name: string }[],
): Promise<void> {
  const { plan } = cluster;
  const topics = setup.topics.filter((topic) => !overridden.some(({ name }) => name === topic.name));
  const hasLogins = Boolean(plan.ownLogin);
  await ClusterSeed.of(label, topics, hasLogins ? setup.users : new Map()).applyTo(cluster, registryUrl, note);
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
    note(
      `Users for SCRAM${hasLogins ? "" : " that no listener needs, and that are left out"}: ${[...setup.users.keys()].join(", ")}.`,
    );
  if (registry !== undefined && registryUrl !== "") {
    const warning = await applyRegistryVariables(registryUrl, registry.variables);
    note(`Registry: ${registry.name} at ${registryUrl}. ${warning ?? ""}`.trim());
  }
  for (const { service, words } of setup.tools) {
    const problem = await runTool(plan, words);
    note(
      problem === null
        ? `${service}: applied ${showCommand(words)}.`
        : `${service}: ${showCommand(words)} failed: ${problem}`,
    );
  }
}

/** Returns the first line of the tool's error, or null. It has its own process, because it prints to standard output. */
function runTool(plan: ClusterPlan, words: readonly string[]): Promise<string | null> {
  const args = [
    fileURLToPath(new URL("lib/kafka-tools.js", DISTRIBUTION)),
    ...words,
    "--bootstrap-server",
    bootstrapServersOf(plan),
  ];
  return new Promise((resolve) =>
    execFile(process.execPath, args, (error, _, stderr) =>
      resolve(error && stderr.split("\n")[0].replace(`${words[0]}: `, "")),
    ),
  );
}
