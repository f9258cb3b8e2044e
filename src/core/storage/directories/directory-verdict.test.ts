import assert from "node:assert/strict";
import { test } from "node:test";
import { combinations } from "../testing/combinations.ts";
import { type DirectoryEvidence, type DirectoryVerdict, directoryVerdict } from "./directory-verdict.ts";

const BOTH = [false, true];
const ALL = combinations<DirectoryEvidence>({
  inventory: ["running", "stopped", "none"],
  isCopy: BOTH,
  isAdopted: BOTH,
  wasListed: BOTH,
  cleanMarker: ["own", "foreign", "none"],
  hasEarlierRelease: BOTH,
  isSameBoot: BOTH,
  hasSyncMarker: BOTH,
  durableAcks: ["all", "some", "none"],
});
const ORIGINAL = { isCopy: false, hasEarlierRelease: false };

function always(given: Partial<DirectoryEvidence>, holds: (verdict: DirectoryVerdict) => boolean): void {
  const matching = ALL.filter((each) => JSON.stringify({ ...each, ...given }) === JSON.stringify(each));
  assert.ok(matching.length > 0);
  for (const each of matching) assert.ok(holds(directoryVerdict(each)), JSON.stringify(each));
}

test("after an unclean stop, no hint lets a replica lead without a comparison", () => {
  always({ cleanMarker: "none" }, ({ stop }) => stop !== "clean");
  always({ cleanMarker: "none", isAdopted: false }, (each) => each.isUnverified || !each.keepsBrokerEpoch);
});

test("with durable acknowledgement, no hint vouches for pages in the cache", () => {
  for (const durableAcks of ["all", "some"] as const) {
    always({ durableAcks, cleanMarker: "none", isAdopted: false, isSameBoot: true }, (each) => each.rewritesRecords);
  }
});

test("a broker stays eligible after a kill, and after any stop if it has synced everything", () => {
  const unclean = { ...ORIGINAL, inventory: "running", cleanMarker: "none" } as const;
  always({ ...unclean, durableAcks: "all" }, (each) => each.keepsBrokerEpoch);
  always({ ...unclean, isSameBoot: true, hasSyncMarker: true }, (each) => each.keepsBrokerEpoch && each.usesEnds);
});

test("a broker with unsynced acknowledgements loses its eligibility in a reboot or a failed sync", () => {
  for (const durableAcks of ["some", "none"] as const)
    for (const loss of [{ isSameBoot: false }, { hasSyncMarker: false }])
      always({ ...loss, durableAcks, cleanMarker: "none" }, (each) => !each.keepsBrokerEpoch && !each.usesEnds);
});

test("a directory that was copied, used by another program or lost its inventory is not eligible", () => {
  const isDistrusted = (each: DirectoryVerdict): boolean => !each.keepsBrokerEpoch && !each.usesWrittenPoints;
  always({ inventory: "none", wasListed: true }, isDistrusted);
  always({ inventory: "stopped", cleanMarker: "none" }, isDistrusted);
  for (const inventory of ["running", "stopped"] as const)
    for (const sign of [{ isCopy: true }, { hasEarlierRelease: true }, { cleanMarker: "foreign" }] as const)
      always({ inventory, ...sign }, isDistrusted);
});

test("after a clean stop of Holdfast or Apache Kafka, the replicas may lead at once", () => {
  const mayLead = (each: DirectoryVerdict): boolean =>
    each.stop === "clean" && each.keepsBrokerEpoch && !each.isUnverified;
  always({ ...ORIGINAL, inventory: "stopped", cleanMarker: "own" }, mayLead);
  always({ inventory: "none", wasListed: false, cleanMarker: "foreign" }, mayLead);
});

test("an inventory that a running node wrote is never taken for exact", () => {
  always({ inventory: "running" }, ({ stop, usesInventory }) => stop !== "clean" || !usesInventory);
});
