import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { read, root } from "../house/source.ts";

const recipes = ["recipes", "snapshots"].flatMap((page) => [
  ...read(`docs/guide/${page}.md`).matchAll(/^## (.*)\n(?:(?!^## )[\s\S])*?```ts\n([\s\S]*?)```/gm),
]);

for (const [, title, code] of recipes) {
  test(`the recipe "${title}" works as printed`, async () => {
    // The folder must be inside the repository, because the recipes import the package by its name.
    const folder = await mkdtemp(join(root, "dist", "recipe-"));
    try {
      await writeFile(join(folder, "recipe.mts"), code);
      const child = spawn(process.execPath, [join(folder, "recipe.mts")], { stdio: ["ignore", "pipe", "pipe"] });
      let text = "";
      for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (text += String(chunk)));
      const exit = await new Promise((resolve) => child.once("close", resolve));
      assert.equal(exit, 0, text);
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  });
}

test("the guides contain recipes", () => {
  assert.ok(recipes.length >= 9);
});
