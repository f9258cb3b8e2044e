import assert from "node:assert/strict";
import { test } from "node:test";
import type { Connection, Network } from "../ports/index.ts";
import { registration, TestReplicas } from "./replica-manager.test.support.ts";

test("a silent follower is probed even if it has restarted at a different address", () => {
  const probedPorts: number[] = [];
  const network = {
    connect: (_host: string, port: number) => {
      probedPorts.push(port);
      return { send: () => {}, destroy: () => {}, end: () => {} } as unknown as Connection;
    },
  } as unknown as Network;
  const replicas = new TestReplicas({ network });
  replicas.create({ leader: 1, replicas: [1, 2] });
  replicas.ports.advance(1200);
  assert.deepEqual(probedPorts.splice(0), [9092]);
  replicas.apply([registration(2, { epoch: 202, port: 9192 })]);
  replicas.replicaFetch(2, 0, { brokerEpoch: 202 });
  replicas.ports.advance(1200);
  assert.deepEqual(probedPorts, [9192]);
});
