import assert from "node:assert/strict";
import { test } from "node:test";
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
