import { Command } from "commander";
import { type ClusterChoice, clusterOptions, jsonOption } from "../options.ts";

export function define(): Command {
  const command = new Command("env")
    .description("print the cluster's address as a shell variable")
    .addHelpText("after", '\nExample:\n  eval "$(holdfast env)" && node my-consumer.js');
  for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
  return command.action(async (options: ClusterChoice & { json?: boolean }) => {
    const { chosenBootstrapServers } = await import("../which-cluster.ts");
    const { print, printJson } = await import("../output/output.ts");
    const servers = await chosenBootstrapServers(options);
    if (options.json) printJson({ KAFKA_BROKERS: servers });
    else print(`export KAFKA_BROKERS=${servers}`);
  });
}
