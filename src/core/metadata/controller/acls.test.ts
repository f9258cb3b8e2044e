import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { type Acl, AclOperation, AclPattern, AclPermission, AclResource } from "../acls.ts";
import { TestCluster } from "../controller.test.support.ts";
import { MetadataLoader } from "../loader.ts";
import { snapshotRecords } from "../snapshot.ts";

const [CREATE_ACLS, DELETE_ACLS] = [30, 31];

const READ_ORDERS: Acl = {
  resourceType: AclResource.topic,
  resourceName: "orders",
  patternType: AclPattern.literal,
  principal: "User:alice",
  host: "*",
  operation: AclOperation.read,
  permissionType: AclPermission.allow,
};
const EVERYTHING = {
  resourceTypeFilter: AclResource.any,
  resourceNameFilter: null,
  patternTypeFilter: AclPattern.any,
  principalFilter: null,
  hostFilter: null,
  operation: AclOperation.any,
  permissionType: AclPermission.any,
};

function create(cluster: TestCluster, ...acls: readonly Partial<Acl>[]): number[] {
  const creations = acls.map((acl) => {
    const { patternType: resourcePatternType, ...rest } = { ...READ_ORDERS, ...acl };
    return { ...rest, resourcePatternType };
  });
  const { results } = cluster.send(CREATE_ACLS, 3, { creations }) as { results: { errorCode: number }[] };
  return results.map(({ errorCode }) => errorCode);
}

interface Deleted {
  readonly errorCode: number;
  readonly matchingAcls?: readonly Acl[];
}

function remove(cluster: TestCluster, ...filters: readonly object[]): readonly Deleted[] {
  const request = { filters: filters.map((filter) => ({ ...EVERYTHING, ...filter })) };
  return (cluster.send(DELETE_ACLS, 3, request) as { filterResults: Deleted[] }).filterResults;
}

/** Returns the operations of all ACLs in the image, sorted. */
function operations(cluster: TestCluster): number[] {
  return Array.from(cluster.image.acls.values(), ({ operation }) => operation).sort((a, b) => a - b);
}

test("an ACL that already exists is not created again", () => {
  const cluster = new TestCluster();
  assert.deepEqual(create(cluster, {}, {}, { operation: AclOperation.write }), [0, 0, 0]);
  assert.deepEqual(create(cluster, {}), [0]);
  assert.deepEqual(operations(cluster), [AclOperation.read, AclOperation.write]);
});

test("an invalid ACL is rejected without affecting the other ACLs in the request", () => {
  const cluster = new TestCluster();
  const { INVALID_REQUEST } = ErrorCode;
  const results = create(
    cluster,
    { resourceName: "" },
    { resourceType: AclResource.cluster, resourceName: "orders" },
    { resourceType: AclResource.any },
    { resourceType: 0 },
    { resourceType: 99 },
    { patternType: 5 },
    { operation: 16 },
    { permissionType: 0 },
    { patternType: AclPattern.match },
    { operation: AclOperation.any },
    { permissionType: AclPermission.any },
    { principal: "alice" },
    {},
  );
  assert.deepEqual(results, [...new Array<number>(12).fill(INVALID_REQUEST), 0]);
  assert.equal(cluster.image.acls.size, 1);
});

// In Apache Kafka, removing one of a resource's ACLs could disable the others (CVE-2024-27309).
test("removing one of a resource's three ACLs keeps the other two", () => {
  const cluster = new TestCluster();
  const { read, write, describe } = AclOperation;
  create(cluster, { operation: read }, { operation: write }, { operation: describe });
  const [{ matchingAcls }] = remove(cluster, { operation: write });
  assert.deepEqual(
    matchingAcls?.map(({ operation }) => operation),
    [write],
  );
  assert.deepEqual(operations(cluster), [read, describe]);
});

test("an ACL that matches two filters is reported as deleted for both", () => {
  const cluster = new TestCluster();
  create(cluster, {}, { resourceName: "payments" });
  const results = remove(cluster, { resourceNameFilter: "orders" }, {}, { principalFilter: "User:bob" });
  assert.deepEqual(
    results.map(({ matchingAcls }) => matchingAcls?.length),
    [1, 2, 0],
  );
  assert.equal(cluster.image.acls.size, 0);
});

test("DeleteAcls with an unknown code in a filter deletes nothing", () => {
  const cluster = new TestCluster();
  create(cluster, {});
  const codes = [{ resourceTypeFilter: 99 }, { patternTypeFilter: 0 }, { operation: 16 }, { permissionType: 4 }];
  const results = remove(cluster, ...codes);
  assert.ok(results.every(({ errorCode }) => errorCode === ErrorCode.INVALID_REQUEST));
  assert.equal(cluster.image.acls.size, 1);
});

test("a request that would delete more than 10,000 ACLs deletes none", () => {
  const cluster = new TestCluster();
  const acls = Array.from({ length: 10_001 }, (_, at) => ({ resourceName: `topic-${at}` }));
  create(cluster, ...acls);
  assert.equal(remove(cluster, {})[0].errorCode, ErrorCode.INVALID_REQUEST);
  assert.equal(cluster.image.acls.size, 10_001);
  assert.equal(remove(cluster, { resourceNameFilter: "topic-1" })[0].errorCode, 0);
  assert.equal(remove(cluster, {})[0].errorCode, 0);
  assert.equal(cluster.image.acls.size, 0);
});

test("ACLs survive a failover, and a deleted ACL can be recreated afterwards", () => {
  const cluster = new TestCluster();
  create(cluster, {}, { resourceName: "payments" });
  cluster.failOver();
  create(cluster, {});
  assert.equal(cluster.image.acls.size, 2);
  remove(cluster, { resourceNameFilter: "orders" });
  create(cluster, {});
  assert.equal(cluster.image.acls.size, 2);
});

test("loading a snapshot restores all ACLs, and its delta contains only the changed ACLs", () => {
  const cluster = new TestCluster();
  create(cluster, {}, { resourceName: "payments" });
  const loader = new MetadataLoader();
  const changes: number[] = [];
  loader.addPublisher({ onMetadata: (delta) => changes.push(delta.aclsChanged.size) });
  const load = () =>
    loader.onLoadSnapshot({
      offset: cluster.image.offset + 1,
      epoch: 1,
      timestamp: 0,
      records: snapshotRecords(cluster.image),
    });
  load();
  assert.deepEqual([...loader.image.acls], [...cluster.image.acls]);
  remove(cluster, { resourceNameFilter: "orders" });
  load();
  load();
  assert.deepEqual([...loader.image.acls], [...cluster.image.acls]);
  assert.deepEqual(changes, [2, 1, 0]);
});
