import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { FrontBench } from "../front/front.test.support.ts";

const IDS = ["app-1", "app-2", "app-x", "billing", "payments"];

function brokerWithTransactions(): FrontBench {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.createTopicWithReplicas("__transaction_state", [1]);
  bench.testPorts.settle();
  // The first request makes the broker allocate producer ids.
  for (const transactionalId of [null, ...IDS]) {
    bench.connect().send(Apis.InitProducerId, 4, { transactionalId, transactionTimeoutMs: 60_000 });
    for (const call of bench.calls.splice(0).filter(({ api }) => api === Apis.AllocateProducerIds)) {
      call.respond(Apis.AllocateProducerIds, { errorCode: 0, producerIdStart: 5000, producerIdLen: 1000 });
    }
    bench.testPorts.advance(10);
  }
  return bench;
}

test("ListTransactions matches whole ids, and rejects invalid and oversized patterns", () => {
  const client = brokerWithTransactions().connect();
  const list = (transactionalIdPattern: string | null) => {
    const { errorCode, transactionStates } = client.call(Apis.ListTransactions, 2, { transactionalIdPattern });
    return errorCode || transactionStates.map(({ transactionalId }) => transactionalId);
  };
  assert.deepEqual([null, "", "app-[0-9]", "app"].map(list), [IDS, IDS, ["app-1", "app-2"], []]);
  for (const bad of ["[", "((((a{99}){99}){99}){99})"]) assert.equal(list(bad), ErrorCode.INVALID_REGULAR_EXPRESSION);
});

test("other clients are served while a costly pattern is matched", () => {
  const bench = brokerWithTransactions();
  const client = bench.connect();
  client.send(Apis.ListTransactions, 2, { transactionalIdPattern: ".{0,1000}".repeat(9) });
  assert.equal(bench.connect().call(Apis.ApiVersions, 0, {}).errorCode, 0);
  assert.equal(client.nextFrame(), null);
  bench.testPorts.advance(10);
  assert.equal(client.receive(Apis.ListTransactions, 2).transactionStates.length, IDS.length);
});
