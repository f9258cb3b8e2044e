import { Command } from "commander";
import { topicName, topicNameIn, wholeNumber } from "../options.ts";
import { addCommonOptions, type CommonOptions } from "../with-admin.ts";
import type { PurgeOptions, RestoreCommandOptions } from "./actions.ts";
import type { EraseOptions } from "./copies.ts";

export function define(): Command {
  const undo = new Command("undo").description(
    "bring back a deleted topic, or records that a request or a lowered retention removed",
  );
  const actions = () => import("./actions.ts");
  addCommonOptions(undo.command("list", { isDefault: true }))
    .description("show what can be restored, who removed it, and until when it is kept (the default)")
    .addHelpText("after", "\nExample:\n  holdfast undo")
    .action(async (options: CommonOptions) => (await actions()).list(options));
  addCommonOptions(undo.command("restore"))
    .description("restore a deleted topic, or removed records as a new topic; repeat it to continue after a failure")
    .argument("<topic>", "name of the topic, or an id from the list")
    .option(
      "--as <name>",
      "name of the new topic (default: a deleted topic's own, or TOPIC-restored)",
      topicNameIn("--as"),
    )
    .option("--replace", "first delete the topic that has this name now; it is kept too")
    .option("--accept-loss", "restore even if the available copies may lack acknowledged records")
    .option(
      "--allow-new-readers",
      "restore even if the ACLs let users read the new topic who could not read the records",
    )
    .addHelpText("after", "\nExamples:\n  holdfast undo restore orders\n  holdfast undo restore orders --as orders-old")
    .action(async (topic: string, options: RestoreCommandOptions) => (await actions()).restore(topic, options));
  addCommonOptions(undo.command("purge"))
    .description("erase now what is kept of a topic")
    .argument("<topic>", "name of the topic, or an id from the list")
    .option("--yes", "do not ask for confirmation")
    .addHelpText("after", "\nExample:\n  holdfast undo purge orders")
    .action(async (topic: string, options: PurgeOptions) => (await actions()).purge(topic, options));
  const copies = () => import("./copies.ts");
  addCommonOptions(undo.command("copies"))
    .description("show every retained copy: why it exists, its size, its end, and how to export, restore or erase it")
    .argument("[topic]", "only the copies of this topic", topicName)
    .addHelpText("after", "\nExample:\n  holdfast undo copies")
    .action(async (topic: string | undefined, options: CommonOptions) => (await copies()).list(topic, options));
  addCommonOptions(undo.command("erase"))
    .description("erase one retained copy that is not part of an undo")
    .argument("<folder>", "its folder, from `holdfast undo copies`")
    .requiredOption("--broker <id>", "the broker that has it", wholeNumber("--broker", 0, 2 ** 31 - 1))
    .option("--yes", "do not ask for confirmation")
    .addHelpText("after", "\nExample:\n  holdfast undo erase /data/orders-0.5f2c-stray --broker 1")
    .action(async (folder: string, options: EraseOptions) => (await copies()).erase(folder, options));
  return undo;
}
