import assert from "node:assert/strict";
import { test } from "node:test";
import { PersistentMap } from "../base/persistent-map.ts";
import { brokerConfigOf } from "../config/testing/broker-config.ts";
import { ConfigResource, ConfigsImage, configKey, emptyImage } from "./image.ts";
import { ImageConfigs } from "./image-configs.ts";

test("a coordinator's topic is compacted by default even if it was created as an ordinary topic", () => {
  const configs = new ImageConfigs(brokerConfigOf());
  const policyOf = (topic: string, overrides: Record<string, string>) => {
    const own = new Map(Object.entries(overrides));
    const byResource = PersistentMap.of([[configKey(ConfigResource.topic, topic), own]]);
    const { log } = configs.valuesOf(topic, { ...emptyImage(), configs: new ConfigsImage(byResource) });
    return [log.compact, log.delete];
  };
  assert.deepEqual(policyOf("__transaction_state", {}), [true, false]);
  assert.deepEqual(policyOf("__transaction_state", { "segment.bytes": "1048576" }), [true, false]);
  assert.deepEqual(policyOf("__transaction_state", { "cleanup.policy": "compact,delete" }), [true, true]);
  assert.deepEqual(policyOf("orders", {}), [false, true]);
});
