import { type Command, Option } from "commander";
import { assignment, each } from "../options.ts";

/** Adds the options with which a restored node is formatted. */
export function addFormatOptions(command: Command, condition = ""): Command {
  const set = `${condition}set one property, overriding the file; repeatable`;
  const quorum = `${condition}dynamic quorum:`;
  return command
    .option("--set <name=value>", set, each(assignment("--set")), [])
    .addOption(
      new Option("--standalone", `${quorum} this controller is the only voter`).conflicts("initialControllers"),
    )
    .option("--initial-controllers <id@host:port:directory,…>", `${quorum} the first voters; the same for all nodes`)
    .option("--no-initial-controllers", `${quorum} this controller joins an existing quorum`)
    .addOption(extraBrokerOption(condition));
}

export function extraBrokerOption(condition = ""): Option {
  return new Option("--extra-broker", `${condition}accept a new broker although its quorum has none of the old nodes`);
}
