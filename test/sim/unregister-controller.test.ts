import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { errorName } from "../../src/core/protocol/errors.js";
import { SimulatedCluster } from "./simulated-cluster.js";

const BROKER = 4;

test("after an upgrade to 4.4-IV2, a stopped controller can be unregistered, and a running one returns", () => {
  const cluster = new SimulatedCluster({ nodes: 4, controllers: 3 });
  cluster.startAll();
  cluster.untilReady();
  cluster.run(500);
  const active = cluster.node(BROKER).raft?.leaderId as number;
  const [stopped, running] = [1, 2, 3].filter((id) => id !== active);
  const registered = () => [...(cluster.node(BROKER).image?.cluster.controllers.keys() ?? [])].sort();
  const unregister = (controllerId: number) => {
    const { errorCode } = cluster.request(BROKER, Apis.UnregisterController, 0, { controllerId });
    cluster.run(500);
    return errorName(errorCode);
  };
  const setLevel = (maxVersionLevel: number, upgradeType: number) => {
    const featureUpdates = [{ feature: "metadata.version", maxVersionLevel, upgradeType }];
    return errorName(cluster.request(BROKER, Apis.UpdateFeatures, 2, { featureUpdates }).errorCode);
  };
  assert.equal(cluster.node(BROKER).image?.features.metadataVersion, 30);
  assert.equal(unregister(stopped), "UNSUPPORTED_VERSION");
  assert.deepEqual([setLevel(33, 1), setLevel(32, 2)], ["NONE", "INVALID_UPDATE_VERSION"]);

  cluster.shutdown(stopped);
  assert.deepEqual([stopped, stopped, active, running].map(unregister), [
    "NONE",
    "CONTROLLER_ID_NOT_REGISTERED",
    "INVALID_REQUEST",
    "NONE",
  ]);
  assert.deepEqual(registered(), [active, running].sort());

  cluster.start(stopped);
  cluster.until(() => registered().length === 3, 5000, "the controller registers again");
});
