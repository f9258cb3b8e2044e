import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { FrontBench } from "../front/front.test.support.ts";

test("a transaction marker is rejected if its coordinator epoch is higher than that of any coordinator", () => {
  const bench = new FrontBench();
  bench.startReplicas();
  for (const id of [1, 2]) bench.cluster.join(id);
  bench.cluster.createTopicWithReplicas("orders", [1]);
  bench.cluster.createTopicWithReplicas("__transaction_state", [1, 2], [2, 1]);
  bench.testPorts.settle();
  const client = bench.connect();
  const write = (coordinatorEpoch: number) => {
    const topics = [{ name: "orders", partitionIndexes: [0] }];
    const marker = { producerId: 7, producerEpoch: 0, transactionResult: false, coordinatorEpoch, topics };
    client.send(Apis.WriteTxnMarkers, 1, { markers: [marker] });
    bench.testPorts.settle();
    return client.receive(Apis.WriteTxnMarkers, 1).markers[0].topics[0].partitions[0].errorCode;
  };
  assert.equal(write(1), ErrorCode.REQUEST_TIMED_OUT);
  assert.equal(write(0), ErrorCode.NONE);
  // Broker 1 becomes the leader of the second partition, in the next epoch.
  bench.cluster.controller.fenceDead(2);
  bench.cluster.commit();
  bench.testPorts.settle();
  assert.equal(write(1), ErrorCode.NONE);
  assert.equal(write(2), ErrorCode.REQUEST_TIMED_OUT);
});
