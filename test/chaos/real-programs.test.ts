import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, type TestContext, test } from "node:test";
import type { ChaosOptions } from "../../src/chaos/options.ts";
import { reportText } from "../../src/cli/chaos/report-text.ts";
import { Holdfast } from "../../src/embedded/holdfast.ts";
import { JAVA, mavenClassPath, unlessJava } from "../support/java-programs.ts";
import { PREVIOUS_KAFKA_VERSION } from "../support/previous-kafka.ts";

// Runs unmodified programs of the Apache Kafka project. Both stay alive after their work has failed.
// They are those of the previous release, because we have no artifacts of 4.4.0's.

const skip = unlessJava || (process.platform === "win32" && "it needs a POSIX shell");
const ARTIFACTS = ["kafka-streams-examples", "connect-mirror", "connect-runtime", "kafka-streams"];

/** Runs a class with a properties file, in which the shell expands variables. Returns each scenario that did not pass. */
async function verdictsOf(
  context: TestContext,
  className: string,
  properties: readonly string[],
  options: Omit<ChaosOptions, "command">,
): Promise<{ verdicts: string[]; text: string }> {
  const cwd = await mkdtemp(join(tmpdir(), "holdfast-chaos-"));
  context.after(() => rm(cwd, { recursive: true, force: true }));
  const jars = await mavenClassPath(...ARTIFACTS.map((name) => `org.apache.kafka:${name}:${PREVIOUS_KAFKA_VERSION}`));
  const script = `echo "${properties.join("\n")}" > $$.properties; exec "$@" $$.properties`;
  const command = ["sh", "-c", script, "sh", ...JAVA, `-Djava.io.tmpdir=${cwd}`, "-cp", jars, className];
  const report = await Holdfast.chaos({ ...options, cwd, command });
  const text = reportText(report, (name) => name);
  context.diagnostic(text);
  const verdicts = report.scenarios
    .filter(({ status }) => status !== "passed")
    .map(({ name, status, findings }) => `${name} ${findings.map(({ kind }) => kind).join() || status}`);
  return { verdicts, text };
}

// Both runs spend most of their time waiting for a program that has stalled.
describe("programs of Apache Kafka", { concurrency: true }, () => {
  test("Kafka Streams' WordCountDemo is exactly-once, but stops at a failed send or a tombstone", {
    skip,
  }, async (context) => {
    const { verdicts, text } = await verdictsOf(
      context,
      "org.apache.kafka.streams.examples.wordcount.WordCountDemo",
      [
        "bootstrap.servers=$KAFKA_BROKERS",
        "state.dir=state-$HOLDFAST_INSTANCE",
        "processing.guarantee=exactly_once_v2",
      ],
      // Each id is a word of its own, and so the key of one output.
      {
        input: "streams-plaintext-input",
        output: "streams-wordcount-output",
        record: "{{id}}",
        transactionalInput: true,
      },
    );
    assert.deepEqual(verdicts, ["send-fails stalled", "poison stalled"], text);
    assert.match(text, /With Kafka Streams, .*setUncaughtExceptionHandler/);
  });

  test("MirrorMaker 2 loses nothing, but its task stops at a failed send", { skip }, async (context) => {
    const { verdicts, text } = await verdictsOf(
      context,
      "org.apache.kafka.connect.mirror.MirrorMaker",
      [
        ...["clusters=a,b", "a.bootstrap.servers=$KAFKA_BROKERS", "b.bootstrap.servers=$KAFKA_BROKERS"],
        ...["a->b.enabled=true", "topics=orders", "emit.heartbeats.enabled=false", "emit.checkpoints.enabled=false"],
      ],
      {
        input: "orders",
        output: "a.orders",
        only: ["first-batch-fails", "send-fails", "kill-before-commit", "leader-dies", "poison"],
        patienceMs: 45_000,
      },
    );
    assert.deepEqual(verdicts, ["send-fails stalled", "kill-before-commit not-triggered"], text);
    assert.match(text, /With Kafka Connect, .*FAILED/);
  });
});
