import assert from "node:assert/strict";
import { test } from "node:test";
import { type Acl, AclOperation, AclPattern, AclPermission, AclResource } from "../metadata/acls.ts";
import { MetadataDelta } from "../metadata/delta.ts";
import { emptyImage, type MetadataImage } from "../metadata/image.ts";
import { authorizerWith } from "./authorizer.test.support.ts";
import { type AuthorizedClient, StandardAuthorizer } from "./authorizer.ts";

const { read, write, describe, alterConfigs, describeConfigs, all } = AclOperation;
const { topic, group } = AclResource;

function acl(entry: Partial<Acl>): Acl {
  return {
    resourceType: topic,
    resourceName: "orders",
    patternType: AclPattern.literal,
    principal: "User:alice",
    host: "*",
    operation: read,
    permissionType: AclPermission.allow,
    ...entry,
  };
}

function client(name: string, host = "10.0.0.1"): AuthorizedClient {
  return { principal: { type: "User", name }, host };
}

test("without ACLs, only super users are allowed", () => {
  const authorizer = authorizerWith([], { superUsers: ["User:admin"] });
  assert.equal(authorizer.allows(client("alice"), read, topic, "orders"), false);
  assert.equal(authorizer.allows(client("admin"), read, topic, "orders"), true);
});

test("an ACL allows an operation and its implied operations, but only for its principal and host", () => {
  const authorizer = authorizerWith([
    acl({ host: "10.0.0.1" }),
    acl({ operation: alterConfigs, principal: "User:*", resourceName: "payments" }),
  ]);
  const allowed = (name: string, host: string, operation: number, resource = "orders"): boolean =>
    authorizer.allows(client(name, host), operation, topic, resource);
  assert.equal(allowed("alice", "10.0.0.1", read), true);
  assert.equal(allowed("alice", "10.0.0.1", describe), true);
  assert.equal(allowed("alice", "10.0.0.1", write), false);
  assert.equal(allowed("alice", "10.0.0.2", read), false);
  assert.equal(allowed("bob", "10.0.0.1", read), false);
  assert.equal(allowed("bob", "10.0.0.1", describeConfigs, "payments"), true);
  assert.equal(authorizer.allows(client("alice"), read, group, "orders"), false);
});

test("a deny ACL takes precedence over allow ACLs, but does not deny implied operations", () => {
  const authorizer = authorizerWith([
    acl({ resourceName: "*", operation: all }),
    acl({ resourceName: "ord", patternType: AclPattern.prefixed, permissionType: AclPermission.deny }),
  ]);
  const alice = client("alice");
  assert.equal(authorizer.allows(alice, read, topic, "orders"), false);
  assert.equal(authorizer.allows(alice, describe, topic, "orders"), true);
  assert.equal(authorizer.allows(alice, read, topic, "payments"), true);
});

// In Apache Kafka 4.3.1, a wildcard ACL does not apply to names that begin with "*". Groups and
// transactional ids may have such names, so clients can evade a deny ACL.
test("a wildcard deny ACL also applies to names that begin with an asterisk", () => {
  const authorizer = authorizerWith([
    acl({ resourceType: group, resourceName: "*", permissionType: AclPermission.deny }),
    acl({ resourceType: group, resourceName: "*x", patternType: AclPattern.prefixed }),
  ]);
  assert.equal(authorizer.allows(client("alice"), read, group, "*xyz"), false);
});

test("allow.everyone.if.no.acl.found does not apply to a resource that has an ACL", () => {
  const authorizer = authorizerWith([acl({})], { allowEveryoneIfNoAclFound: true });
  assert.equal(authorizer.allows(client("bob"), write, topic, "payments"), true);
  assert.equal(authorizer.allows(client("bob"), read, topic, "orders"), false);
  assert.equal(authorizer.allows(client("alice"), write, topic, "orders"), false);
});

test("authorization by resource type succeeds unless deny ACLs override every allow ACL", () => {
  const deny = { permissionType: AclPermission.deny, operation: write };
  const mayWrite = (...acls: readonly Partial<Acl>[]): boolean =>
    authorizerWith(acls.map(acl)).allowsOnAny(client("alice"), write, topic);
  assert.equal(mayWrite({}), false);
  assert.equal(mayWrite({ operation: write }), true);
  assert.equal(mayWrite({ operation: write }, deny), false);
  assert.equal(mayWrite({ operation: write }, { ...deny, resourceName: "*" }), false);
  assert.equal(mayWrite({ operation: write }, { ...deny, resourceName: "o", patternType: AclPattern.prefixed }), false);
  assert.equal(mayWrite({ operation: write, resourceName: "*" }, deny), true);
});

test("ACL changes take effect immediately", () => {
  const authorizer = authorizerWith([]);
  let image: MetadataImage = emptyImage();
  const id = "AAAAAAAAAAAAAAAAAAAAAQ";
  const apply = (change: (delta: MetadataDelta) => void): void => {
    const delta = new MetadataDelta(image);
    change(delta);
    image = delta.apply(image.offset + 1, 0);
    authorizer.onMetadata(delta, image);
  };
  const alice = client("alice");
  assert.equal(authorizer.allows(alice, read, topic, "orders"), false);
  apply((delta) => delta.replay({ kind: "AccessControlEntryRecord", version: 0, value: { id, ...acl({}) } }));
  assert.equal(authorizer.allows(alice, read, topic, "orders"), true);
  apply((delta) => delta.replay({ kind: "RemoveAccessControlEntryRecord", version: 0, value: { id } }));
  assert.equal(authorizer.allows(alice, read, topic, "orders"), false);
});

test("until all ACLs are loaded, only super users are allowed", () => {
  const options = { superUsers: ["User:admin"], allowEveryoneIfNoAclFound: true };
  const authorizer = new StandardAuthorizer({ ...options, isComplete: ({ offset }) => offset > 0 });
  const allowed = (name: string): boolean => authorizer.allows(client(name), read, topic, "orders");
  assert.deepEqual([allowed("alice"), allowed("admin")], [false, true]);
  const delta = new MetadataDelta(emptyImage());
  authorizer.onMetadata(delta, delta.apply(1, 0));
  assert.deepEqual([allowed("alice"), allowed("admin")], [true, true]);
});

test("decisions stay correct when there are more resources than the cache can hold", () => {
  const authorizer = authorizerWith([acl({ resourceName: "t-7", patternType: AclPattern.prefixed })]);
  const alice = client("alice");
  for (let i = 0; i < 150_000; i++) {
    const name = `t-${i}`;
    if (authorizer.allows(alice, read, topic, name) !== name.startsWith("t-7")) assert.fail(name);
  }
});

test("the cache of decisions is limited by the length of the names", () => {
  const authorizer = authorizerWith([acl({})], { maxCacheBytes: 12 << 20 });
  const alice = client("alice");
  for (let i = 0; i < 1000; i++) assert.ok(!authorizer.allows(alice, read, topic, `${i}`.padEnd(30_000)));
  const [[, byType]] = Reflect.get(authorizer, "decisions") as Map<string, Map<string, number>[]>;
  assert.ok(byType[topic].size < 250, `${byType[topic].size} names are cached`);
  assert.ok(authorizer.allows(alice, read, topic, "orders"));
});
