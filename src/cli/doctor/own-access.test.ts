import assert from "node:assert/strict";
import { test } from "node:test";
import { nodeConfigFrom } from "../../core/config/node-config-from.ts";
import { parseProperties } from "../../core/config/properties.ts";
import { STANDARD_AUTHORIZER } from "../../core/config/unsupported.ts";
import { AclOperation, AclPattern, AclPermission, AclResource, CLUSTER_NAME } from "../../core/metadata/acls.ts";
import { emptyImage } from "../../core/metadata/image.ts";
import { checkOwnAccess } from "./own-access.ts";

const jaas = (stored: string) =>
  `listener.name.c.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="pw" user_node="${stored}";`;

const acl = {
  ...{ resourceType: AclResource.cluster, resourceName: CLUSTER_NAME, patternType: AclPattern.literal },
  ...{ principal: "User:node", host: "*", operation: AclOperation.all, permissionType: AclPermission.allow },
};

function obstaclesWith(properties: string, acls: object[] = [], wanted = "obstacle"): string {
  const text = `node.id=1
    process.roles=controller
    controller.listener.names=C
    controller.quorum.voters=1@host:9
    listeners=C://host:9
    listener.security.protocol.map=C:SASL_PLAINTEXT
    sasl.enabled.mechanisms=PLAIN
    sasl.mechanism.controller.protocol=PLAIN
    authorizer.class.name=${STANDARD_AUTHORIZER}
    ${jaas("pw")}
    ${properties}`;
  const { parsed, problems } = nodeConfigFrom({ properties: parseProperties(text), workingDirectory: "/" });
  const findings = checkOwnAccess(
    parsed ?? assert.fail(problems[0].message),
    Object.assign(emptyImage(), { acls: new Map(acls.entries()) }),
  );
  return findings.flatMap(({ level, detail }) => (level === wanted ? detail : [])).join();
}

test("a node whose own user has no rights is an obstacle", () => {
  for (const properties of ["", "super.users=User:bob", "super.users=User:node,User:bob"])
    assert.match(obstaclesWith(properties), /uses C as User:node, which lacks ClusterAction/);
  assert.match(obstaclesWith("listener.security.protocol.map=C:PLAINTEXT\nsuper.users=User:node"), /User:ANONYMOUS/);
});

test("the node's rights may come from super.users, an ACL, or a cluster that is open to all", () => {
  assert.equal(obstaclesWith("super.users=User:bob;User:node"), "");
  assert.equal(obstaclesWith("", [{ ...acl, principal: "User:node" }]), "");
  assert.equal(obstaclesWith("allow.everyone.if.no.acl.found=true"), "");
  assert.notEqual(obstaclesWith("allow.everyone.if.no.acl.found=true", [{ ...acl, principal: "User:bob" }]), "");
});

test("a denying ACL is an obstacle, and rights that depend on the node's address are a warning", () => {
  const deny = { ...acl, principal: "User:*", permissionType: AclPermission.deny };
  assert.match(obstaclesWith("", [acl, deny]), /lacks ClusterAction/);
  for (const acls of [[{ ...acl, host: "10.0.0.1" }], [acl, { ...deny, host: "10.0.0.1" }]])
    assert.match(obstaclesWith("", acls, "warning"), /only from some hosts/);
});

test("a login that the node's own listener would reject is an obstacle", () => {
  assert.match(obstaclesWith(jaas("other")), /its password is not that of user_node/);
  assert.match(obstaclesWith("sasl.enabled.mechanisms=SCRAM-SHA-512"), /sasl.enabled.mechanisms lacks PLAIN/);
});
