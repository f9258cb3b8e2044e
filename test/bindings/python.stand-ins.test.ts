import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { root } from "../house/source.ts";
import { pythonPackages, pythonPath } from "../support/tools.ts";

/** Runs Python with Testcontainers and the binding's sources, and returns its output. */
async function python(...args: string[]): Promise<string> {
  const packages = await pythonPackages(join(root, "test/image/testcontainers/requirements.txt"));
  const env = { ...process.env, ...pythonPath([packages, join(root, "bindings/python/src")].join(delimiter)) };
  return (await promisify(execFile)("python3", args, { env })).stdout;
}

test("the stand-ins have every public member of Testcontainers for Python", async () => {
  assert.equal(await python(join(root, "test/bindings/switching/compare_methods.py")), "");
});

test("`with_env_file` reads variables as Testcontainers does", async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "holdfast-env-"));
  writeFileSync(join(folder.path, "kafka.env"), '# A comment\nexport KAFKA_NUM_PARTITIONS="4"\n');
  const program = `import sys, holdfast.testcontainers as t
print(t.KafkaContainer().with_env_file(sys.argv[1]).env["KAFKA_NUM_PARTITIONS"])`;
  assert.equal(await python("-c", program, join(folder.path, "kafka.env")), "4\n");
});
