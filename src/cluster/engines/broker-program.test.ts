import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { brokerProgram } from "./broker-program.js";

test("brokers run a bundle from 1970, as in reproducible images, unless newer modules exist", (context) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-program-"));
  context.after(() => rmSync(folder, { recursive: true }));
  const distribution = pathToFileURL(`${folder}/`);
  const [bundle, modules] = [join(folder, "program/main.cjs"), join(folder, "src/runtime/process/main.js")];
  assert.equal(brokerProgram(distribution), modules);
  mkdirSync(join(folder, "program"));
  writeFileSync(bundle, "");
  utimesSync(bundle, 0, 0);
  assert.equal(brokerProgram(distribution), bundle);
  writeFileSync(join(folder, "core.tsbuildinfo"), "");
  assert.equal(brokerProgram(distribution), modules);
});
