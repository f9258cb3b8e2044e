import assert from "node:assert/strict";
import { test } from "node:test";
import { findNewReader } from "../base/new-readers.ts";
import { SeededRandom } from "../base/random.ts";
import { type Acl, AclOperation, AclPattern, AclPermission, AclResource, readersOf } from "../metadata/acls.ts";
import { authorizerWith } from "./authorizer.test.support.ts";

const [SOURCE, COPY] = ["pay", "pay-restored"];
const SUPER_USERS = ["User:root"];
const RANGES_VERSION = 32;
const { literal, prefixed } = AclPattern;
const PATTERNS = [
  [SOURCE, literal],
  [COPY, literal],
  ["*", literal],
  ["pa", prefixed],
  ["pay-", prefixed],
] as const;

/** Compares the verdict for random ACLs with what the authorizer allows. */
function judge(seed: number, principals: readonly string[], hosts: readonly string[]) {
  const random = new SeededRandom(seed);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)];
  const acls = Array.from({ length: random.below(7) }, (): Acl => {
    const [resourceName, patternType] = pick(PATTERNS);
    return {
      ...{ resourceType: pick([AclResource.topic, AclResource.topic, AclResource.group]), resourceName, patternType },
      ...{ principal: pick(principals), host: pick(hosts) },
      operation: pick([AclOperation.read, AclOperation.all, AclOperation.write]),
      permissionType: pick([AclPermission.allow, AclPermission.deny]),
    };
  });
  const isOpen = pick([true, false]);
  const authorizer = authorizerWith(
    acls,
    { superUsers: SUPER_USERS, allowEveryoneIfNoAclFound: isOpen },
    RANGES_VERSION,
  );
  const clients = ["ann", "bob", "root", "other"].flatMap((name) =>
    [[], ["staff"]].flatMap((groups) =>
      ["10.0.0.1", "10.0.0.2", "10.1.0.1", "11.0.0.1"].map((host) => ({
        principal: { type: "User", name, groups },
        host,
      })),
    ),
  );
  const leaks = clients.some((client) => {
    const mayRead = (topic: string): boolean => authorizer.allows(client, AclOperation.read, AclResource.topic, topic);
    return mayRead(COPY) && !mayRead(SOURCE);
  });
  const found = findNewReader(readersOf(SOURCE, acls, isOpen), readersOf(COPY, acls, isOpen), SUPER_USERS);
  return { leaks, isFound: found !== null };
}

const USERS = ["User:ann", "User:bob", "User:root", "User:*"];

test("a new reader is reported exactly if the authorizer has one, for ACLs of users and addresses", () => {
  for (let seed = 1; seed <= 2000; seed++) {
    const { leaks, isFound } = judge(seed, USERS, ["*", "*", "10.0.0.1"]);
    assert.equal(isFound, leaks, `seed ${seed}`);
  }
});

test("no new reader is missed among groups and ranges of addresses", () => {
  for (let seed = 1; seed <= 2000; seed++) {
    const { leaks, isFound } = judge(seed, [...USERS, "Group:staff"], ["*", "10.0.0.1", "10.0.0.0/8", "10.0.0.0/24"]);
    assert.ok(isFound || !leaks, `seed ${seed}`);
  }
});
