import type { Command } from "commander";
import { programFor } from "../program.ts";

/** Returns the tables of commands in docs/guide/cli.md, with the sections and summaries of `--help`. */
export async function commandList(): Promise<string> {
  const { program } = await programFor(["--help"]);
  const sections = Map.groupBy(program.commands, (command) => command.helpGroup().replace(/:$/, ""));
  return [...sections]
    .map(([title, commands]) => [
      `### ${title}\n`,
      "| command | what it does |",
      "|---|---|",
      ...commands.flatMap(rowsOf),
    ])
    .map((lines) => lines.join("\n"))
    .join("\n\n");
}

function rowsOf(command: Command): string[] {
  const row = (name: string, each: Command): string => `| \`${name}\` | ${each.summary() || each.description()} |`;
  return [
    row(command.name(), command),
    ...command.commands.map((each) => row(`${command.name()} ${each.name()}`, each)),
  ];
}
