import assert from "node:assert/strict";
import { test } from "node:test";
import { withControls } from "../../src/console/dead-letter-controls.ts";
import { codeOnly, filesBelow, read } from "./source.ts";

const WEB = "src/console/web";

/** Ways around `useChange`, each with the only files that may use it. */
const SHORTCUTS: readonly (readonly [RegExp, ...string[]])[] = [
  [/\buseMutation\b/],
  [/\bimport \{[^}]*\bcommand\b/, "ui/change-requests.ts"],
  [/\bbackend\.command\b/, "ui/api.ts"],
  [/\bfetch\([^)]*\bmethod:|\bXMLHttpRequest\b|\bsendBeacon\b/, "ui/backend.ts"],
  [/\bnew ChangeRequests\b|\binvalidateQueries\b/, "ui/change.ts"],
];

// Only `useChange` runs once per click, survives a lost response, and refreshes the page.
test("the console's pages change things only through useChange", () => {
  const files = filesBelow(WEB, /(?<!\.test)\.tsx?$/);
  for (const [pattern, ...allowed] of SHORTCUTS) {
    const found = files.filter((path) => pattern.test(codeOnly(read(path))));
    assert.deepEqual(
      found,
      allowed.map((path) => `${WEB}/${path}`),
      `${pattern} is used by ${found.join(", ")}`,
    );
  }
});

test("the console has its own words for every option that the advice about dead letters names", () => {
  const lines = filesBelow("src/admin/dead-letters", /(?<!\.test)\.ts$/).flatMap((path) => read(path).split("\n"));
  const advice = lines.filter((line) => /--[a-z]/.test(line));
  assert.ok(advice.length > 10);
  // An option in backticks is meant for the command line.
  const left = advice.filter((line) => /--[a-z]/.test(withControls(line.replaceAll("`", "")).replace(/`.*?`/g, "")));
  assert.deepEqual(left, []);
});
