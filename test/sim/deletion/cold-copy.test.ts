import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.js";
import { Apis } from "../../../src/core/protocol/apis.js";
import { DiskDamage } from "../../../src/sim/disk/damage.js";
import { IncidentCluster } from "./incident-cluster.js";

function newProducerId(cluster: IncidentCluster): number {
  const body = { transactionalId: null, transactionTimeoutMs: 0, producerId: -1, producerEpoch: -1 };
  const { errorCode, producerId } = cluster.request(1, Apis.InitProducerId, 4, body);
  assert.equal(errorCode, 0);
  return producerId;
}

for (const nodes of [1, 3])
  test(`${nodes} nodes that start from copies of their directories give no producer an id twice`, () => {
    const cluster = new IncidentCluster({ nodes });
    const stop = (): void => {
      for (const id of cluster.ids) cluster.kill(id);
    };
    const start = (): number => {
      cluster.startAll();
      cluster.untilReady(60_000);
      return newProducerId(cluster);
    };
    stop();
    const copies = cluster.ids.map((id) => cluster.disk(id).copyFiles());
    const ids = [start()];
    assert.ok(ids[0] < 1000, "an ordinary restart skips no ids");
    for (let restores = 0; restores < 2; restores++) {
      stop();
      for (const id of cluster.ids)
        new DiskDamage(cluster.disk(id), new SeededRandom(1)).restoreCopy("/data", copies[id - 1]);
      ids.push(start());
    }
    assert.equal(new Set(ids).size, 3, ids.join());
  });
