import type { Command } from "commander";
import { wholeProgram } from "../program.ts";

/** Returns the tables of commands in docs/guide/cli.md, with the sections and summaries of `--help`. */
export async function commandList(): Promise<string> {
  const program = await wholeProgram();
  const sections = Map.groupBy(program.commands, (command) => command.helpGroup().replace(/:$/, ""));
  return [...sections]
    .map(([title, commands]) => [`### ${title}\n`, "| command | what it does |", "|---|---|", ...commands.map(rowOf)])
    .map((lines) => lines.join("\n"))
    .join("\n\n");
}

function rowOf(command: Command): string {
  const subcommands = command.commands.map((each) => `\`${each.name()}\``).join(", ");
  return `| \`holdfast ${command.name()}\` | ${command.summary()}${subcommands === "" ? "" : ` (${subcommands})`} |`;
}
