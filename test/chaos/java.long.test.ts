import { join } from "node:path";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { javaCommand, mavenClassPath, unlessJava } from "../support/java-programs.ts";
import { PROGRAMS, testSamples } from "./samples.ts";

testSamples(
  "Java",
  unlessJava,
  async (variant) => {
    const jars = await mavenClassPath(`org.apache.kafka:kafka-clients:${KAFKA_VERSION}`);
    return { command: [...(await javaCommand(join(PROGRAMS, "Billing.java"), "Billing", jars)), variant] };
  },
  [
    { variant: "plain" },
    { variant: "transactions", options: { transactionalInput: true } },
    { variant: "ignores-sends", bug: ["send-fails", "lost", /call get\(\) on the Future/] },
    { variant: "acks-1", bug: ["leader-dies", "lost", /acks=1/], isInGate: true },
    { variant: "no-idempotence", bug: ["first-batch-fails", "reordered", /enable\.idempotence=true/] },
    {
      variant: "read-uncommitted",
      options: { transactionalInput: true },
      bug: ["aborted-input", "aborted-read", /isolation\.level=read_committed/],
    },
  ],
);
