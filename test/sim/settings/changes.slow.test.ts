// Changes each setting at each moment at which a copy of it could miss the change, and observes its effect.
import assert from "node:assert/strict";
import { test } from "node:test";
import { brokerDefinitions, configSections, topicDefinitions } from "../../../src/core/config/catalogue.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { StoryCluster } from "../story/cluster.ts";
import { ALL_BROKERS, topicCreation } from "../story/topics.ts";
import { DIRECTORIES, elect, MOMENTS } from "./moments.ts";
import { REASONS } from "./reasons.ts";
import { ROWS } from "./rows.ts";
import { type Row, Scene } from "./scene.ts";

const OFFSETS = "__consumer_offsets";
const CLIENT_METRICS = 16;
const PROPERTIES = {
  "log.dirs": DIRECTORIES.join(),
  "min.insync.replicas": "1",
  "offsets.topic.num.partitions": "1",
  "log.retention.check.interval.ms": "500",
  "log.cleaner.backoff.ms": "500",
};

/** Returns the broker config from which topics inherit a config, if it can change. */
function defaultOf(name: string): string | undefined {
  return topicDefinitions.get(name)?.synonyms.find((each) => brokerDefinitions.get(each)?.updateMode !== "read-only");
}

/** The rows of the table, and for each topic config another that changes its default. */
const ALL_ROWS: readonly Row[] = ROWS.flatMap((row) => {
  const name = row.scope === "topic" ? defaultOf(row.name) : undefined;
  return name === undefined ? [row] : [row, { ...row, name, scope: "broker" }];
});

function alter(scene: Scene, { name, scope }: Row, value: string | number | null): void {
  const { cluster, topic } = scene;
  if (scope === "quota") {
    const ops = [{ key: name, value: Number(value), remove: value === null }];
    const entries = [{ entity: [{ entityType: "client-id", entityName: null }], ops }];
    assert.equal(cluster.request(2, Apis.AlterClientQuotas, 1, { entries }).entries[0].errorCode, 0);
  } else if (scope === "client-metrics") scene.alter(name, value, "subscription", CLIENT_METRICS);
  else scene.alter(name, value, { topic, broker: ALL_BROKERS, group: { groupId: topic } }[scope]);
}

/** Sets or unsets the row's value at a moment, and returns whether it is then in effect. */
function play(scene: Scene, row: Row, moment: string, isSet: boolean): boolean {
  const { cluster, topic } = scene;
  const subject = row.scope === "group" ? OFFSETS : topic;
  const otherValue = row.otherValue ?? null;
  const [before, after] = isSet ? [otherValue, row.value] : [row.value, otherValue];
  // Each scene has a new topic and group. All other settings are as the previous scene has left them.
  if (row.scope === "group" && before !== null) alter(scene, row, before);
  const own = row.scope === "topic" && before !== null ? { [row.name]: String(before) } : {};
  MOMENTS[moment]({
    cluster,
    topic,
    subject,
    create: (replicas) => {
      const body = topicCreation(topic, replicas, { ...row.configs, ...own });
      assert.equal(cluster.request(2, Apis.CreateTopics, 7, body).topics[0].errorCode, 0);
    },
    prepare: () => (row.prepare === undefined ? scene.fill(1) : row.prepare(scene)),
    change: () => alter(scene, row, after),
  });
  cluster.untilReady(20_000);
  for (const name of new Set([topic, subject])) elect(cluster, name, 1);
  const { metadataOffset } = cluster.node(2).status;
  cluster.until(() => cluster.node(1).status.metadataOffset >= metadataOffset, 5000, "broker 1 has the change");
  const isInEffect = row.isInEffect(scene);
  // A protected topic cannot be deleted.
  if (row.scope === "topic") alter(scene, row, otherValue);
  cluster.deleteTopic(topic);
  return isInEffect;
}

for (const row of ALL_ROWS) {
  test(`a change of the ${row.scope} setting ${row.name} takes effect at every moment`, () => {
    const properties = { ...PROPERTIES, ...row.cluster?.properties };
    const cluster = new StoryCluster({ nodes: 2, voters: [2], ...row.cluster, properties }).boot();
    if (row.clusterConfigs !== undefined) cluster.setConfigs(row.clusterConfigs, ALL_BROKERS);
    if (row.scope === "group") cluster.createTopic(OFFSETS, [1, 2]);
    if (row.scope === "broker" && row.otherValue !== undefined) alter(new Scene(cluster, ""), row, row.otherValue);
    const missed = Object.keys(MOMENTS).flatMap((moment, index) =>
      [true, false].flatMap((isSet) => {
        const isInEffect = play(new Scene(cluster, `t${index}-${isSet}`), row, moment, isSet);
        return isInEffect === isSet ? [] : `${isSet ? "set" : "unset"} during ${moment}`;
      }),
    );
    assert.deepEqual(missed, []);
  });
}

test("each setting that can change has a row, or a reason to have none", () => {
  const dynamic = configSections.flatMap(({ scope, definitions }) =>
    definitions
      .filter(({ isIgnored, updateMode }) => !isIgnored && (scope !== "broker" || updateMode !== "read-only"))
      .map(({ name }) => ({ scope, name })),
  );
  const withoutRow = dynamic.filter(
    ({ scope, name }) => !ALL_ROWS.some((row) => row.scope === scope && row.name === name),
  );
  const explained = REASONS.flatMap(({ names }) => names).flatMap((name) => [name, defaultOf(name) ?? name]);
  assert.deepEqual(new Set(withoutRow.map(({ name }) => name)), new Set(explained));
});
