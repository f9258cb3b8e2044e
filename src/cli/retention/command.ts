import { Command } from "commander";
import { addCommonOptions, type CommonOptions } from "../with-admin.ts";
import type { ReleaseOptions } from "./actions.ts";

export function define(): Command {
  const retention = new Command("retention").description(
    "show what retention would delete now, hold it, or release the hold of a restore or recovery",
  );
  const actions = () => import("./actions.ts");
  addCommonOptions(retention.command("show", { isDefault: true }))
    .description("show whether retention is held, each topic's limits, and what would expire now (the default)")
    .addHelpText("after", "\nExample:\n  holdfast retention --json | jq '.topics[] | select(.expiringRecords > 0)'")
    .action(async (options: CommonOptions) => (await actions()).show(options));
  addCommonOptions(retention.command("hold"))
    .description("stop retention, compaction and the expiry of group offsets in the whole cluster")
    .addHelpText("after", "\nExample:\n  holdfast retention hold")
    .action(async (options: CommonOptions) => (await actions()).hold(options));
  addCommonOptions(retention.command("release"))
    .description("show what would expire now, and end the hold after confirmation")
    .option("--yes", "do not ask for confirmation")
    .addHelpText("after", "\nExample:\n  holdfast retention release")
    .action(async (options: ReleaseOptions) => (await actions()).release(options));
  return retention;
}
