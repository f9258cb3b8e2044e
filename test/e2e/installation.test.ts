import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { repositoryRoot } from "../support/repository.ts";

// Tests the error messages for a clone that is only partly installed or built, and for a Node
// version that is too old.

const IMPORT = 'import { Holdfast } from "holdfast"; await (await Holdfast.start({ brokers: 1 })).stop();';
const REQUIRE = 'require("holdfast").Holdfast.start({ brokers: 1 }).then((cluster) => cluster.stop());';
let folder = "";
let clone = "";

before(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), "holdfast-partial-")));
  clone = join(folder, "node_modules", "holdfast");
  mkdirSync(join(clone, "src"), { recursive: true });
  for (const part of ["bin", "cjs", "esm", "package.json"]) {
    cpSync(join(repositoryRoot(), part), join(clone, part), { recursive: true });
  }
});
after(() => rmSync(folder, { recursive: true, force: true }));

const ENTRIES = [
  ["bin/holdfast.js", () => [join(clone, "bin", "holdfast.js"), "--version"]],
  ["import", () => ["--input-type=module", "-e", IMPORT]],
  ...["jest", "testcontainers", "vitest"].map(
    (name) => [`holdfast/${name}`, () => ["--input-type=module", "-e", `import "holdfast/${name}";`]] as const,
  ),
  ["require", () => ["--input-type=commonjs", "-e", REQUIRE]],
] as const;

function run(args: readonly string[]): { status: number | null; stderr: string } {
  return spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" });
}

for (const [entry, args] of ENTRIES) {
  test(`${entry}: the error for an incomplete clone names the missing part and suggests \`npm start\``, () => {
    for (const missing of ["cli.cjs", "package"]) {
      if (missing === "package") symlinkSync(join(repositoryRoot(), "dist"), join(clone, "dist"));
      const { status, stderr } = run(args());
      rmSync(join(clone, "dist"), { force: true });
      assert.equal(status, 1, stderr);
      assert.match(
        stderr,
        new RegExp(`Holdfast is not completely installed: .*${missing}.* is missing\\.\\nRun \`npm start\` in `),
      );
      assert.doesNotMatch(stderr, /\n\s+at /, "no stack trace");
    }
  });

  test(`${entry}: the error for an old Node version names the required version`, () => {
    // The version check runs before any other code, so a newer Node that pretends to be old behaves
    // like an old one.
    const old = 'data:text/javascript,Object.defineProperty(process.versions, "node", { value: "25.9.0" })';
    const { status, stderr } = run(["--import", old, ...args()]);
    assert.equal(status, 1, stderr);
    assert.match(stderr, /Holdfast requires Node.js 26 or newer; this is 25\.9\.0\./);
    assert.doesNotMatch(stderr, /\n\s+at /, "no stack trace");
  });
}

for (const file of ["index.js", "jest.js", "testcontainers.js", "vitest.js"]) {
  test(`esm/${file} exports the same names as the library that it loads`, async () => {
    const namesIn = async (folder: string): Promise<string[]> =>
      Object.keys(await import(pathToFileURL(join(repositoryRoot(), folder, file)).href));
    assert.deepEqual(await namesIn("esm"), await namesIn("dist/lib"));
  });
}
