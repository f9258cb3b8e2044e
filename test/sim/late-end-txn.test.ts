import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import type { Input } from "../../src/core/protocol/schema.ts";
import { StoryCluster } from "./story/cluster.ts";
import { partitionAddition } from "./story/transactions.ts";

// A producer that keeps its epoch gives up on an EndTxn request, repeats it on a new connection, and begins its next
// transaction. Then the first request arrives (KAFKA-17754).

const transactionalId = "billing";

function secondTransaction() {
  const cluster = new StoryCluster({
    nodes: 1,
    properties: { "transaction.state.log.replication.factor": "1", "transaction.state.log.min.isr": "1" },
  }).boot();
  const on = <A extends Api>(connection: string, api: A, body: Input<A["request"]>): ResponseOf<A> => {
    const responses: ResponseOf<A>[] = [];
    cluster.call(1, api, 3, body, (response) => responses.push(response), connection);
    cluster.until(() => responses.length > 0, 5000, `${api.name} has a response`);
    return responses[0];
  };
  cluster.createTopic("t", [1]);
  on("old", Apis.FindCoordinator, { key: transactionalId, keyType: 1 });
  const { producerId, producerEpoch } = on("old", Apis.InitProducerId, {
    transactionalId,
    transactionTimeoutMs: 60_000,
  });
  const begin = (connection: string) =>
    on(connection, Apis.AddPartitionsToTxn, partitionAddition({ transactionalId, producerId, producerEpoch }, "t"));
  const end = (connection: string, committed: boolean): string =>
    errorName(on(connection, Apis.EndTxn, { transactionalId, producerId, producerEpoch, committed }).errorCode);
  const state = (): string =>
    cluster.request(1, Apis.DescribeTransactions, 0, { transactionalIds: [transactionalId] }).transactionStates[0]
      .transactionState;
  begin("old");
  assert.equal(end("new", false), "NONE");
  begin("new");
  return { end, state };
}

for (const isCommit of [false, true]) {
  test(`a late ${isCommit ? "commit" : "abort"} does not end the producer's next transaction`, () => {
    const { end, state } = secondTransaction();
    end("old", isCommit);
    assert.equal(state(), "Ongoing");
    assert.equal(end("new", !isCommit), "NONE");
  });
}

test("a producer that still uses its older connection succeeds with one retry", () => {
  const { end } = secondTransaction();
  assert.deepEqual([end("old", true), end("old", true)], ["CONCURRENT_TRANSACTIONS", "NONE"]);
});
