import { AclOperation, AclPermission, AclResource } from "../../../../src/core/metadata/acls.ts";
import { Apis } from "../../../../src/core/protocol/apis.ts";
import type { Client, Destination } from "../client.ts";
import { PORTS } from "../input-target.ts";
import { stringBytes } from "../raw-encoder.ts";

/** Logs in on a new connection to each broker, as a user to whom ACLs apply. */
export function logIn(c: Client): void {
  c.disconnect();
  c.brokerPort = PORTS.login;
  for (const node of c.cluster.ids) authenticate(c, { node, port: PORTS.login }, "PLAIN", "\0alice\0secret", true);
}

function authenticate(c: Client, to: Destination, mechanism: string, token: string, isExact: boolean): void {
  c.call(to, Apis.SaslHandshake, { mechanism }, { from: 1, isExact });
  c.call(to, Apis.SaslAuthenticate, { authBytes: stringBytes(token) }, { isExact });
}

export function users(c: Client): void {
  const user = { name: c.name("user"), mechanism: 1 };
  const upsertions = [{ ...user, iterations: 4096, salt: new Uint8Array(16), saltedPassword: new Uint8Array(32) }];
  c.call(c.admin, Apis.AlterUserScramCredentials, { upsertions });
  c.call(c.admin, Apis.DescribeUserScramCredentials, { users: [user] });
  if (c.random.chance(0.4)) c.call(c.admin, Apis.AlterUserScramCredentials, { deletions: [user] });
  c.disconnect();
  const to = { ...c.broker, port: PORTS.login };
  authenticate(c, to, "PLAIN", `\0${user.name}\0secret`, true);
  c.disconnect();
  authenticate(c, to, "SCRAM-SHA-256", `n,,n=${user.name},r=${c.name("nonce")}`, false);
  c.call(to, Apis.SaslAuthenticate, { authBytes: stringBytes(`c=biws,r=${c.name("nonce")},p=AAAA`) });
}

export function delegationTokens(c: Client): void {
  logIn(c);
  const renewers = [{ principalType: "User", principalName: c.name("user") }];
  const hmac = c.call(c.broker, Apis.CreateDelegationToken, { renewers, maxLifetimeMs: -1 })?.hmac;
  c.call(c.broker, Apis.RenewDelegationToken, { hmac, renewPeriodMs: 60_000 });
  c.call(c.broker, Apis.DescribeDelegationToken, { owners: renewers });
  c.call(c.broker, Apis.ExpireDelegationToken, { hmac, expiryTimePeriodMs: c.random.pick([-1, 1000]) });
}

export function acls(c: Client): void {
  const [resourceType, resourceName] = c.random.pick<[number, string]>([
    [AclResource.topic, c.topic().name],
    [AclResource.group, c.name("group")],
    [AclResource.transactionalId, c.name("txn")],
  ]);
  const right = {
    operation: AclOperation.all,
    permissionType: c.random.pick([AclPermission.allow, AclPermission.deny]),
  };
  c.call(c.admin, Apis.CreateAcls, {
    creations: [{ resourceType, resourceName, principal: "User:alice", host: "*", ...right }],
  });
  const filter = {
    resourceTypeFilter: resourceType,
    resourceNameFilter: resourceName,
    principalFilter: null,
    hostFilter: null,
    ...right,
  };
  c.call(c.admin, Apis.DescribeAcls, filter);
  if (c.random.chance(0.6)) c.call(c.admin, Apis.DeleteAcls, { filters: [filter] });
}
