import type { Command } from "commander";
import { needing, type Right } from "../admin/access/rights.ts";
import type { Admin } from "../admin/admin.ts";
import { type ClusterChoice, clusterOptions, jsonOption } from "./options.ts";

export interface CommonOptions extends ClusterChoice {
  readonly json?: boolean;
}

/** Adds the options shared by all commands that use a running cluster. */
export function addCommonOptions(command: Command): Command {
  for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
  return command;
}

/**
 * Connects to the chosen cluster, runs `work`, and closes the connection. `needs` lists the rights
 * beyond Describe that `work` requires, so that an error can name them.
 */
export async function withAdmin<R>(
  choice: ClusterChoice,
  work: (admin: Admin) => Promise<R>,
  needs: readonly Right[] = [],
): Promise<R> {
  const { connectToChosen } = await import("./which-cluster.ts");
  const admin = await connectToChosen(choice);
  try {
    return await needing(needs, () => work(admin));
  } finally {
    admin.close();
  }
}
