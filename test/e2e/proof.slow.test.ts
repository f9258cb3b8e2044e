import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";

const PROOF = fileURLToPath(new URL("../../proof/main.js", import.meta.url));
const skip = process.platform === "win32" ? "the proof needs POSIX signals" : false;

test("the proof kills a leader under load, finds no anomaly, and prints its table", { skip }, () => {
  const args = [PROOF, "--scenarios", "kill", "--clients", "kafkajs"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /^kill +\d{3,} +[1-9]\d* +[\d.]+ s +0 +ok\n\n1 passed, 0 failed$/m);
});
