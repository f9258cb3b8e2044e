import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { StoryCluster } from "./story/cluster.ts";

const BROKER = 4;
const FORMER = 9;

test("after an upgrade to 4.4-IV2, a controller can be unregistered, unless it is a voter", () => {
  const cluster = new StoryCluster({ nodes: 4, controllers: 3 }).boot();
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

  const former = { controllerId: FORMER, incarnationId: "Zm9ybWVyLWNvbnRyb2xsZQ" };
  const handler = { onResponse: () => {}, onNoResponse: assert.fail };
  cluster.runOn(BROKER, () =>
    cluster.node(BROKER).replicas?.options.controller.call(Apis.ControllerRegistration, former, handler),
  );
  cluster.until(() => registered().includes(FORMER), 5000, "a controller outside the quorum registers");
  cluster.shutdown(stopped);
  assert.deepEqual([stopped, active, running].map(unregister), Array(3).fill("INVALID_REQUEST"));
  assert.deepEqual([FORMER, FORMER].map(unregister), ["NONE", "CONTROLLER_ID_NOT_REGISTERED"]);
  assert.deepEqual(registered(), [1, 2, 3]);
});
