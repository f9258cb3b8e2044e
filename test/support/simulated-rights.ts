import assert from "node:assert/strict";
import type { BrokerExtension } from "../../src/cluster/simulated/simulated-cluster.ts";
import { AclOperation, AclPattern, AclPermission, AclResource } from "../../src/core/metadata/acls.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import type { SimulatedConsole } from "./simulated-console.ts";

/** Gives the brokers an authorizer that allows everything until `deny` is called. */
export const WITH_AUTHORIZER: BrokerExtension = (_, properties) => ({
  properties: {
    ...properties,
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:node",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
    "sasl.mechanism.controller.protocol": "PLAIN",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.controller.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="secret" user_node="secret";',
    "allow.everyone.if.no.acl.found": "true",
  },
});

/** Denies one operation on a resource to all users. */
export async function deny(
  simulated: SimulatedConsole,
  operation: keyof typeof AclOperation,
  type: keyof typeof AclResource,
  resourceName: string,
): Promise<void> {
  const resource = { resourceType: AclResource[type], resourceName, resourcePatternType: AclPattern.literal };
  const common = { ...resource, principal: "User:*", host: "*" };
  const creations = [
    { ...common, operation: AclOperation.all, permissionType: AclPermission.allow },
    { ...common, operation: AclOperation[operation], permissionType: AclPermission.deny },
  ];
  const { results } = await simulated.admin(async (admin) => (await admin.any()).call(Apis.CreateAcls, { creations }));
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode),
    [0, 0],
  );
  await simulated.pass(500);
}
