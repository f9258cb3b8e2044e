import { Command, Option } from "commander";
import { schemaRegistryOption } from "../options.ts";
import { addCommonOptions } from "../with-admin.ts";
import type { ApplyOptions } from "./apply-file.ts";

export function define(): Command {
  return addCommonOptions(new Command("apply").description("make a cluster match a file of topics, ACLs and quotas"))
    .argument("<file>", "a seed file, in JSON or YAML")
    .addOption(schemaRegistryOption())
    .option("--dry-run", "show what would change, and whether the cluster would accept it")
    .addOption(
      new Option("--check", "change nothing, and fail if a run with --prune would").conflicts([
        "dryRun",
        "yes",
        "setPasswords",
      ]),
    )
    .option("--prune", "also delete what the file lacks, among the names that begin with a prefix in its `owns`")
    .option("--set-passwords", "give existing users the file's passwords too")
    .option("-y, --yes", "do not ask before deleting anything")
    .addHelpText(
      "after",
      `
It changes nothing if one of the changes is impossible, and never writes the file's records. After an interruption, run it again.

Examples:
  holdfast apply cluster.yaml --dry-run
  holdfast apply cluster.yaml --prune --yes`,
    )
    .action(async (path: string, options: ApplyOptions) => (await import("./apply-file.ts")).applyFile(path, options));
}
