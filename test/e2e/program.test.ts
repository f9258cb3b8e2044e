import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { test } from "node:test";
import { repositoryRoot } from "../support/repository.js";

const folder = join(repositoryRoot(), "dist", "program");

function sourcesOf(name: string): string[] {
  const { sources } = JSON.parse(readFileSync(join(folder, name), "utf8")) as { sources: string[] };
  return sources.map((source) => resolve(folder, dirname(name), source));
}

test("a broker's optional parts are in files of their own, which repeat no module of its program", () => {
  const program = new Set(sourcesOf("serve-node.cjs.map"));
  const maps = readdirSync(join(folder, "chunks")).filter((name) => name.endsWith(".map"));
  const optional = maps.flatMap((name) => sourcesOf(join("chunks", name)));
  for (const part of ["registry/server.ts", "runtime/oauth/tokens.ts", "runtime/tiers/open.ts"])
    assert.ok(optional.includes(join(repositoryRoot(), "src", part)), part);
  assert.deepEqual(
    optional.filter((source) => program.has(source)),
    [],
  );
});
