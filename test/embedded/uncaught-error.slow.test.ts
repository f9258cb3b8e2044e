import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { root } from "../house/source.ts";

const MISTAKES = [
  ["option", "await Holdfast.start({ brokres: 1 });", /Unknown option `brokres`/],
  ["topic", 'await (await Holdfast.start({ brokers: 1 })).leader("payments");', /Topic payments does not exist/],
] as const;

for (const [what, line, message] of MISTAKES) {
  test(`an uncaught error for a misspelt ${what} shows its message and the user's line on one screen`, () => {
    const args = ["--input-type=module", "--eval", `import { Holdfast } from "holdfast";\n${line}`];
    const { stderr } = spawnSync(process.execPath, args, { cwd: root, encoding: "utf8" });
    assert.match(stderr, message);
    assert.match(stderr, /\[eval1\]:2:/);
    assert.ok(stderr.length < 24 * 80, stderr.slice(0, 500));
  });
}
