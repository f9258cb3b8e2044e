import assert from "node:assert/strict";
import { test } from "node:test";
import { wholeProgram } from "../../src/cli/program.ts";
import { COMMAND_RIGHTS } from "../../src/cli/reference/command-rights.ts";
import { GENERATED_LISTS, withList } from "../../src/cli/reference/generated-lists.ts";
import { read } from "./source.ts";

for (const [path, list] of GENERATED_LISTS)
  test(`the list in ${path} matches the code (if not, run \`node scripts/reference.mjs\`)`, async () => {
    assert.equal(read(path), withList(read(path), await list()));
  });

/** Commands whose rights depend on their input or on what they show. docs/rights.md describes them in words. */
const DESCRIBED_IN_WORDS = /^(apply|export|dlq|schema|events|console|doctor)\b/;
/** Commands that control a cluster of `up` on this machine. */
const LOCAL = /^(env|fault|snapshot|stop|time)\b/;

test("rights are declared for exactly the commands that connect to any cluster", async () => {
  const program = await wholeProgram();
  const clients = program.commands
    .flatMap((top) => [
      [top.name(), top] as const,
      ...top.commands.map((each) => [`${top.name()} ${each.name()}`, each] as const),
    ])
    .filter(
      ([name, { options }]) =>
        !DESCRIBED_IN_WORDS.test(name) &&
        !LOCAL.test(name) &&
        options.some(({ long }) => long === "--bootstrap-server"),
    )
    .map(([name]) => name);
  const declared = COMMAND_RIGHTS.flatMap(({ commands }) => commands).map((each) =>
    each.replace(/ (--\S+|\w+\/…|broker)$/, ""),
  );
  assert.deepEqual(new Set(declared), new Set(clients));
});
