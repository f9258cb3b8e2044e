import { deepEqual } from "../base/deep-equal.ts";
import { MetadataDelta } from "./delta.ts";
import { METADATA_VERSION } from "./feature-levels.ts";
import { ConfigResource, configKey, type MetadataImage, parseConfigKey } from "./image.ts";
import { brokerRecord, controllerRecord, partitionRecord } from "./snapshot.ts";

/**
 * Returns the delta from the image `before` to a snapshot's image `loaded`. This is needed when a
 * node has fallen so far behind that the log no longer contains its offset. The delta contains only
 * the actual changes, including deletions.
 */
export function deltaToSnapshot(before: MetadataImage, loaded: MetadataImage): MetadataDelta {
  const delta = new MetadataDelta(before);
  diffFeatures(delta, before, loaded);
  diffCluster(delta, before, loaded);
  diffTopics(delta, before, loaded);
  diffConfigs(delta, before, loaded);
  delta.replaceWholeParts(loaded);
  return delta;
}

function diffFeatures(delta: MetadataDelta, before: MetadataImage, loaded: MetadataImage): void {
  const setLevel = (name: string, featureLevel: number) =>
    delta.replay({ kind: "FeatureLevelRecord", version: 0, value: { name, featureLevel } });
  if (loaded.features.metadataVersion !== before.features.metadataVersion) {
    setLevel(METADATA_VERSION, loaded.features.metadataVersion);
  }
  for (const name of before.features.finalized.keys()) if (!loaded.features.finalized.has(name)) setLevel(name, 0);
  for (const [name, featureLevel] of loaded.features.finalized) {
    if (before.features.finalized.get(name) !== featureLevel) setLevel(name, featureLevel);
  }
}

function diffCluster(delta: MetadataDelta, before: MetadataImage, loaded: MetadataImage): void {
  const { metadataVersion } = loaded.features;
  for (const broker of before.cluster.brokers.values()) {
    if (!loaded.cluster.brokers.has(broker.id)) delta.cluster.unregisterBroker(broker.id, broker.epoch);
  }
  for (const broker of loaded.cluster.brokers.values()) {
    if (!deepEqual(before.cluster.brokers.get(broker.id), broker)) delta.replay(brokerRecord(broker, metadataVersion));
  }
  for (const id of before.cluster.controllers.keys()) {
    if (!loaded.cluster.controllers.has(id)) delta.cluster.removeController(id);
  }
  for (const controller of loaded.cluster.controllers.values()) {
    if (!deepEqual(before.cluster.controllers.get(controller.id), controller)) {
      delta.replay(controllerRecord(controller));
    }
  }
}

function diffTopics(delta: MetadataDelta, before: MetadataImage, loaded: MetadataImage): void {
  const { metadataVersion } = loaded.features;
  for (const topicId of before.topics.byId.keys()) {
    if (!loaded.topics.byId.has(topicId)) {
      delta.replay({ kind: "RemoveTopicRecord", version: 0, value: { topicId } });
    }
  }
  for (const topic of loaded.topics.byId.values()) {
    const old = before.topics.byId.get(topic.id);
    if (old === undefined) {
      delta.replay({ kind: "TopicRecord", version: 0, value: { name: topic.name, topicId: topic.id } });
    }
    for (const partition of topic.partitions) {
      if (old !== undefined && deepEqual(old.partitions[partition.index], partition)) continue;
      delta.replay(partitionRecord(topic.id, partition, metadataVersion));
    }
  }
}

function diffConfigs(delta: MetadataDelta, before: MetadataImage, loaded: MetadataImage): void {
  const set = (key: string, name: string, value: string | null) => {
    const { type, name: resourceName } = parseConfigKey(key);
    delta.replay({ kind: "ConfigRecord", version: 0, value: { resourceType: type, resourceName, name, value } });
  };
  // Deleting a topic also deletes its configs, even if another topic now has the same name.
  const dropped = new Set<string>();
  for (const name of delta.topics.deleted.values()) dropped.add(configKey(ConfigResource.topic, name));
  for (const [key, values] of before.configs.byResource) {
    if (dropped.has(key)) continue;
    const now = loaded.configs.byResource.get(key);
    for (const name of values.keys()) if (now?.has(name) !== true) set(key, name, null);
  }
  for (const [key, values] of loaded.configs.byResource) {
    const old = dropped.has(key) ? undefined : before.configs.byResource.get(key);
    for (const [name, value] of values) if (old?.get(name) !== value) set(key, name, value);
  }
}
