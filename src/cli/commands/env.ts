import { Command } from "commander";
import { type ClusterChoice, clusterOptions, jsonOption } from "../options.ts";

export function define(): Command {
  const command = new Command("env")
    .description("print the variables that point a shell at the cluster")
    .addHelpText(
      "after",
      '\nExamples:\n  eval "$(holdfast env)" && node my-consumer.js\n  eval "$(holdfast env --cluster staging)"',
    );
  for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
  return command.action(async (options: ClusterChoice & { json?: boolean }) => {
    const [{ select }, { CLUSTER_VARIABLES, NAME_VARIABLE }, { print, printJson }] = await Promise.all([
      import("../cluster-selection.ts"),
      import("../../admin/client/shell-cluster.ts"),
      import("../output/output.ts"),
    ]);
    const { bootstrapServers, named, ownsVariables } = await select(options);
    const variables = { KAFKA_BROKERS: bootstrapServers, ...(named && { [NAME_VARIABLE]: named.name }) };
    if (options.json) return printJson(variables);
    // Otherwise the shell would combine the new address with the previous cluster's login.
    const outdated = CLUSTER_VARIABLES.filter((name) => !ownsVariables && name in process.env && !(name in variables));
    if (outdated.length > 0) print(`unset ${outdated.join(" ")}`);
    for (const [name, value] of Object.entries(variables)) print(`export ${name}=${value}`);
  });
}
