import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { authorizerWith } from "../../security/authorizer.test.support.ts";
import { FrontBench } from "../front/front.test.support.ts";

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
