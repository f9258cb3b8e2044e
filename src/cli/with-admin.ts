import type { Command } from "commander";
import type { Admin } from "../admin/admin.js";
import { type ClusterChoice, clusterOptions, jsonOption } from "./options.js";

export interface CommonOptions extends ClusterChoice {
  readonly json?: boolean;
}

/** Adds the options shared by all commands that use a running cluster. */
export function addCommonOptions(command: Command): Command {
  for (const option of [...clusterOptions(), jsonOption()]) command.addOption(option);
  return command;
}

/** Connects to the chosen cluster, runs `work`, and closes the connection. */
export async function withAdmin<R>(choice: ClusterChoice, work: (admin: Admin) => Promise<R>): Promise<R> {
  const { connectToChosen } = await import("./which-cluster.js");
  const admin = await connectToChosen(choice);
  try {
    return await work(admin);
  } finally {
    admin.close();
  }
}
