import assert from "node:assert/strict";
import { test } from "node:test";
import { errorName } from "../../protocol/errors.ts";
import { TestCluster } from "../controller.test.support.ts";

const ALTER_USER_SCRAM_CREDENTIALS = 51;
const [SHA_256, SHA_512] = [1, 2];

/** A change that sets a credential, or deletes it if `iterations` is omitted. */
type Change = readonly [name: string, mechanism: number, iterations?: number];

/** Sends the changes in one request. Returns the error name for each user. */
function alter(cluster: TestCluster, ...changes: Change[]): Record<string, string> {
  const secrets = { salt: new Uint8Array(24), saltedPassword: new Uint8Array(32) };
  const all = changes.map(([name, mechanism, iterations]) => ({ name, mechanism, iterations, ...secrets }));
  const { results } = cluster.send(ALTER_USER_SCRAM_CREDENTIALS, 0, {
    deletions: all.filter(({ iterations }) => iterations === undefined),
    upsertions: all.filter(({ iterations }) => iterations !== undefined),
  }) as { results: { user: string; errorCode: number }[] };
  assert.equal(results.length, new Set(changes.map(([name]) => name)).size, "each user has one result");
  return Object.fromEntries(results.map(({ user, errorCode }) => [user, errorName(errorCode)]));
}

function credentialsIn({ image }: TestCluster): string[] {
  return Array.from(image.scram.values(), (each) => `${each.name} ${each.mechanism} ${each.iterations}`).sort();
}

test("credentials are replaced and deleted per mechanism, even after a controller failover", () => {
  const cluster = new TestCluster();
  for (const mechanism of [SHA_256, SHA_512]) alter(cluster, ["alice", mechanism, 4096]);
  alter(cluster, ["alice", SHA_512, 8192]);
  assert.deepEqual(credentialsIn(cluster), ["alice 1 4096", "alice 2 8192"]);
  cluster.failOver();
  assert.deepEqual(alter(cluster, ["alice", SHA_256]), { alice: "NONE" });
  assert.deepEqual(alter(cluster, ["alice", SHA_256], ["bob", SHA_512]), {
    alice: "RESOURCE_NOT_FOUND",
    bob: "RESOURCE_NOT_FOUND",
  });
  assert.deepEqual(credentialsIn(cluster), ["alice 2 8192"]);
});

test("two changes for the same user in one request both fail without affecting other users", () => {
  const cluster = new TestCluster();
  alter(cluster, ["bob", SHA_256, 4096]);
  const twice: Change[] = [
    ["alice", SHA_256, 4096],
    ["alice", SHA_512, 4096],
    ["bob", SHA_256],
    ["bob", SHA_256, 8192],
  ];
  assert.deepEqual(alter(cluster, ...twice, ["carol", SHA_512, 4096]), {
    alice: "DUPLICATE_RESOURCE",
    bob: "DUPLICATE_RESOURCE",
    carol: "NONE",
  });
  assert.deepEqual(credentialsIn(cluster), ["bob 1 4096", "carol 2 4096"]);
});

test("a credential needs a name, a known mechanism and 4096 to 16384 iterations", () => {
  const cluster = new TestCluster();
  const bounds = [4095, 4096, 16_384, 16_385].map((count): Change => [`i${count}`, SHA_256, count]);
  assert.deepEqual(alter(cluster, ...bounds, ["", SHA_256, 4096], ["unknown", 3, 4096]), {
    i4095: "UNACCEPTABLE_CREDENTIAL",
    i4096: "NONE",
    i16384: "NONE",
    i16385: "UNACCEPTABLE_CREDENTIAL",
    "": "UNACCEPTABLE_CREDENTIAL",
    unknown: "UNSUPPORTED_SASL_MECHANISM",
  });
  assert.deepEqual(credentialsIn(cluster), ["i16384 1 16384", "i4096 1 4096"]);
});
