import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { rmSync, statfsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { hasStoppedOnFullDisk } from "../../proof/faults/disks.ts";
import { namespaceProblem } from "../../proof/sites/isolation.ts";
import { hasPrometheus } from "../../proof/watch/prometheus.ts";
import { tinyDisk } from "../support/tiny-disk.ts";

const PROOF = fileURLToPath(new URL("../../proof/main.ts", import.meta.url));
const skip = process.platform === "win32" ? "the proof needs POSIX signals" : false;

test("the proof kills a leader under load, finds no anomaly, notices the fault, and prints its table", { skip }, () => {
  const args = [PROOF, "--scenarios", "kill", "--clients", "kafkajs", "--network", "loopback"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /^kill +\d{3,} +[1-9]\d* +0 +ok$/m);
  assert.match(stdout, /writes +transactions +commits\nkill( +[\d.]+ s){3}$/m);
  assert.match(stdout, /^1 passed, 0 failed$/m);
  const hasAlerts = hasPrometheus() || process.env.CI === "true";
  assert.match(
    stdout,
    hasAlerts ? /^ {2}kill: .*BrokerMissing/m : /^Skipped the alerts: prometheus is not on the PATH/m,
  );
});

test("the guide's configuration loses no record in a power loss after a rolling restart", { skip }, () => {
  const args = [PROOF, "--scenarios", "restart-power-loss", "--clients", "kafkajs", "--network", "loopback"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /^1 passed, 0 failed$/m);
});

test("the guide's cluster creates a topic and loses its controller while no name resolves", {
  skip: namespaceProblem() ?? false,
}, () => {
  const args = [PROOF, "--scenarios", "names-hang@controller", "--clients", "kafkajs"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
  assert.match(stdout, /Network: namespaces.*\n1 passed, 0 failed$/ms);
});

test("the proof keeps a disk full although its broker frees space", async (context) => {
  const disk = await tinyDisk(1);
  if (disk === null) return context.skip("mounting a small file system needs root");
  context.after(disk.remove);
  const [journal, filler] = ["journal", "filler"].map((name) => join(disk.path, name));
  writeFileSync(journal, Buffer.alloc(100_000));
  assert.equal(hasStoppedOnFullDisk({ isUp: true }, filler), false);
  rmSync(journal);
  assert.equal(hasStoppedOnFullDisk({ isUp: true }, filler), false);
  assert.equal(statfsSync(disk.path).bavail, 0);
});
