import assert from "node:assert/strict";
import { createHmac, pbkdf2Sync } from "node:crypto";
import { test } from "node:test";
import { toBase64 } from "../base/base64.ts";
import { MetadataDelta } from "../metadata/delta.ts";
import { Apis } from "../protocol/apis.ts";
import { SaltedPasswords, ScramClient } from "../protocol/sasl/scram-client.ts";
import { SCRAM_MECHANISMS } from "../protocol/sasl/scram-mechanisms.ts";
import { textBytes } from "../protocol/text.ts";
import { FrontBench, type TestClient } from "../server/front/front.test.support.ts";

const [SHA_256, SHA_512] = SCRAM_MECHANISMS;
const SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required";
const PROPERTIES = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "sasl.mechanism.inter.broker.protocol": SHA_256.name,
  "sasl.enabled.mechanisms": SHA_256.name,
  "listener.name.plaintext.scram-sha-256.sasl.jaas.config": `${SCRAM} username="node" password="secret";`,
  "delegation.token.secret.key": "key",
};

/** A node with these users, whose password is "secret". Its cryptography is native, because that saves seconds. */
class Scene {
  readonly bench = new FrontBench(PROPERTIES);

  constructor(...users: string[]) {
    const { cluster, ports } = this.bench;
    cluster.ports.clock.wallMs = () => ports.clock.wallMs();
    ports.secrets.hmac = (hash, key, bytes) => new Uint8Array(createHmac(hash, key).update(bytes).digest());
    ports.secrets.derive = ({ hash, password, salt, iterations }, onDerived) =>
      ports.timers.schedule(0, { onTimer: () => onDerived(pbkdf2Sync(password, salt, iterations, 32, hash)) });
    for (const user of users) this.setPassword(user, "secret");
  }

  setPassword(name: string, password: string, { id: mechanism, hash } = SHA_256): void {
    const [salt, iterations] = [textBytes(name), 4096];
    const saltedPassword = pbkdf2Sync(password, salt, iterations, 32, hash);
    const upsertions = [{ name, mechanism, iterations, salt, saltedPassword }];
    this.bench.connect("controller").call(Apis.AlterUserScramCredentials, 0, { upsertions });
  }

  delete(name: string, { id: mechanism } = SHA_256): void {
    this.bench.connect("controller").call(Apis.AlterUserScramCredentials, 0, { deletions: [{ name, mechanism }] });
  }

  /** `midway` runs between the client's two messages. */
  logIn(username: string, password = "secret", isToken = false, midway = (): void => undefined): TestClient {
    const { ports, testPorts } = this.bench;
    const client = this.bench.connect();
    client.call(Apis.SaslHandshake, 1, { mechanism: SHA_256.name });
    const scram = new ScramClient(SHA_256, ports, { username, password, isToken }, new SaltedPasswords(ports.secrets));
    const send = (authBytes: Uint8Array | null) => client.send(Apis.SaslAuthenticate, 2, { authBytes: authBytes! });
    scram.start(send);
    testPorts.advance(200);
    const { authBytes } = client.receive(Apis.SaslAuthenticate, 2);
    midway();
    scram.evaluate(authBytes, send);
    testPorts.advance(200);
    client.nextFrame();
    return client;
  }

  createToken(client: TestClient, owner: string): { hmac: Uint8Array; logIn(): TestClient } {
    client.send(Apis.CreateDelegationToken, 3, { ownerPrincipalType: "User", ownerPrincipalName: owner });
    this.bench.forwardCalls();
    const { tokenId, hmac } = client.receive(Apis.CreateDelegationToken, 3);
    return { hmac, logIn: () => this.logIn(tokenId, toBase64(hmac), true) };
  }
}

function areOpen(...clients: TestClient[]): boolean[] {
  return clients.map(({ isClosed }) => !isClosed);
}

test("deleting a user closes only that user's connections, and a user of the same name starts afresh", () => {
  const scene = new Scene("ann", "bob");
  const clients = [scene.logIn("ann"), scene.logIn("ann"), scene.logIn("bob")];
  assert.deepEqual(areOpen(...clients), [true, true, true]);
  scene.delete("ann");
  scene.setPassword("ann", "other");
  assert.deepEqual(areOpen(...clients, scene.logIn("ann"), scene.logIn("ann", "other")), [
    false,
    false,
    true,
    false,
    true,
  ]);
});

test("a login that began before its user was deleted fails", () => {
  const scene = new Scene("ann");
  assert.ok(scene.logIn("ann", "secret", false, () => scene.delete("ann")).isClosed);
});

test("a new password closes the connections that logged in with the old one, and no others", () => {
  const scene = new Scene("ann", "bob");
  const clients = [scene.logIn("ann"), scene.logIn("bob")];
  scene.setPassword("ann", "other", SHA_512);
  assert.deepEqual(areOpen(...clients), [true, true]);
  clients.push(scene.logIn("ann", "secret", false, () => scene.setPassword("ann", "other")));
  assert.deepEqual(areOpen(...clients, scene.logIn("ann", "other")), [false, true, false, true]);
});

test("the nodes keep their connections if their own user gets a new password, or is deleted", () => {
  const scene = new Scene("node");
  const client = scene.logIn("node");
  scene.setPassword("node", "other");
  assert.deepEqual(areOpen(client, scene.logIn("node"), scene.logIn("node", "other")), [true, false, true]);
  scene.delete("node");
  assert.deepEqual(areOpen(client, scene.logIn("node")), [true, false]);
});

test("a user who deletes itself gets the response before its connection closes", () => {
  const scene = new Scene("ann");
  const client = scene.logIn("ann");
  client.send(Apis.AlterUserScramCredentials, 0, { deletions: [{ name: "ann", mechanism: SHA_256.id }] });
  scene.bench.forwardCalls();
  assert.equal(client.receive(Apis.AlterUserScramCredentials, 0).results[0].errorCode, 0);
  assert.ok(client.isClosed);
});

test("a user's last credential takes along the tokens that the user owns or has created", () => {
  const scene = new Scene("ann", "bob");
  scene.setPassword("ann", "secret", SHA_512);
  const tokens = ["ann", "bob"].flatMap((by) =>
    ["ann", "bob"].map((owner) => scene.createToken(scene.logIn(by), owner)),
  );
  const clients = tokens.map(({ logIn }) => logIn());
  scene.delete("ann");
  assert.deepEqual(areOpen(...clients), [true, true, true, true]);
  scene.delete("ann", SHA_512);
  assert.deepEqual(areOpen(...clients), [false, false, false, true]);
  scene.setPassword("ann", "secret");
  assert.deepEqual(areOpen(...tokens.map(({ logIn }) => logIn())), [false, false, false, true]);
});

for (const expiryTimePeriodMs of [-1, 0, 5000])
  test(`expiring a token with a period of ${expiryTimePeriodMs} ms closes its connections`, () => {
    const scene = new Scene("ann");
    const owner = scene.logIn("ann");
    const { hmac, logIn } = scene.createToken(owner, "ann");
    const worker = logIn();
    owner.send(Apis.RenewDelegationToken, 2, { hmac, renewPeriodMs: -1 });
    scene.bench.forwardCalls();
    assert.deepEqual(areOpen(owner, worker), [true, true]);
    owner.send(Apis.ExpireDelegationToken, 2, { hmac, expiryTimePeriodMs });
    scene.bench.forwardCalls();
    assert.deepEqual(areOpen(owner, worker, logIn()), [true, false, expiryTimePeriodMs > 0]);
  });

test("a node that catches up through a snapshot closes the connections of users who may have been deleted", () => {
  const [lagging, ahead] = [new Scene("ann", "bob", "eve"), new Scene("ann", "bob")];
  const clients = ["ann", "bob", "eve"].map((user) => lagging.logIn(user));
  const worker = lagging.createToken(clients[2], "eve").logIn();
  ahead.setPassword("bob", "other");
  const delta = new MetadataDelta(lagging.bench.cluster.image);
  delta.replaceWholeParts(ahead.bench.cluster.image);
  lagging.bench.front.onMetadata(delta);
  assert.deepEqual(areOpen(...clients, worker), [true, false, false, false]);
});
