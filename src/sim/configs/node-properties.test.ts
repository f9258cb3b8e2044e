import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { scenarioFromSeed } from "../swarm.ts";
import { nodePropertiesOf } from "./node-properties.ts";
import { overridesOf } from "./overrides.ts";

const SCENARIOS = Array.from({ length: 500 }, (_, seed) => scenarioFromSeed(seed));
/** The simulator has its own ids, addresses, folders, users and certificates. */
const OF_THE_SITE =
  /listener|token|audit|^(node\.id|process\.roles|controller\.quorum\.voters|log\.dirs|super\.users|ssl\..*)$/;

const withoutSite = (entries: [string, string][]) =>
  Object.fromEntries(entries.filter(([name]) => !OF_THE_SITE.test(name)));

test("apart from the overrides, half of the seeds have exactly the configs of the guide for three machines", () => {
  const [, file] = /server\.properties' <<EOF\n(.*?)\nEOF/s.exec(readFileSync("docs/guide/three-machines.md", "utf8"))!;
  const guide = withoutSite([...file.matchAll(/^(.+?)=(.*)$/gm)].map(([, name, value]) => [name, value]));
  const usual = SCENARIOS.filter((each) => each.hasServeDefaults && !each.hasLogins && !each.replicationFactor);
  assert.ok(usual.length > 100);
  for (const scenario of usual) {
    const overrides = overridesOf(scenario);
    const rest = Object.entries(nodePropertiesOf(scenario)).filter(([name]) => !(name in overrides));
    assert.deepEqual(withoutSite(rest), guide);
  }
});

test("no seed sets a config that turns fsync on", () => {
  for (const scenario of SCENARIOS) {
    const properties = nodePropertiesOf(scenario);
    assert.notEqual(properties["holdfast.ack.after"], "fsync");
    assert.equal(properties["holdfast.sync"], undefined);
  }
});

test("some seeds with the guide's configs drop every convenience", () => {
  const conveniences = [
    "holdfast.journal.bytes",
    "replica.fetch.max.bytes",
    "metadata.log.max.record.bytes.between.snapshots",
    "group.initial.rebalance.delay.ms",
    "offsets.topic.num.partitions",
  ];
  const plain = SCENARIOS.filter((each) => conveniences.every((name) => !(name in nodePropertiesOf(each))));
  assert.ok(plain.filter(({ hasServeDefaults }) => hasServeDefaults).length >= 10);
});
