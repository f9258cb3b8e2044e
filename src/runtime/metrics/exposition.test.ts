import assert from "node:assert/strict";
import { test } from "node:test";
import { Exposition } from "./exposition.ts";

test("families, samples and labels are written in the Prometheus text format", () => {
  const exposition = new Exposition();
  exposition.single("kafka_brokers", 1);
  exposition
    .customFamily("sent_total", "counter", "What was sent.")
    .sample(3)
    .sample(2.5, { topic: 'a"b\\c\nd', partition: 0 });
  assert.equal(
    exposition.take(),
    [
      "# HELP kafka_brokers Unfenced brokers.",
      "# TYPE kafka_brokers gauge",
      "kafka_brokers 1",
      "# HELP sent_total What was sent.",
      "# TYPE sent_total counter",
      "sent_total 3",
      'sent_total{topic="a\\"b\\\\c\\nd",partition="0"} 2.5',
      "",
    ].join("\n"),
  );
});
