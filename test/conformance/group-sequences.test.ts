import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { repositoryRoot } from "../support/repository.ts";
import { SequencePlayer, type Step } from "./sequence-player.ts";

// Replays recorded sequences of requests for consumer, share and streams groups. The responses must match
// those that Apache Kafka returned: 4.4.0 for most streams groups, and otherwise 4.3.1.
// The sequences in generated-*.json are random and contain
// many invalid requests.

const FOLDER = join(repositoryRoot(), "test", "conformance", "group-sequences");

/** Configs of the broker whose responses were recorded. */
const PROPERTIES = {
  "offsets.topic.num.partitions": "1",
  "group.initial.rebalance.delay.ms": "0",
  "group.min.session.timeout.ms": "1000",
  "group.consumer.min.session.timeout.ms": "1000",
  "group.consumer.min.heartbeat.interval.ms": "500",
  "group.consumer.assignment.interval.ms": "0",
  "group.consumer.max.size": "3",
  "group.share.min.session.timeout.ms": "1000",
  "group.share.min.heartbeat.interval.ms": "500",
  "group.share.assignment.interval.ms": "0",
  "group.share.max.size": "3",
  "group.share.min.record.lock.duration.ms": "1000",
  "group.streams.min.session.timeout.ms": "1000",
  "group.streams.min.heartbeat.interval.ms": "500",
  "group.streams.assignment.interval.ms": "0",
  "group.streams.initial.rebalance.delay.ms": "500",
  "group.streams.max.size": "3",
  "share.coordinator.state.topic.num.partitions": "1",
  "share.coordinator.state.topic.replication.factor": "1",
  "share.coordinator.state.topic.min.isr": "1",
};

/** Additional configs, by file name prefix. */
const OTHER_PROPERTIES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  retention: { "offsets.retention.minutes": "1", "offsets.retention.check.interval.ms": "1000" },
  "policy-disabled": { "group.consumer.migration.policy": "disabled" },
  "protocols-without-streams": { "group.coordinator.rebalance.protocols": "classic,consumer" },
  "policy-upgrade": { "group.consumer.migration.policy": "upgrade" },
};

const DISABLE_GROUPS: Step = {
  client: "admin",
  request: {
    api: "UpdateFeatures",
    version: 1,
    body: {
      featureUpdates: ["group.version", "share.version", "streams.version"].map((feature) => ({
        feature,
        maxVersionLevel: 0,
        upgradeType: 2,
      })),
    },
  },
  response: { body: { errorCode: 0 } },
};

for (const file of readdirSync(FOLDER)) {
  test(`${file.replace(".json", "").replaceAll("-", " ")}: the responses match Apache Kafka's`, () => {
    const recorded = JSON.parse(readFileSync(join(FOLDER, file), "utf8")) as Step[];
    const steps = file.startsWith("feature-levels-0") ? [DISABLE_GROUPS, ...recorded] : recorded;
    const own = Object.keys(OTHER_PROPERTIES).find((beginning) => file.startsWith(beginning)) ?? "";
    const player = new SequencePlayer({ ...PROPERTIES, ...OTHER_PROPERTIES[own] });
    const [first] = player.play(steps);
    assert.deepEqual(first?.received, first?.expected, first && `step ${first.step}: ${JSON.stringify(first.request)}`);
  });
}
