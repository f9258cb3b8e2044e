import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { test } from "node:test";
import { type EndEvidence, explainEnd } from "./broker-end.ts";
import { HoldfastEngine } from "./engines/holdfast.ts";
import { KafkaEngine } from "./engines/kafka.ts";

const evidence: EndEvidence = {
  plan: { dataDir: tmpdir() },
  exitStatus: "exit code 1",
  report: null,
  log: "",
  hadOomKill: false,
};
const nativeStack = Array.from({ length: 20 }, (_, index) => ` ${index}: 0xb78db3 node::OOMErrorHandler [node]`).join(
  "\n",
);

for (const [what, given, reason, isPermanent] of [
  [
    "is explained by the report of its process",
    { report: { reason: "The disk is full.", isPermanent: true } },
    /^The disk is full\.$/,
    true,
  ],
  [
    "is explained by a full heap",
    {
      exitStatus: "SIGABRT",
      log: `FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory\n${nativeStack}`,
    },
    /^The broker ran out of memory\. Give the machine or container more/,
    false,
  ],
  [
    "is explained by the system's out-of-memory killer",
    { exitStatus: "SIGKILL", hadOomKill: true },
    /^The system ran out of memory and killed the broker\. /,
    false,
  ],
  ["is unexplained after an external SIGKILL", { exitStatus: "SIGKILL", log: "No space left on device" }, /^$/, false],
  [
    "is explained by the removal of Node",
    { exitStatus: "exit code 127", log: "sh: 1: exec: /opt/node/bin/node: not found\n" },
    /could not be started \(.*node: not found\)\. Was it updated or removed\?/,
    true,
  ],
] as const) {
  test(`a broker's exit ${what}`, async () => {
    const end = await explainEnd(new HoldfastEngine(), { ...evidence, ...given });
    assert.match(end.reason, reason);
    assert.equal(end.isPermanent, isPermanent);
  });
}

for (const [words, reason] of [
  ["java.io.IOException: No space left on device", /^The disk that holds \S+ is full .*Free some space/],
  [
    "java.nio.file.FileSystemException: /data: Read-only file system",
    /^The disk that holds \S+ is read-only .*Mount it/,
  ],
  [
    "java.nio.file.AccessDeniedException: /data/meta.properties",
    /^This user does not have permission to access \S+ .*chown/,
  ],
  ["java.io.IOException: Too many open files", /too many open files .*ulimit -n/],
  ["java.lang.OutOfMemoryError: Java heap space", /^The broker ran out of memory\./],
] as const) {
  test(`Apache Kafka's error "${words}" is explained with a remedy`, async () => {
    const log = `2026-11-25 18:25:27,033 ERROR kafka.Kafka$ Exiting Kafka due to fatal exception\n${words}\n`;
    assert.match((await explainEnd(new KafkaEngine(), { ...evidence, log })).reason, reason);
  });
}
