import assert from "node:assert/strict";
import { test } from "node:test";
import { AclOperation, AclPattern, AclPermission, AclResource, CLUSTER_NAME } from "../../metadata/acls.ts";
import { Apis } from "../../protocol/apis.ts";
import { authorizerWith } from "../../security/authorizer.test.support.ts";
import { FrontBench } from "../front/front.test.support.ts";

const COMMON = {
  user: "User:shop",
  host: "10.0.0.7",
  clientId: "checkout",
  subject: "",
  resourceType: AclResource.topic,
};
const FAILURES = [
  { ...COMMON, cause: "invalid-records", resource: "orders", detail: "card 4111" },
  { ...COMMON, cause: "login-failed", resourceType: AclResource.cluster, resource: CLUSTER_NAME, detail: "" },
  { ...COMMON, cause: "denied", user: "User:ANONYMOUS", resource: "salaries", detail: "" },
] as const;

/** Returns what User:ANONYMOUS sees with these rights. */
function seenWith(...rights: readonly (readonly ["describe" | "read", "topic" | "cluster"])[]): string[] {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.authorizer = authorizerWith(
    rights.map(([operation, type]) => ({
      ...{ resourceType: AclResource[type], resourceName: type === "topic" ? "orders" : CLUSTER_NAME },
      ...{ patternType: AclPattern.literal, principal: "User:ANONYMOUS", host: "*" },
      ...{ operation: AclOperation[operation], permissionType: AclPermission.allow },
    })),
  );
  for (const each of FAILURES) bench.services.clientFailures.add(each, 20_000);
  const client = bench.connect("broker");
  client.send(Apis.DescribeCluster, 2, { includeApplications: true });
  return (client.receive(Apis.DescribeCluster, 2).applications?.failures ?? []).map((each) =>
    [each.cause, each.user, each.clientId, each.host, each.resource, each.detail].filter(Boolean).join(" "),
  );
}

test("a failure shows its resource, its client and its reason only to those who may see each", () => {
  const own = "denied User:ANONYMOUS";
  assert.deepEqual(seenWith(), [own]);
  assert.deepEqual(seenWith(["describe", "topic"]), ["invalid-records orders", own]);
  assert.deepEqual(seenWith(["read", "topic"]), ["invalid-records orders card 4111", own]);
  assert.deepEqual(seenWith(["describe", "cluster"]), [
    "login-failed User:shop checkout 10.0.0.7 kafka-cluster",
    `${own} checkout 10.0.0.7`,
  ]);
});
