import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { registration, TestCluster } from "../controller.test.support.ts";
import {
  ELR_VERSION,
  GROUP_VERSION,
  KRAFT_VERSION,
  METADATA_VERSION,
  SHARE_VERSION,
  STREAMS_VERSION,
  TRANSACTION_VERSION,
} from "../feature-levels.ts";
import { ConfigResource } from "../image.ts";

const UPGRADE = 1;
const SAFE_DOWNGRADE = 2;

function update(c: TestCluster, feature: string, level: number, upgradeType = UPGRADE, validateOnly = false): number {
  const featureUpdates = [{ feature, maxVersionLevel: level, allowDowngrade: false, upgradeType }];
  return (c.send(57, 2, { timeoutMs: 1, featureUpdates, validateOnly }) as { errorCode: number }).errorCode;
}

test("a new cluster writes its bootstrap feature levels in one metadata transaction", () => {
  const c = new TestCluster();
  assert.equal(c.image.features.metadataVersion, 30);
  assert.deepEqual(
    [...c.image.features.finalized],
    [
      [ELR_VERSION, 1],
      [GROUP_VERSION, 1],
      [SHARE_VERSION, 1],
      [STREAMS_VERSION, 1],
      [TRANSACTION_VERSION, 2],
    ],
  );
  assert.equal(c.image.configs.of(ConfigResource.broker, "").get("min.insync.replicas"), "2");
  assert.deepEqual(
    c.log.records.map((record) => record.kind),
    [
      "BeginTransactionRecord",
      "FeatureLevelRecord",
      "FeatureLevelRecord",
      "FeatureLevelRecord",
      "FeatureLevelRecord",
      "FeatureLevelRecord",
      "FeatureLevelRecord",
      "ConfigRecord",
      "EndTransactionRecord",
    ],
  );
});

test("a feature level that a broker does not support is rejected", () => {
  const c = new TestCluster({ metadataVersion: 25 });
  const features = registration(1).features.map((feature) =>
    feature.name === METADATA_VERSION ? { ...feature, maxSupportedVersion: 27 } : feature,
  );
  c.join(1, { features });
  c.join(2);
  assert.equal(update(c, METADATA_VERSION, 28), ErrorCode.INVALID_UPDATE_VERSION);
  assert.equal(update(c, METADATA_VERSION, 27), ErrorCode.NONE);
  assert.equal(c.image.features.metadataVersion, 27);
});

test("a downgrade must be explicit and must not lose metadata", () => {
  const c = new TestCluster({ metadataVersion: 29 });
  assert.equal(update(c, METADATA_VERSION, 27), ErrorCode.INVALID_UPDATE_VERSION);
  assert.equal(update(c, METADATA_VERSION, 30, SAFE_DOWNGRADE), ErrorCode.INVALID_UPDATE_VERSION);
  assert.equal(update(c, METADATA_VERSION, 27, SAFE_DOWNGRADE), ErrorCode.NONE);
  assert.equal(c.image.features.metadataVersion, 27);
  assert.equal(update(c, METADATA_VERSION, 21, SAFE_DOWNGRADE), ErrorCode.INVALID_UPDATE_VERSION);
});

test("UpdateFeatures changes nothing for validateOnly, an unknown feature or a negative level", () => {
  const c = new TestCluster({ metadataVersion: 29 });
  assert.equal(update(c, METADATA_VERSION, 30, UPGRADE, true), ErrorCode.NONE);
  assert.equal(c.image.features.metadataVersion, 29);
  assert.equal(update(c, "no.such.feature", 1), ErrorCode.INVALID_UPDATE_VERSION);
  assert.equal(update(c, ELR_VERSION, -1), ErrorCode.INVALID_UPDATE_VERSION);
  assert.equal(update(c, ELR_VERSION, 0, 7), ErrorCode.INVALID_UPDATE_VERSION);
});

test("enabling ELR makes min.insync.replicas a cluster-wide config", () => {
  const c = new TestCluster({ metadataVersion: 25 });
  c.join(1);
  assert.equal(c.setConfig(ConfigResource.broker, "1", "min.insync.replicas", "1").errorCode, 0);
  assert.equal(update(c, ELR_VERSION, 1), ErrorCode.NONE);
  assert.equal(c.image.configs.of(ConfigResource.broker, "").get("min.insync.replicas"), "2");
  assert.equal(c.image.configs.of(ConfigResource.broker, "1").size, 0);
});

test("kraft.version is upgraded only after all other updates pass validation", () => {
  const upgrades: string[] = [];
  let level = 0;
  const options = {
    kraftVersion: () => level,
    upgradeKraftVersion: (wanted: number, validateOnly: boolean) => {
      upgrades.push(`${wanted}${validateOnly ? " validate" : ""}`);
      if (!validateOnly) level = wanted;
      return null;
    },
  };
  const c = new TestCluster({ metadataVersion: 29, options });
  const before = c.log.records.length;
  assert.equal(update(c, KRAFT_VERSION, 1, UPGRADE, true), ErrorCode.NONE);
  assert.equal(update(c, KRAFT_VERSION, 1, SAFE_DOWNGRADE), ErrorCode.INVALID_UPDATE_VERSION);
  const both = [
    { feature: KRAFT_VERSION, maxVersionLevel: 1, allowDowngrade: false, upgradeType: UPGRADE },
    { feature: "no.such.feature", maxVersionLevel: 1, allowDowngrade: false, upgradeType: UPGRADE },
  ];
  const rejected = c.send(57, 2, { timeoutMs: 1, featureUpdates: both, validateOnly: false }) as { errorCode: number };
  assert.equal(rejected.errorCode, ErrorCode.INVALID_UPDATE_VERSION);
  assert.ok(!upgrades.includes("1"), "nothing was raised");
  assert.equal(c.log.records.length, before);
  assert.equal(update(c, KRAFT_VERSION, 1), ErrorCode.NONE);
  assert.equal(upgrades.at(-1), "1");
  assert.deepEqual(
    c.log.records.slice(before).map(({ kind }) => kind),
    ["NoOpRecord"],
  );
  assert.equal(update(c, KRAFT_VERSION, 2), ErrorCode.INVALID_UPDATE_VERSION);
});

test("a voter that has not registered prevents an upgrade", () => {
  const c = new TestCluster({ metadataVersion: 29, options: { voterIds: () => [3000, 3001] } });
  assert.equal(update(c, METADATA_VERSION, 30), ErrorCode.INVALID_UPDATE_VERSION);
  const { features, listeners, incarnationId } = registration(3001);
  c.send(70, 0, { controllerId: 3001, incarnationId, zkMigrationReady: false, listeners, features });
  assert.equal(c.image.cluster.controllers.get(3001)?.features.get(METADATA_VERSION)?.max, 33);
  assert.equal(update(c, METADATA_VERSION, 30), ErrorCode.NONE);
});
