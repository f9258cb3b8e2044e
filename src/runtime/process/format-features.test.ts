import assert from "node:assert/strict";
import { test } from "node:test";
import { metadataVersionName, parseMetadataVersion } from "../../core/metadata/release-versions.ts";
import { chosenFeatures, type FeatureChoice } from "./format-features.ts";
import { StartFailure } from "./start-failure.ts";

function levels(choice: FeatureChoice, isDynamic = false): [number, ...[string, number][]] {
  const { metadataVersion, features } = chosenFeatures(choice, isDynamic);
  return [metadataVersion, ...features];
}

test("metadata versions use Apache Kafka's release names", () => {
  const versions = ["3.3-IV3", "3.5", "3.6-IV1", "3.7-IV4", "3.9", "4.0", "4.0-IV0", "4.1.1", "4.2-IV0", "4.3"];
  assert.deepEqual(versions.map(parseMetadataVersion), [7, 11, 13, 19, 21, 25, 22, 27, 28, 30]);
  for (let level = 7; level <= 33; level++) assert.equal(parseMetadataVersion(metadataVersionName(level) ?? ""), level);
  assert.equal(metadataVersionName(7), "3.3-IV3");
  assert.equal(metadataVersionName(34), null);
  for (const none of ["3.2", "3.3-IV2", "4.2-IV2", "4.5", "4", "latest"])
    assert.equal(parseMetadataVersion(none), null);
});

test("the metadata version defaults to the latest but can be chosen by release or level", () => {
  assert.deepEqual(levels({}), [30]);
  assert.deepEqual(levels({ releaseVersion: "4.0" }), [25]);
  assert.deepEqual(levels({ feature: ["metadata.version=29", "eligible.leader.replicas.version=0"] }), [
    29,
    ["eligible.leader.replicas.version", 0],
  ]);
  assert.deepEqual(levels({ feature: ["kraft.version=1"] }, true), [30]);
  assert.deepEqual(levels({ feature: ["kraft.version=0"] }), [30]);
});

test("the error for an invalid feature lists the allowed values", () => {
  const cases: [FeatureChoice, RegExp][] = [
    [{ releaseVersion: "9.9" }, /9\.9: must be 3\.3-IV3 to 4\.4-IV2/],
    [{ releaseVersion: "4.0", feature: ["metadata.version=29"] }, /set the same level/],
    [{ feature: ["metadata.version"] }, /NAME=LEVEL/],
    [{ feature: ["no.such=1"] }, /unknown feature no\.such\. Supported: metadata\.version/],
    [{ feature: ["metadata.version=34"] }, /metadata\.version must be 7 to 33/],
    [{ feature: ["kraft.version=1"] }, /voters is set, so it must be 0/],
    [
      { feature: ["eligible.leader.replicas.version=1"], releaseVersion: "3.9" },
      /requires metadata\.version 23 or higher, but it is 21/,
    ],
  ];
  for (const [choice, message] of cases) {
    assert.throws(
      () => levels(choice),
      (error: StartFailure) => error instanceof StartFailure && error.exitCode === 2 && message.test(error.message),
    );
  }
  assert.throws(() => levels({ feature: ["kraft.version=0"] }, true), /voters is not set, so it must be 1/);
});
