import assert from "node:assert/strict";
import { test } from "node:test";
import { ExitCode } from "../../runtime/failure.ts";
import { KafkaEngine } from "./kafka.ts";

const { lastLogLines } = KafkaEngine.prototype;

test("an exited broker's last error is reported without its stack trace", () => {
  const log = `2026-11-25 18:25:26,409 ERROR kafka.network.DataPlaneAcceptor Unable to start acceptor for PLAINTEXT
org.apache.kafka.common.KafkaException: Socket server failed to bind to 127.0.0.1:26100: Address already in use.
\tat kafka.network.Acceptor.openServerSocket(SocketServer.scala:623)
2026-11-25 18:25:27,033 ERROR kafka.Kafka$ Exiting Kafka due to fatal exception during startup.
java.lang.RuntimeException: Received a fatal error while waiting for all of the SocketServer Acceptors to be started
\tat org.apache.kafka.server.util.FutureUtils.waitWithLogging(FutureUtils.java:73)
Caused by: java.net.BindException: Address already in use
\t... 18 more
2026-11-25 18:25:27,336 WARN org.apache.kafka.clients.NetworkClient Attempting to close NetworkClient that has already been closed.
`;
  assert.deepEqual(lastLogLines(log), {
    text: `2026-11-25 18:25:27,033 ERROR kafka.Kafka$ Exiting Kafka due to fatal exception during startup.
java.lang.RuntimeException: Received a fatal error while waiting for all of the SocketServer Acceptors to be started
Caused by: java.net.BindException: Address already in use`,
    exitCode: ExitCode.failure,
  });
});

test("a fatal error is reported although another thread has logged an error after it", () => {
  const log = `2027-01-01 09:09:18,201 ERROR org.apache.kafka.server.fault.ProcessTerminatingFaultHandler Encountered fatal fault: Error starting LogManager
org.apache.kafka.common.KafkaException: Found directory /data/holdfast.journal, 'holdfast.journal' is not in the form of topic-partition
2027-01-01 09:09:18,211 ERROR kafka.server.ControllerApis [ControllerApis nodeId=1] Unexpected error handling request
java.util.concurrent.CompletionException: org.apache.kafka.common.errors.NotControllerException: The active controller appears to be node 1.
`;
  assert.match(lastLogLines(log).text, /^.*Error starting LogManager\n[\s\S]*Start and stop the cluster with Holdfast/);
  assert.match(lastLogLines(log.replace("fatal fault", "a fault")).text, /^.* Unexpected error handling request\n/);
});

test("a port that is already in use results in a dedicated exit code", () => {
  const log = `2026-11-25 18:25:27,033 ERROR kafka.Kafka$ Exiting Kafka due to fatal exception during startup.
Caused by: org.apache.kafka.common.KafkaException: Socket server failed to bind to 127.0.0.1:26100: Address already in use.
`;
  assert.equal(lastLogLines(log).exitCode, ExitCode.portTaken);
});

test("the last lines of output are reported if there is no Kafka log, as when the JVM fails to start", () => {
  const lines = Array.from({ length: 20 }, (_, index) => `line ${index}`);
  assert.deepEqual(lastLogLines(lines.join("\n")).text.split("\n"), lines.slice(-12));
  assert.equal(lastLogLines("").text, "");
});
