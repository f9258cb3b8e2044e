import assert from "node:assert/strict";
import { test } from "node:test";
import { filled, leadWithNode3, RECORDS, retentionCluster } from "./aged-topic.ts";
import { COMPACTED, churn, send, storedValues } from "./compacted-topic.ts";

test("a leader that has copied a compacted log recognizes the retries of all five batches in flight", () => {
  const cluster = filled(retentionCluster(), COMPACTED, 0);
  const sequences = [0, 1, 2, 3, 4];
  const produce = (baseSequence: number): [number, number] => {
    const result = cluster.tryWrite("draft", { key: "k", producerId: 7, producerEpoch: 0, baseSequence });
    return [result.errorCode, result.baseOffset];
  };
  const acknowledged = sequences.map((sequence) => [0, RECORDS + sequence]);
  cluster.shutdown(3);
  assert.deepEqual(sequences.map(produce), acknowledged);
  send(cluster, "k", "final");
  churn(cluster);
  cluster.start(3);
  leadWithNode3(cluster);
  assert.deepEqual(sequences.map(produce), acknowledged);
  assert.deepEqual(storedValues(cluster, 3, ["draft", "final"]), ["final"]);
});
