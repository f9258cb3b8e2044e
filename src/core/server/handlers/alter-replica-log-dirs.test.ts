import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { authorizerWith } from "../../security/authorizer.test.support.js";
import { FrontBench } from "../front/front.test.support.js";

test("a replica can be assigned only to its current directory", () => {
  const bench = new FrontBench({ "log.dirs": "/one,/two" });
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1], [1], [1]);
  const logs = new Map([
    [0, { parentDirectory: "/one" }],
    [1, null],
  ]);
  bench.replicas = {
    partition: (_topic: string, index: number) => (logs.has(index) ? { log: logs.get(index) } : null),
  } as never;
  const topics = (partitions: number[]) => [{ name: "a", partitions }];
  const { results } = bench.connect().call(Apis.AlterReplicaLogDirs, 2, {
    dirs: [
      { path: "/one", topics: topics([0, 1, 2, 9]) },
      { path: "/two", topics: topics([0]) },
      { path: "/three", topics: topics([0]) },
    ],
  });
  assert.deepEqual(
    results[0].partitions.map(({ partitionIndex, errorCode }) => [partitionIndex, errorCode]),
    [
      [0, 0],
      [1, 56],
      [2, 9],
      [9, 3],
      [0, 35],
      [0, 57],
    ],
  );
});

test("only a client that may alter the cluster can make a replica give up records", () => {
  const bench = new FrontBench();
  let accepted = 0;
  bench.replicas = {
    partition: (topic: string) => (topic === "a" ? { log: {} } : null),
    repairs: {
      acceptLoss: (_partition: object, done: (errorCode: number) => void) => {
        accepted++;
        done(ErrorCode.NONE);
      },
    },
  } as never;
  const errorsOfRequest = (): number[] => {
    const acceptLoss = ["a", "b"].map((name) => ({ name, partitions: [0] }));
    const { results } = bench.connect().call(Apis.AlterReplicaLogDirs, 2, { acceptLoss });
    return results.map(({ partitions }) => partitions[0].errorCode);
  };
  assert.deepEqual([errorsOfRequest(), accepted], [[ErrorCode.NONE, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION], 1]);
  bench.authorizer = authorizerWith([]);
  const denied = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  assert.deepEqual([errorsOfRequest(), accepted], [[denied, denied], 1]);
});
