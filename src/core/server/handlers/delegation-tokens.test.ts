import assert from "node:assert/strict";
import { createHmac, pbkdf2Sync } from "node:crypto";
import { test } from "node:test";
import { toBase64 } from "../../base/base64.ts";
import { nodeConfigOf } from "../../config/node-config-from.ts";
import { TestCluster } from "../../metadata/controller.test.support.ts";
import { Apis, type RequestOf } from "../../protocol/apis.ts";
import { errorName } from "../../protocol/errors.ts";
import { SaltedPasswords, ScramClient } from "../../protocol/sasl/scram-client.ts";
import { SCRAM_MECHANISMS } from "../../protocol/sasl/scram-mechanisms.ts";
import { textBytes } from "../../protocol/text.ts";
import { RetentionWitnesses } from "../controller/retention-witnesses.ts";
import { TokenExpiry } from "../controller/token-expiry.ts";
import { FrontBench, type TestClient } from "../front/front.test.support.ts";
import { decodePrincipal, encodePrincipal } from "../front/principal.ts";

// test/interop/delegation-tokens.test.ts has the rules that are the same as Apache Kafka's.

const KEY = { "delegation.token.secret.key": "secret" };
const SASL = {
  listeners: "SASL_PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
  "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "inter.broker.listener.name": "SASL_PLAINTEXT",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
  "listener.name.sasl_plaintext.plain.sasl.jaas.config":
    'org.apache.kafka.common.security.plain.PlainLoginModule required username="b" password="c" user_alice="a";',
};

const CONTROLLER_CONFIG = nodeConfigOf({
  ...{ "process.roles": "controller", "node.id": "1", "controller.quorum.voters": "1@127.0.0.1:9093" },
  ...{ listeners: "CONTROLLER://127.0.0.1:9093", "controller.listener.names": "CONTROLLER", "log.dirs": "/data" },
  ...{ ...KEY, "delegation.token.expiry.check.interval.ms": "1000" },
});

function asAlice(bench: FrontBench): TestClient {
  const client = bench.connect();
  client.call(Apis.SaslHandshake, 1, { mechanism: "PLAIN" });
  client.call(Apis.SaslAuthenticate, 1, { authBytes: textBytes("\0alice\0a") });
  return client;
}

function create(bench: FrontBench, request: RequestOf<typeof Apis.CreateDelegationToken>, client = asAlice(bench)) {
  client.send(Apis.CreateDelegationToken, 3, request);
  bench.forwardCalls();
  return client.receive(Apis.CreateDelegationToken, 3);
}

/** Returns a bench whose controller has the broker's clock. Its cryptography is native, because that saves seconds. */
function benchWithKey(): FrontBench {
  const bench = new FrontBench({ ...SASL, ...KEY });
  bench.cluster.ports.clock.wallMs = () => bench.ports.clock.wallMs();
  const { secrets, timers } = bench.ports;
  secrets.hmac = (hash, key, bytes) => new Uint8Array(createHmac(hash, key).update(bytes).digest());
  secrets.derive = ({ hash, password, salt, iterations }, onDerived) =>
    timers.schedule(0, { onTimer: () => onDerived(pbkdf2Sync(password, salt, iterations, 32, hash)) });
  return bench;
}

function logIn(bench: FrontBench, { tokenId, hmac }: { tokenId: string; hmac: Uint8Array }) {
  const client = bench.connect();
  client.call(Apis.SaslHandshake, 1, { mechanism: "SCRAM-SHA-256" });
  const login = { username: tokenId, password: toBase64(hmac), isToken: true };
  const scram = new ScramClient(SCRAM_MECHANISMS[0], bench.ports, login, new SaltedPasswords(bench.ports.secrets));
  const send = (authBytes: Uint8Array | null) => client.send(Apis.SaslAuthenticate, 2, { authBytes: authBytes! });
  scram.start(send);
  bench.testPorts.advance(200);
  scram.evaluate(client.receive(Apis.SaslAuthenticate, 2).authBytes, send);
  bench.testPorts.advance(200);
  return { client, ...client.receive(Apis.SaslAuthenticate, 2) };
}

test("token requests need a login, a secret key and metadata.version 3.6-IV2", () => {
  const plaintext = new FrontBench(KEY);
  const old = new FrontBench({ ...SASL, ...KEY }, undefined, true, () => new TestCluster({ metadataVersion: 13 }));
  const responses = [
    create(plaintext, {}, plaintext.connect()),
    plaintext.connect("controller").call(Apis.CreateDelegationToken, 3, {}),
    create(new FrontBench(SASL), {}),
    asAlice(new FrontBench(SASL)).call(Apis.DescribeDelegationToken, 3, { owners: null }),
    create(old, {}),
  ];
  assert.deepEqual(
    responses.map(({ errorCode }) => errorName(errorCode).replace("DELEGATION_TOKEN_", "")),
    ["REQUEST_NOT_ALLOWED", "REQUEST_NOT_ALLOWED", "AUTH_DISABLED", "AUTH_DISABLED", "UNSUPPORTED_VERSION"],
  );
});

test("a token cannot belong to a principal that is not a user, or have more than 32,000 bytes of names", () => {
  const bench = benchWithKey();
  const renewers = Array(4000).fill({ principalType: "User", principalName: "somebody" });
  const group = create(bench, { ownerPrincipalType: "Group", ownerPrincipalName: "admin" });
  assert.equal(errorName(group.errorCode), "INVALID_PRINCIPAL_TYPE");
  assert.equal(errorName(create(bench, { renewers }).errorCode), "INVALID_REQUEST");
});

test("a session ends when its token expires, and the token then no longer logs in", () => {
  const bench = benchWithKey();
  const token = create(bench, { maxLifetimeMs: 5000 });
  const { client, errorCode, sessionLifetimeMs } = logIn(bench, token);
  assert.equal(errorCode, 0);
  assert.ok(sessionLifetimeMs > 4000 && sessionLifetimeMs <= 5000, String(sessionLifetimeMs));
  assert.equal(client.call(Apis.Metadata, 12, { topics: [] }).clusterId, "cluster");
  bench.testPorts.advance(5000);
  client.send(Apis.Metadata, 12, { topics: [] });
  assert.equal(client.isClosed, true);
  assert.equal(logIn(bench, token).errorMessage, "Authentication failed: the credential has expired");
});

test("the controller removes expired tokens at its check interval, however many there are", () => {
  const bench = benchWithKey();
  const { tokenId } = create(bench, {});
  const [valid] = bench.cluster.image.delegationTokens.values();
  const records = Array.from({ length: 1001 }, (_, at) => {
    const value = { ...valid, tokenId: String(at), expirationTimestamp: 0 };
    return { kind: "DelegationTokenRecord", version: 0, value } as const;
  });
  const handler = { api: Apis.CreateDelegationToken, decide: () => ({ records, response: {} }) };
  bench.cluster.controller.handle({ handler, version: 3, body: {}, timeoutMs: 1000 }, () => undefined);
  bench.cluster.commit();
  const { cluster } = bench;
  new TokenExpiry(
    bench.ports,
    CONTROLLER_CONFIG,
    cluster.controller,
    { wait: (_, __, onDone) => onDone() },
    () => Number.POSITIVE_INFINITY,
  ).onActivated();
  bench.testPorts.advance(1000);
  assert.equal(cluster.image.delegationTokens.size, 1002);
  cluster.commit();
  assert.deepEqual([...cluster.image.delegationTokens.keys()], [tokenId]);
});

test("a controller whose clock is ahead of the brokers' clocks removes no valid token", () => {
  const bench = benchWithKey();
  const { tokenId } = create(bench, {});
  const { cluster, ports } = bench;
  const trueMs = ports.clock.wallMs();
  bench.testPorts.advance(30 * 86_400_000);
  const witnesses = new RetentionWitnesses(ports.clock, CONTROLLER_CONFIG);
  const brokers = new Map([2, 3].map((id) => [id, { fenced: false }]));
  const majorityTimeMs = () => witnesses.time(1, { cluster: { brokers } } as never).lower;
  const expireAt = (timeMs: number): string[] => {
    for (const brokerId of brokers.keys())
      witnesses.onHeartbeat({ brokerId, timeMs, retentionDefaults: {} } as never, false);
    const propagation = { wait: (_: number, __: number, onDone: () => void) => onDone() };
    new TokenExpiry(ports, CONTROLLER_CONFIG, cluster.controller, propagation, majorityTimeMs).expireNow();
    cluster.commit();
    return [...cluster.image.delegationTokens.keys()];
  };
  assert.deepEqual(expireAt(trueMs), [tokenId]);
  assert.deepEqual(expireAt(ports.clock.wallMs()), []);
});

test("an envelope says whether its client logged in with a token", () => {
  const principal = { type: "User", name: "alice", isTokenAuthenticated: true };
  assert.deepEqual(decodePrincipal(encodePrincipal(principal)), principal);
});
