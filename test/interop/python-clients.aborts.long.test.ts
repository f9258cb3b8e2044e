import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { makeTopic, startCluster } from "../support/cluster.ts";
import { repositoryRoot } from "../support/repository.ts";
import { pythonClients, pythonPath, pythonSkipReason } from "../support/tools.ts";

// librdkafka keeps its epoch after it aborts because of a rejected batch, so its next batch skips sequence numbers.
test("librdkafka: a rejected batch also fails the next transaction", {
  skip: pythonSkipReason(),
}, async (context) => {
  const cluster = await startCluster({ brokers: 1 });
  context.after(() => cluster.stop());
  const topic = await makeTopic(cluster, "compacted:1:1", { "cleanup.policy": "compact" });
  const program = join(repositoryRoot(), "test", "interop", "python", "rejected_librdkafka.py");
  const env = { ...process.env, ...pythonPath(await pythonClients()) };
  const { stdout } = await promisify(execFile)("python3", [program, cluster.bootstrapServers, topic], { env });
  const outcomes = ["committed", "INVALID_RECORD", "OUT_OF_ORDER_SEQUENCE_NUMBER", "committed"];
  assert.deepEqual(stdout.trim().split(/\r?\n/), outcomes);
});
