import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { type Acl, AclOperation, AclPattern, AclResource, matchesAcl } from "../../src/core/metadata/acls.ts";
import { authorizerWith } from "../../src/core/security/authorizer.test.support.ts";
import { KafkaClasses } from "./kafka-classes.ts";
import { skipReason } from "./kafka-jars.ts";

const skip = await skipReason({ java: true });
const ROUNDS = 150;

const OPERATIONS = Object.values(AclOperation).filter((operation) => operation !== AclOperation.any);
const TYPES = Object.values(AclResource).filter((type) => type !== AclResource.any);
const NAMES = ["a", "ab", "abc", "b", "ba", "*", "*a", "kafka-cluster"];
/**
 * Resource names used in requests. None begins with "*", because Apache Kafka ignores entries for
 * "*" for such names, whereas Holdfast applies them.
 */
const REQUESTED_NAMES = NAMES.filter((name) => !name.startsWith("*"));
const USERS = ["alice", "bob", "CN=a,O=b"];
const HOSTS = ["10.0.0.1", "10.0.0.2", "0:0:0:0:0:0:0:1"];

let kafka: KafkaClasses | null = null;
before(() => {
  if (skip === false) kafka = new KafkaClasses("Authorizer.java");
});
after(() => kafka?.close());

function drawAcl(random: SeededRandom, types: readonly number[]): Acl {
  return {
    resourceType: random.pick(types),
    resourceName: random.pick(NAMES),
    patternType: random.chance(0.4) ? AclPattern.prefixed : AclPattern.literal,
    principal: `User:${random.pick([...USERS, "*"])}`,
    host: random.chance(0.7) ? "*" : random.pick(HOSTS),
    operation: random.pick(OPERATIONS),
    permissionType: random.chance(0.3) ? 2 : 3,
  };
}

test("authorization decisions match Apache Kafka's for random ACLs and clients", { skip }, async () => {
  const random = new SeededRandom(30);
  const checks: Promise<void>[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const types = [random.pick(TYPES), random.pick(TYPES)];
    const acls = Array.from({ length: random.below(12) }, () => drawAcl(random, types));
    const superUsers = random.chance(0.2) ? ["User:bob"] : [];
    const allowEveryoneIfNoAclFound = random.chance(0.3);
    const configs = {
      "super.users": superUsers.join(";"),
      "allow.everyone.if.no.acl.found": String(allowEveryoneIfNoAclFound),
    };
    checks.push(expect(["load", JSON.stringify(configs), JSON.stringify(acls)], "ok", ""));
    const authorizer = authorizerWith(acls, { superUsers, allowEveryoneIfNoAclFound });
    for (let i = 0; i < 12; i++) {
      const user = random.pick(USERS);
      const host = random.pick(HOSTS);
      const client = { principal: { type: "User", name: user }, host };
      const type = random.pick(types);
      const name = random.pick(REQUESTED_NAMES);
      const context = `${user} at ${host} on ${type}:${name} with ${JSON.stringify({ configs, acls })}`;
      const allowed = authorizer.allowedOperations(client, type, name);
      checks.push(expect(["allowed", user, host, String(type), name], String(allowed), context));
      const onAny = OPERATIONS.filter(
        (each) => each !== AclOperation.all && authorizer.allowsOnAny(client, each, type),
      );
      const bits = onAny.reduce((all, operation) => all | (1 << operation), 0);
      checks.push(expect(["any", user, host, String(type)], String(bits), context));
    }
  }
  await Promise.all(checks);
});

test("ACL filters select the same entries as in Apache Kafka", { skip }, async () => {
  const random = new SeededRandom(31);
  const acls = Array.from({ length: 200 }, () => drawAcl(random, TYPES));
  await expect(["load", "{}", JSON.stringify(acls)], "ok", "");
  for (let i = 0; i < 300; i++) {
    const drawn = drawAcl(random, TYPES);
    const filter = {
      resourceType: random.chance(0.5) ? AclResource.any : drawn.resourceType,
      resourceName: random.chance(0.3) ? null : drawn.resourceName,
      patternType: random.pick(Object.values(AclPattern)),
      principal: random.chance(0.6) ? null : drawn.principal,
      host: random.chance(0.7) ? null : drawn.host,
      operation: random.chance(0.7) ? AclOperation.any : drawn.operation,
      permissionType: random.pick([1, 1, 2, 3]),
    };
    const selected = acls.flatMap((acl, at) => (matchesAcl(filter, acl) ? [at] : []));
    await expect(["select", JSON.stringify(filter)], JSON.stringify(selected), JSON.stringify(filter));
  }
});

async function expect(request: string[], response: string, context: string): Promise<void> {
  assert.deepEqual(await kafka!.request(...request), [response], context);
}
