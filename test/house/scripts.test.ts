import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { read, root } from "./source.ts";

test("an installation that lacks a package counts as incomplete", async (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-install-"));
  context.after(() => rmSync(folder, { recursive: true, force: true }));
  const { isInstalledAsRecorded } = await import(pathToFileURL(join(root, "scripts", "install.mjs")).href);
  mkdirSync(join(folder, "node_modules", "whole"), { recursive: true });
  const packages = {
    "node_modules/whole": {},
    "node_modules/gone": {},
    "node_modules/other-system": { optional: true },
  };
  writeFileSync(join(folder, "node_modules", ".package-lock.json"), JSON.stringify({ packages }));
  assert.equal(isInstalledAsRecorded(folder), false);
  mkdirSync(join(folder, "node_modules", "gone"));
  assert.equal(isInstalledAsRecorded(folder), true);
});

test("git ignores an archive that an interrupted `npm pack` left behind", () => {
  const { status, stdout, stderr } = spawnSync("git", ["check-ignore", "holdfast-0.1.0.tgz"], {
    cwd: root,
    encoding: "utf8",
  });
  assert.equal(status, 0, stdout + stderr);
});

// Package managers ignore the lock file of a dependency. With a version range, users would get
// releases that were never tested, and that may require a newer Node than Holdfast does.
test("users get the versions of the dependencies that the tests run with", () => {
  const { dependencies, optionalDependencies } = JSON.parse(read("package.json"));
  const { packages } = JSON.parse(read("package-lock.json"));
  for (const [name, version] of Object.entries({ ...dependencies, ...optionalDependencies }))
    assert.equal(version, packages[`node_modules/${name}`].version, name);
});
