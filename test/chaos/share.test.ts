import { join } from "node:path";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { javaCommand, mavenClassPath, unlessJava } from "../support/java-programs.ts";
import { pythonClients, pythonPath, pythonSkipReason } from "../support/tools.ts";
import { PROGRAMS, testSamples } from "./samples.ts";

const READ_COMMITTED = { transactionalInput: true, seedFile: join(PROGRAMS, "read-committed.json") };

testSamples(
  "Python share consumer",
  pythonSkipReason(),
  async (variant) => ({
    command: ["python3", join(PROGRAMS, "worker.py"), variant],
    env: pythonPath(await pythonClients()),
  }),
  [
    { variant: "explicit", options: READ_COMMITTED, isInGate: true },
    { variant: "accepts-first", bug: ["kill-after-commit", "lost", /accepted offsets? .* flush\(\)/], isInGate: true },
    { variant: "rejects-failed", bug: ["send-fails", "lost", /release the record/] },
    { variant: "crashes", bug: ["poison", "stalled", /Reject records/] },
    {
      variant: "read-uncommitted",
      options: { transactionalInput: true },
      bug: ["aborted-input", "aborted-read", /share\.isolation\.level=read_committed/],
    },
  ],
);

testSamples(
  "Java share consumer",
  unlessJava,
  async (variant) => {
    const jars = await mavenClassPath(`org.apache.kafka:kafka-clients:${KAFKA_VERSION}`);
    return { command: [...(await javaCommand(join(PROGRAMS, "Worker.java"), "Worker", jars)), variant] };
  },
  [{ variant: "implicit" }, { variant: "does-not-wait", bug: ["kill-after-commit", "lost", /before the next poll/] }],
);
