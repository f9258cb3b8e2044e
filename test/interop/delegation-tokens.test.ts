import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { after, before, test } from "node:test";
import { createAcl, describeAcls } from "../../src/admin/access/acls.ts";
import { describeUsers, setPassword } from "../../src/admin/access/users.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { type ClusterSecurity, clientSettings } from "../../src/cluster/security/cluster-security.ts";
import { Apis, type RequestOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { asUser, callAs, type SecuredAddress, type Token, withToken } from "../support/delegation-tokens.ts";

// admin-calls.test.ts uses tokens with Java's client.

const KEY = "the brokers' secret";
const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000];
const USERS = ["alice", "bob", "carol", "dave"];
const REJECTED = /invalid credentials/;
let cluster: LocalCluster;
let root: SecuredAddress;
let [alice, bob, carol, dave]: SecuredAddress[] = [];

before(async () => {
  cluster = await startCluster({ brokers: 1, secure: true, properties: { "delegation.token.secret.key": KEY } });
  const { java } = clientSettings(cluster.plan.security as ClusterSecurity);
  root = { bootstrapServers: cluster.bootstrapServers, java };
  [alice, bob, carol, dave] = USERS.map((name) => asUser(root, name, "secret"));
  await withAdmin(cluster, async (admin) => {
    for (const name of USERS) await setPassword(await admin.any(), name, "secret", "SCRAM-SHA-512");
    await until("the users exist", 60_000, async () => (await describeUsers(admin)).length > USERS.length);
  });
});
after(() => cluster.stop());

const user = (principalName: string) => ({ principalType: "User", principalName });
const forUser = (name: string) => ({ ownerPrincipalType: "User", ownerPrincipalName: name });

async function visibleTo(client: SecuredAddress, owners: readonly string[] | null = null) {
  return (await callAs(client, Apis.DescribeDelegationToken, { owners: owners?.map(user) ?? null })).tokens;
}

async function sees(client: SecuredAddress, { tokenId }: Token, owners?: readonly string[]): Promise<boolean> {
  return (await visibleTo(client, owners)).some((each) => each.tokenId === tokenId);
}

async function create(client: SecuredAddress, request: RequestOf<typeof Apis.CreateDelegationToken> = {}) {
  const token = await callAs(client, Apis.CreateDelegationToken, { maxLifetimeMs: -1, ...request });
  assert.equal(errorName(token.errorCode), "NONE");
  await until("the broker has the token", 60_000, () => sees(root, token));
  return token;
}

async function renew(client: SecuredAddress, { hmac }: Token, renewPeriodMs = -1): Promise<string> {
  return errorName((await callAs(client, Apis.RenewDelegationToken, { hmac, renewPeriodMs })).errorCode);
}

async function expire(client: SecuredAddress, { hmac }: Token, expiryTimePeriodMs = -1): Promise<string> {
  return errorName((await callAs(client, Apis.ExpireDelegationToken, { hmac, expiryTimePeriodMs })).errorCode);
}

function allow(name: string, operation: string, resourceType: string, resourceName: string): Promise<void> {
  const acl = { principal: `User:${name}`, operation, resourceType, resourceName };
  const entry = { ...acl, patternType: "literal", host: "*", permission: "allow" };
  return withAdmin(cluster, async (admin) => {
    await createAcl(admin, entry);
    await until("the broker has the ACL", 60_000, async () => (await describeAcls(admin, entry)).length === 1);
  });
}

test("a token's HMAC derives from the secret key, and it lasts a day and at most a week", async () => {
  const token = await create(alice);
  assert.deepEqual(Buffer.from(token.hmac), createHmac("sha512", KEY).update(token.tokenId).digest());
  const lifetimes = ({ issueTimestampMs, expiryTimestampMs, maxTimestampMs }: typeof token) =>
    [expiryTimestampMs, maxTimestampMs].map((ms) => ms - issueTimestampMs);
  assert.deepEqual(lifetimes(token), [DAY_MS, 7 * DAY_MS]);
  assert.deepEqual(lifetimes(await create(alice, { maxLifetimeMs: HOUR_MS })), [HOUR_MS, HOUR_MS]);
  assert.deepEqual(lifetimes(await create(alice, { maxLifetimeMs: 30 * DAY_MS })), [DAY_MS, 7 * DAY_MS]);
});

test("a client with a token has its owner's rights, with either mechanism, but cannot manage tokens", async () => {
  for (const topic of ["hers:1:1", "his:1:1"]) await makeTopic(cluster, topic);
  await allow("alice", "read", "topic", "hers");
  const token = await create(alice);
  for (const mechanism of ["SCRAM-SHA-256", "SCRAM-SHA-512"]) {
    const { topics } = await callAs(withToken(root, token, mechanism), Apis.Metadata, { topics: null });
    assert.deepEqual(
      topics.map(({ name }) => name),
      ["hers"],
    );
  }
  const holder = withToken(root, token);
  const results = [
    errorName((await callAs(holder, Apis.CreateDelegationToken, {})).errorCode),
    errorName((await callAs(holder, Apis.DescribeDelegationToken, { owners: null })).errorCode),
    await renew(holder, token),
    await expire(holder, token),
  ];
  assert.deepEqual(results, Array(4).fill("DELEGATION_TOKEN_REQUEST_NOT_ALLOWED"));
});

test("a login fails with a wrong HMAC, an unknown token, a password as a token, or a token as a password", async () => {
  const token = await create(alice);
  const logIn = (client: SecuredAddress) => callAs(client, Apis.Metadata, { topics: [] });
  await assert.rejects(logIn(withToken(root, { ...token, hmac: new Uint8Array(64) })), REJECTED);
  await assert.rejects(logIn(withToken(root, { ...token, tokenId: "unknown" })), REJECTED);
  await assert.rejects(logIn(asUser(root, 'alice" tokenauth="true', "secret")), REJECTED);
  await assert.rejects(logIn(asUser(root, token.tokenId, Buffer.from(token.hmac).toString("base64"))), REJECTED);
});

test("only the owner and the renewers may renew and expire a token", async () => {
  const token = await create(root, { ...forUser("alice"), renewers: [user("bob")] });
  for (const other of [root, carol])
    for (const change of [renew, expire]) assert.equal(await change(other, token), "DELEGATION_TOKEN_OWNER_MISMATCH");
  assert.deepEqual([await renew(alice, token), await renew(bob, token)], ["NONE", "NONE"]);
  assert.equal(await expire(bob, token), "NONE");
  await until("the token is gone", 60_000, async () => !(await sees(root, token)));
  for (const change of [renew, expire]) assert.equal(await change(alice, token), "DELEGATION_TOKEN_NOT_FOUND");
  await assert.rejects(callAs(withToken(root, token), Apis.Metadata, { topics: [] }), REJECTED);
});

test("renewing adds at most a day, and nothing extends a token beyond its maximum", async () => {
  const { hmac, issueTimestampMs, maxTimestampMs } = await create(alice);
  const renewed = async (renewPeriodMs: number): Promise<number> => {
    const { expiryTimestampMs } = await callAs(alice, Apis.RenewDelegationToken, { hmac, renewPeriodMs });
    return Math.floor((expiryTimestampMs - issueTimestampMs) / HOUR_MS);
  };
  assert.deepEqual([await renewed(HOUR_MS), await renewed(0), await renewed(3 * DAY_MS)], [1, 24, 24]);
  const extended = await callAs(alice, Apis.ExpireDelegationToken, { hmac, expiryTimePeriodMs: 30 * DAY_MS });
  assert.equal(extended.expiryTimestampMs, maxTimestampMs);
});

test("an expired token cannot be renewed, but can be removed", async () => {
  const token = await create(alice, { maxLifetimeMs: 1 });
  await until("the token has expired", 60_000, async () => (await renew(alice, token)) === "DELEGATION_TOKEN_EXPIRED");
  assert.equal(await expire(alice, token, HOUR_MS), "DELEGATION_TOKEN_EXPIRED");
  assert.equal(await renew(bob, token), "DELEGATION_TOKEN_EXPIRED");
  assert.equal(await expire(bob, token), "DELEGATION_TOKEN_OWNER_MISMATCH");
  assert.equal(await expire(alice, token), "NONE");
});

test("creating a token for another user needs CreateTokens on that user", async () => {
  const attempt = async (name: string) =>
    errorName((await callAs(bob, Apis.CreateDelegationToken, forUser(name))).errorCode);
  assert.equal(await attempt("alice"), "DELEGATION_TOKEN_AUTHORIZATION_FAILED");
  await allow("bob", "create-tokens", "user", "User:alice");
  const token = await create(bob, forUser("alice"));
  assert.deepEqual([token.principalName, token.tokenRequesterPrincipalName], ["alice", "bob"]);
  assert.equal(await sees(bob, token), true);
  assert.deepEqual([await attempt("bob"), await attempt("carol")], ["NONE", "DELEGATION_TOKEN_AUTHORIZATION_FAILED"]);
});

test("others see a token only with Describe on it, or DescribeTokens on its owner", async () => {
  const [token, other] = [await create(alice, { renewers: [user("bob")] }), await create(alice)];
  const viewers = () => Promise.all([alice, bob, carol, dave].map((client) => sees(client, token)));
  assert.deepEqual(await viewers(), [true, true, false, false]);
  await allow("carol", "describe", "delegation-token", token.tokenId);
  await allow("dave", "describe-tokens", "user", "User:alice");
  assert.deepEqual(await viewers(), [true, true, true, true]);
  assert.deepEqual([await sees(carol, other), await sees(dave, other)], [false, true]);
  const filtered = [["alice"], ["bob"], ["carol"], []].map((owners) => sees(root, token, owners));
  assert.deepEqual(await Promise.all(filtered), [true, true, false, false]);
});
