import { Command } from "commander";
import { Failure } from "../../runtime/failure.ts";
import { type ClusterChoice, clusterOptions, jsonOption } from "../options.ts";

/**
 * Time to wait for the cluster to stop, in ms. This exceeds the time that the supervisor allows its
 * brokers.
 */
const TIMEOUT_MS = 20_000;

export function define(): Command {
  const command = new Command("stop")
    .description("stop a cluster that `holdfast up` runs on this machine, and wait until it has stopped")
    .addHelpText(
      "after",
      `
Examples:
  holdfast up --json > cluster.json &    in the background
  holdfast stop                          the running cluster
  holdfast stop --cluster RNXD           one of several`,
    );
  for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
  return command.action(async (options: ClusterChoice & { json?: boolean }) => {
    const [{ endSupervisor }, { chosenCluster }, { print, printJson }] = await Promise.all([
      import("../../cluster/control.ts"),
      import("../which-cluster.ts"),
      import("../output/output.ts"),
    ]);
    const { clusterId, supervisor, controlSocket, ephemeral, directory } = await chosenCluster(options);
    if (!(await endSupervisor(controlSocket, TIMEOUT_MS)))
      throw new Failure(
        `Cluster ${clusterId} is still stopping after ${TIMEOUT_MS / 1000} s (\`holdfast up\` is running as process ${supervisor.pid}).`,
        "A second SIGTERM to that process stops it immediately.",
      );
    if (options.json) printJson({ stopped: clusterId });
    else
      print(
        `Stopped cluster ${clusterId}${ephemeral ? " and deleted its data" : `; its data remains in ${directory}`}.`,
      );
  });
}
