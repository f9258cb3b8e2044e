import assert from "node:assert/strict";
import { test } from "node:test";
import { withControls } from "../../src/console/web/dead-letters/controls.ts";
import { codeOnly, filesBelow, read } from "./source.ts";

const WEB = "src/console/web";

/** Ways around `useChange`, each with the only files that may use it. */
const SHORTCUTS: readonly (readonly [RegExp, ...string[]])[] = [
  [/\buseMutation\b/],
  [/\bimport \{[^}]*\bcommand\b/, "changes/change-requests.ts"],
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

test("advice about dead letters names the dialog's controls", () => {
  const cases = {
    "--schema SUBJECT chooses a schema, and --raw sends the bytes as they are.":
      "“Subject of the schema” chooses a schema, and “Send the text as it is” sends the bytes as they are.",
    "It was sent before. --force also sends this correction.":
      "It was sent before. “Send even if sent before” also sends this correction.",
    "Name it (--dlq-header topic=NAME), or choose a topic (--to).":
      "Name it (`topic=NAME` under “Own headers”), or choose a topic under “To topic”.",
    "Compare them, and choose --content origin or --content dead-letter.":
      "Compare them, and choose content from “the origin, without checking” or content from “the dead letter”.",
    "Change the ACLs, or add --allow-new-readers.": "Change the ACLs, or select “Allow new readers”.",
  };
  assert.deepEqual(Object.keys(cases).map(withControls), Object.values(cases));
});
