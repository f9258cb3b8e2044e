import assert from "node:assert/strict";
import { test } from "node:test";
import type { Command } from "commander";
import { type CommandRun, describeRun } from "./command-run.ts";
import { wholeProgram } from "./program.ts";

function usersOfClusters(command: Command, words: readonly string[] = []): [string, Command][] {
  const below = command.commands.flatMap((each) => usersOfClusters(each, [...words, each.name()]));
  return command.options.some(({ long }) => long === "--cluster") ? [[words.join(" "), command], ...below] : below;
}

test("only these commands work on a read-only cluster", async () => {
  const program = await wholeProgram();
  const reading = usersOfClusters(program).flatMap(([name, command]) => {
    describeRun(command, name);
    return (command.getOptionValue("run") as CommandRun).changes === null ? name : [];
  });
  const expected = `acl list, backup create, backup run, broker list, broker moves, config describe, config list, console,
    consume, dlq list, dlq show, doctor, env, events, export, group describe, group export, group list,
    quota list, retention show, schema check, schema compatibility, schema get, schema list, snapshot save, status, topic describe,
    topic list, trace, transaction describe, transaction list, undo copies, undo list, user list, why`;
  assert.deepEqual(reading.sort(), expected.split(/,\s+/));
});
