import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { StartupSnapshot, supportsSnapshots } from "../../src/cluster/engines/startup-snapshot.js";
import { DISTRIBUTION } from "../../src/runtime/distribution.js";

const skip = !supportsSnapshots() && "snapshots require Node 20 without NODE_OPTIONS";

test("a snapshot is used only while it is intact and current", { skip }, async (context) => {
  const root = mkdtempSync(join(tmpdir(), "holdfast-startup-"));
  // The builder does not keep its parent running.
  const keepAlive = setInterval(() => undefined, 2 ** 30);
  context.after(() => {
    clearInterval(keepAlive);
    rmSync(root, { recursive: true, maxRetries: 5 });
  });
  const folder = join(root, "dist", "program");
  mkdirSync(folder, { recursive: true });
  const programs = ["main.cjs", "serve-node.cjs", "snapshot.cjs"];
  for (const name of programs) copyFileSync(new URL(`program/${name}`, DISTRIBUTION), join(folder, name));
  const program = join(folder, "serve-node.cjs");
  const snapshot = new StartupSnapshot(folder);

  await snapshot.build(new AbortController().signal);
  assert.deepEqual(readdirSync(folder).sort(), programs, "nothing is built before a broker has saved its code");

  const module = JSON.stringify(new URL("src/runtime/process/bundled-program.js", DISTRIBUTION));
  const save = `import(${module}).then(({ runBundle }) => runBundle(process.argv[1], require).save())`;
  assert.equal(spawnSync(process.execPath, ["-e", save, program]).status, 0);
  const cancel = new AbortController();
  const cancelled = snapshot.build(cancel.signal);
  cancel.abort();
  await cancelled;
  assert.deepEqual(snapshot.nodeOptions(), []);

  await snapshot.build(new AbortController().signal);
  const options = snapshot.nodeOptions();
  const args = [...options, join(folder, "main.cjs"), "--set", "process.roles=broker"];
  const { stderr } = spawnSync(process.execPath, args, { encoding: "utf8", env: { KAFKA_NODE_ID: "later" } });
  assert.match(stderr, /node\.id.*later/, "the program reads the environment of its own process");
  assert.deepEqual(snapshot.nodeOptions({ NODE_OPTIONS: "--require ./tracer.js" }), []);

  const [, file] = options;
  const intact = readFileSync(file);
  const flipped = Buffer.from(intact);
  flipped[intact.length >> 1] ^= 1;
  for (const bytes of [flipped, intact.subarray(0, 1000), Buffer.alloc(0)]) {
    writeFileSync(file, bytes);
    assert.deepEqual(snapshot.nodeOptions(), []);
  }
  writeFileSync(file, intact);
  assert.deepEqual(snapshot.nodeOptions(), options);
  appendFileSync(program, "\n");
  assert.deepEqual(snapshot.nodeOptions(), []);
});
