import assert from "node:assert/strict";
import { test } from "node:test";
import {
  brokerDefinitions,
  configSections,
  groupDefinitions,
  topicDefinitions,
} from "../../src/core/config/catalogue.ts";
import { findIgnoredReason } from "../../src/core/config/ignored-reasons.ts";
import { brokerSynonyms } from "../../src/core/config/synonyms.ts";
import { filesBelow, read } from "./source.ts";

/** Folders whose code runs in a broker's process. */
const BROKER_FOLDERS =
  /^src\/(core\/(config|storage|raft|metadata|replication|coordinator|groups|transactions|shares|tiers|security|server)|runtime)\//;
/**
 * Files that validate, describe or group configs. A config that is mentioned in these files is not
 * necessarily implemented.
 */
const DESCRIBING_FILES =
  /^src\/core\/config\/(definitions\/.*|config-rules|describe|documentation|group-ranges|node-checks|synonyms|environment|thread-counts)\.ts$/;

/** Returns the names of all configs that appear in the brokers' code, ignoring comments. */
function namesInCode(): Set<string> {
  const names = new Set<string>();
  for (const path of filesBelow("src", /\.ts$/)) {
    if (!BROKER_FOLDERS.test(path) || DESCRIBING_FILES.test(path) || /\.test\.|\/testing\//.test(path)) continue;
    const code = read(path).replace(/^\s*(\/\/|\/?\*).*$/gm, "");
    for (const [, name] of code.matchAll(/"([a-z][a-z0-9.-]*)"/g)) names.add(name);
  }
  return names;
}

test("every config either has an effect or is marked as accepted only for compatibility", () => {
  const read = namesInCode();
  // Some broker configs are used only as the default of a topic or group config.
  for (const definition of [...topicDefinitions.values(), ...groupDefinitions.values()]) {
    if (definition.isIgnored || !read.has(definition.name)) continue;
    for (const synonym of definition.synonyms) for (const name of brokerSynonyms(synonym)) read.add(name);
  }
  const definitions = configSections.flatMap((section) => section.definitions);
  const unused = definitions.filter((definition) => !definition.isIgnored && !read.has(definition.name));
  assert.deepEqual(
    unused.map(({ name }) => name),
    [],
    "no code reads these configs: implement them, or mark them with `ignored`",
  );
  const wronglyIgnored = definitions.filter((definition) => definition.isIgnored && read.has(definition.name));
  assert.deepEqual(
    wronglyIgnored.map(({ name }) => name),
    [],
    "these configs are marked as ignored, but the broker reads them",
  );
});

test("every config without effect has a reason in ignored-reasons.ts", () => {
  const ignored = configSections.flatMap(({ definitions }) => definitions).filter((each) => each.isIgnored);
  assert.deepEqual(
    ignored.map(({ name }) => name).filter((name) => findIgnoredReason(name) === null),
    [],
  );
});

test("more than 300 broker configs are defined", () => {
  assert.ok(brokerDefinitions.size > 300);
});
