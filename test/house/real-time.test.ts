import assert from "node:assert/strict";
import { test } from "node:test";
import { codeOnly, filesBelow, read } from "./source.ts";

/** Folders whose code can run within a user's test process. Commands run in their own process. */
const FOLDERS = [
  "src/registry",
  "src/runtime",
  "src/admin",
  "src/cluster",
  "src/console/server",
  "src/learn/server",
  "src/backup",
  "src/chaos",
  "src/embedded",
];
const NAMES = ["setTimeout", "setInterval", "setImmediate", "clearTimeout", "clearInterval", "performance"];

// Users' tests may mock the global timers and clocks.
test("code that can run within a user's tests uses the timers and clocks of src/runtime/time/real-time.ts", () => {
  const wrong: string[] = [];
  for (const path of FOLDERS.flatMap((folder) => filesBelow(folder, /\.ts$/))) {
    if (/\.test(\.support)?\.ts$/.test(path) || path === "src/runtime/time/real-time.ts") continue;
    const text = read(path);
    const code = codeOnly(text);
    const imported = /import \{([^}]*)\} from "[./a-z]*\/real-time\.ts"/.exec(text)?.[1] ?? "";
    const importedNames = new Set(imported.split(",").map((name) => name.trim()));
    for (const name of NAMES) {
      if (new RegExp(`(?<![\\w.])${name}\\b[(.]`).test(code) && !importedNames.has(name))
        wrong.push(`${path}: ${name}`);
    }
    if (/\bDate\.now\b|\bnew Date\(\)|\bprocess\.hrtime\b|\btimers\/promises\b/.test(code))
      wrong.push(`${path}: a clock`);
  }
  assert.deepEqual(wrong, []);
});
