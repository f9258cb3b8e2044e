import assert from "node:assert/strict";
import { test } from "node:test";
import { AclOperation, AclPattern, AclPermission, AclResource } from "../metadata/acls.ts";
import { TestCluster } from "../metadata/controller.test.support.ts";
import { Apis, type ResponseOf } from "../protocol/apis.ts";
import { authorizerWith } from "./authorizer.test.support.ts";

function readOrders(host: string, permissionType: number = AclPermission.allow) {
  const resource = { resourceType: AclResource.topic, resourceName: "orders", patternType: AclPattern.literal };
  return { ...resource, principal: "User:alice", host, operation: AclOperation.read, permissionType };
}

function allowedHosts(metadataVersion: number): string[] {
  const acls = [readOrders("10.1.0.0/20"), readOrders("10.1.2.3/31", AclPermission.deny), readOrders("2001:db8::/32")];
  const authorizer = authorizerWith(acls, {}, metadataVersion);
  const hosts = ["10.1.15.255", "10.1.16.0", "10.1.2.2", "10.1.2.4", "2001:db8:0:0:0:0:0:1", "2001:db9:0:0:0:0:0:1"];
  const principal = { type: "User", name: "alice" };
  return hosts.filter((host) => authorizer.allows({ principal, host }, AclOperation.read, AclResource.topic, "orders"));
}

test("an ACL applies to a range of addresses from metadata version 4.4-IV1 on", () => {
  assert.deepEqual(allowedHosts(31), []);
  assert.deepEqual(allowedHosts(32), ["10.1.15.255", "10.1.2.4", "2001:db8:0:0:0:0:0:1"]);
});

test("a range is rejected before metadata version 4.4-IV1, and an invalid one from then on", () => {
  const cluster = new TestCluster();
  const creations = ["10.0.0.0/8", "::/0", "10.0.0.0/33", "example.org/8", ""].map((host) => ({
    ...readOrders(host),
    resourcePatternType: AclPattern.literal,
  }));
  const errors = () => {
    const { results } = cluster.send(Apis.CreateAcls.key, 3, { creations }) as ResponseOf<typeof Apis.CreateAcls>;
    return results.map(({ errorCode }) => errorCode);
  };
  // Apache Kafka 4.4.0 rejects an empty host at every metadata version.
  assert.deepEqual(errors(), [35, 35, 0, 0, 42]);
  const featureUpdates = [{ feature: "metadata.version", maxVersionLevel: 32, upgradeType: 1 }];
  cluster.send(Apis.UpdateFeatures.key, 2, { featureUpdates, validateOnly: false });
  assert.deepEqual(errors(), [0, 0, 42, 42, 42]);
});
