import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "commander";
import { COMMANDS } from "./commands.ts";
import { programFor } from "./program.ts";

function helpOf(command: Command): string {
  let text = "";
  command.configureOutput({
    writeOut: (part) => {
      text += part;
    },
  });
  command.outputHelp();
  return text;
}

test("every command's help contains an example", async () => {
  for (const [name, load] of Object.entries(COMMANDS)) {
    const command = (await load()).define();
    const texts = [command, ...command.commands].map(helpOf);
    assert.ok(
      texts.some((text) => /Examples?:\n {2}holdfast/.test(text) || /Examples?:\n {2}\S/.test(text)),
      `${name} shows no example`,
    );
  }
});

test("every command that uses a running cluster has options for selecting the cluster and printing JSON", async () => {
  for (const name of ["topic", "group", "config", "acl", "produce", "consume", "events", "trace", "status", "env"]) {
    const command = (await COMMANDS[name]()).define();
    for (const each of command.commands.length > 0 ? command.commands : [command]) {
      const options = each.options.map(({ long }) => long);
      for (const wanted of ["--bootstrap-server", "--cluster", "--json"])
        assert.ok(options.includes(wanted), `${name} ${each.name()} lacks ${wanted}`);
    }
  }
});

test("the help has sections, and begins with the everyday commands", async () => {
  const { program } = await programFor(["--help"]);
  assert.match(helpOf(program), /\nEveryday:\n {2}up .*\n {2}status .*\n(.+\n)+\nFind out what happened:\n/);
});

test("the help says how to play the story before it lists the commands", async () => {
  const { program } = await programFor(["--help"]);
  const [introduction] = helpOf(program).replace(/\s+/g, " ").split("Options:");
  assert.match(introduction, /Run `holdfast up`, open http:\/\/127\.0\.0\.1:9080 .* press Enter.* story .* course/);
});

test("an unknown command is answered with the command that does its job", async () => {
  for (const [word, meant] of [
    ["search", "consume"],
    ["kill", "fault kill"],
    ["lag", "group list"],
    ["ui", "console"],
    ["create", "topic create"],
    ["statsu", "status"],
  ]) {
    const { program, args } = await programFor([word, "1"]);
    const lines: string[] = [];
    program.configureOutput({ writeErr: (text) => lines.push(text) });
    await assert.rejects(program.parseAsync(args, { from: "user" }));
    assert.match(lines[0], new RegExp(`Did you mean ${meant}`));
  }
});
