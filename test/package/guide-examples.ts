import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { root } from "./newcomer.ts";

/** Guides whose examples run in every test runner, with a pattern for their headings. */
const GUIDES = [
  ["snapshots", /./],
  ["recipes", /^Records, without a client/],
] as const;
const EXAMPLE = /^## (.*)\n(?:(?!^## )[\s\S])*?```ts\n([\s\S]*?)```/gm;
const IMPORT = /^import (.*) from (".*");\n/gm;

/**
 * Returns a test file containing the guides' examples for skipped time, snapshots and records. An
 * example that defines no tests is wrapped in one. The file for Jest is CommonJS.
 */
export function guideExamplesFor(runner: "vitest" | "jest"): string {
  const imports = new Set(
    runner === "vitest" ? ['import { afterAll, beforeAll, beforeEach, describe, test } from "vitest";'] : [],
  );
  const tests: string[] = [];
  for (const [guide, headings] of GUIDES) {
    for (const [, title, typed] of readFileSync(join(root, `docs/guide/${guide}.md`), "utf8").matchAll(EXAMPLE)) {
      if (!headings.test(title)) continue;
      const code = stripTypeScriptTypes(typed);
      for (const [, stripped, from] of code.matchAll(IMPORT)) {
        if (from === '"node:test"') continue;
        // Types are replaced by spaces, and the same import must not be repeated.
        const names = stripped.replace(/,? +}/, " }");
        imports.add(runner === "vitest" ? `import ${names} from ${from};` : `const ${names} = require(${from});`);
      }
      const start = code.includes('"node:test"') ? "describe(TITLE, () => {" : "test(TITLE, async () => {";
      tests.push(`${start.replace("TITLE", JSON.stringify(title))}\n${code.replace(IMPORT, "")}});`);
    }
  }
  return [...imports, "const [before, after] = [beforeAll, afterAll];", ...tests].join("\n");
}

/** Returns the shell examples of a guide. */
export function shellExamplesOf(guide: string): string[] {
  const text = readFileSync(join(root, `docs/guide/${guide}.md`), "utf8");
  return [...text.matchAll(/^```sh\n([\s\S]*?)^```/gm)].map(([, code]) => code);
}
