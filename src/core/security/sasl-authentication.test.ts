import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../base/bytes.ts";
import { Apis } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { textBytes } from "../protocol/text.ts";
import { FrontBench, type TestClient } from "../server/front/front.test.support.ts";
import { SaslAuthentication } from "./sasl-authentication.ts";

const JAAS = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const PROPERTIES = {
  listeners: "SASL_PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
  "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "inter.broker.listener.name": "SASL_PLAINTEXT",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.enabled.mechanisms": "PLAIN",
  "listener.name.sasl_plaintext.plain.sasl.jaas.config": `${JAAS} username="b" password="c" user_b="c" user_alice="secret" user_bob="s";`,
};
const METADATA = { topics: [], allowAutoTopicCreation: false };

function bench(properties: Readonly<Record<string, string>> = {}): FrontBench {
  return new FrontBench({ ...PROPERTIES, ...properties });
}

function login(client: TestClient, name: string, password: string): { errorCode: number; sessionLifetimeMs: number } {
  assert.equal(client.call(Apis.SaslHandshake, 1, { mechanism: "PLAIN" }).errorCode, 0);
  return client.call(Apis.SaslAuthenticate, 1, { authBytes: textBytes(`\0${name}\0${password}`) });
}

test("a client may send any request after it has authenticated", () => {
  const front = bench();
  const client = front.connect();
  assert.equal(client.call(Apis.ApiVersions, 0, {}).errorCode, 0);
  assert.deepEqual(login(client, "alice", "secret").errorCode, 0);
  assert.equal(client.call(Apis.Metadata, 12, METADATA).clusterId, "cluster");
});

test("before SaslHandshake, a request other than ApiVersions closes the connection", () => {
  const client = bench().connect();
  client.send(Apis.Metadata, 12, METADATA);
  assert.equal(client.nextFrame(), null);
  assert.equal(client.isClosed, true);
});

test("after SaslHandshake, a request other than SaslAuthenticate closes an unauthenticated connection", () => {
  const client = bench().connect();
  client.call(Apis.SaslHandshake, 1, { mechanism: "PLAIN" });
  client.send(Apis.Metadata, 12, METADATA);
  assert.equal(client.isClosed, true);
});

/** Sends a token without a request header, as clients do after version 0 of SaslHandshake. */
function sendToken(client: TestClient, text: string): void {
  const token = textBytes(text);
  client.sendRaw(concatBytes([new Uint8Array([0, 0, 0, token.length]), token]));
}

test("after SaslHandshake version 0, a client authenticates with raw tokens", () => {
  const client = bench().connect();
  assert.equal(client.call(Apis.SaslHandshake, 0, { mechanism: "PLAIN" }).errorCode, 0);
  sendToken(client, "\0alice\0secret");
  assert.deepEqual(client.nextFrame(), new Uint8Array(0));
  assert.equal(client.call(Apis.Metadata, 12, METADATA).clusterId, "cluster");
});

test("a rejected raw token closes the connection after a delay, without a response", () => {
  const front = bench();
  const client = front.connect();
  client.call(Apis.SaslHandshake, 0, { mechanism: "PLAIN" });
  sendToken(client, "\0alice\0wrong");
  sendToken(client, "\0alice\0secret");
  assert.equal(client.isClosed, false);
  front.testPorts.advance(100);
  assert.equal(client.nextFrame(), null);
  assert.equal(client.isClosed, true);
});

test("a failed authentication gets a delayed response before the connection closes", () => {
  const front = bench();
  const client = front.connect();
  client.call(Apis.SaslHandshake, 1, { mechanism: "PLAIN" });
  client.send(Apis.SaslAuthenticate, 1, { authBytes: textBytes("\0alice\0wrong") });
  assert.equal(client.nextFrame(), null);
  front.testPorts.advance(100);
  const { errorCode, errorMessage } = client.receive(Apis.SaslAuthenticate, 1);
  assert.deepEqual([errorCode, errorMessage], [58, "Authentication failed: Invalid username or password"]);
  assert.equal(client.isClosed, true);
});

test("the response to a handshake for a disabled SASL mechanism lists the enabled mechanisms", () => {
  const front = bench();
  const client = front.connect();
  client.send(Apis.SaslHandshake, 1, { mechanism: "SCRAM-SHA-256" });
  front.testPorts.advance(100);
  assert.deepEqual(client.receive(Apis.SaslHandshake, 1), { errorCode: 33, mechanisms: ["PLAIN"] });
  assert.equal(client.isClosed, true);
});

// Without this limit, a client could make the broker allocate large buffers before it authenticates
// (CVE-2022-34917).
test("a request larger than sasl.server.max.receive.size closes an unauthenticated connection", () => {
  const front = bench({ "sasl.server.max.receive.size": "1000" });
  const client = front.connect();
  client.sendRaw(new Uint8Array([0, 0, 4, 0]));
  assert.equal(client.isClosed, true);
  const other = front.connect();
  login(other, "alice", "secret");
  other.sendRaw(new Uint8Array([0, 0, 4, 0]));
  assert.equal(other.isClosed, false);
});

test("a client must reauthenticate as the same user within connections.max.reauth.ms", () => {
  const front = bench({ "connections.max.reauth.ms": "5000" });
  const client = front.connect();
  assert.equal(login(client, "alice", "secret").sessionLifetimeMs, 5000);
  front.testPorts.advance(4000);
  assert.equal(login(client, "alice", "secret").errorCode, 0);
  front.testPorts.advance(4000);
  assert.equal(client.call(Apis.Metadata, 12, METADATA).clusterId, "cluster");
  client.call(Apis.SaslHandshake, 1, { mechanism: "PLAIN" });
  client.send(Apis.SaslAuthenticate, 1, { authBytes: textBytes("\0bob\0s") });
  front.testPorts.advance(100);
  assert.equal(client.receive(Apis.SaslAuthenticate, 1).errorCode, 58);
  assert.equal(client.isClosed, true);
  const late = front.connect();
  login(late, "alice", "secret");
  front.testPorts.advance(5000);
  late.send(Apis.Metadata, 12, METADATA);
  assert.equal(late.isClosed, true);
  const { authentications, reauthentications, expiredConnectionsKilled } = front.front.metrics;
  assert.deepEqual(authentications, { successful: 2, failed: 0 });
  assert.deepEqual(reauthentications, { successful: 1, failed: 1 });
  assert.equal(expiredConnectionsKilled, 1);
});

test("a client may reauthenticate right after its login, but not twice within a second", () => {
  const client = bench({ "connections.max.reauth.ms": "500" }).connect();
  login(client, "alice", "secret");
  assert.equal(login(client, "alice", "secret").errorCode, 0);
  assert.equal(client.call(Apis.SaslHandshake, 1, { mechanism: "PLAIN" }).errorCode, ErrorCode.ILLEGAL_SASL_STATE);
});

test("a client that does not authenticate in time is disconnected", () => {
  const front = bench();
  const client = front.connect();
  front.testPorts.advance(20_000);
  assert.equal(client.isClosed, true);
});

test("the salt of an unknown user depends on the mechanism and on a secret that all brokers share", () => {
  const scram = "org.apache.kafka.common.security.scram.ScramLoginModule required;";
  /** Returns the salts that a broker sends if the cluster's first broker has `directoryId`. */
  const saltsOf = (directoryId: string, otherBrokers: readonly number[]): (string | undefined)[] => {
    const front = bench({
      "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
      "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config": scram,
      "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config": scram,
    });
    for (const id of otherBrokers) front.cluster.join(id);
    front.cluster.join(1, { logDirs: [directoryId] });
    return ["SCRAM-SHA-256", "SCRAM-SHA-512"].map((mechanism) => {
      const client = front.connect();
      client.call(Apis.SaslHandshake, 1, { mechanism });
      const { authBytes } = client.call(Apis.SaslAuthenticate, 1, { authBytes: textBytes("n,,n=nobody,r=abc") });
      return /,s=([^,]+)/.exec(Buffer.from(authBytes).toString())?.[1];
    });
  };
  const salts = saltsOf("b3JpZ2luYWwgZGlyIGlkIQ", []);
  assert.notEqual(salts[0], salts[1]);
  assert.deepEqual(saltsOf("b3JpZ2luYWwgZGlyIGlkIQ", [2, 3]), salts);
  assert.notEqual(saltsOf("YW5vdGhlciBkaXIgaWQhIQ", [])[0], salts[0], "the cluster id is the same, and public");
});

function loginWithExpiry(sessionMs: number, expiresInMs: number) {
  const start = () => ({ user: "alice", claimedUser: "alice", expiresInMs, evaluate: (token: Uint8Array) => token });
  const session = new SaslAuthentication([{ name: "TOY", sessionMs, start }], 0);
  session.handshake("TOY", 0);
  return { ...session.authenticate(textBytes(""), 0), isOpenAt: (ms: number) => session.allows(Apis.Metadata.key, ms) };
}

test("a session ends at the credential's expiry or the listener's limit, whichever comes first", () => {
  for (const { limitMs, endMs } of [
    { limitMs: 0, endMs: 5000 },
    { limitMs: 9000, endMs: 5000 },
    { limitMs: 2000, endMs: 2000 },
  ]) {
    const { sessionMs, isOpenAt } = loginWithExpiry(limitMs, 5000.5);
    assert.deepEqual([sessionMs, isOpenAt(endMs - 1), isOpenAt(endMs)], [endMs, true, false]);
  }
});

test("an expired credential is rejected", () => {
  for (const expiresInMs of [-1, 0, 0.5, Number.NaN]) {
    const { errorCode, isOpenAt } = loginWithExpiry(0, expiresInMs);
    assert.deepEqual([errorCode, isOpenAt(0)], [ErrorCode.SASL_AUTHENTICATION_FAILED, false]);
  }
});
