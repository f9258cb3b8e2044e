import assert from "node:assert/strict";
import { test } from "node:test";
import { NodeSecrets } from "../../../runtime/process/secrets.ts";
import { fromBase64, toBase64 } from "../../base/base64.ts";
import { SeededRandom } from "../../base/random.ts";
import { textBytes } from "../text.ts";
import type { SaslClient, SaslServer } from "./exchange.ts";
import { PlainClient, PlainServer } from "./plain.ts";
import { SaltedPasswords, ScramClient } from "./scram-client.ts";
import { deriveClientKey, deriveScramKeys, SCRAM_MECHANISMS, type ScramMechanism } from "./scram-mechanisms.ts";
import { type FindDecoy, type ScramCredential, ScramServer } from "./scram-server.ts";

const secrets = new NodeSecrets();
const ports = { secrets, random: new SeededRandom(1) };
const SALT = textBytes("salt and pepper");

function saltedPasswordOf({ hash }: ScramMechanism, password: string): Promise<Uint8Array> {
  return new Promise((resolve) => secrets.derive({ hash, password, salt: SALT, iterations: 4096 }, resolve));
}

async function credentialOf(mechanism: ScramMechanism, password: string): Promise<ScramCredential> {
  const derived = await saltedPasswordOf(mechanism, password);
  return { ...deriveScramKeys(secrets, mechanism.hash, derived), salt: SALT, iterations: 4096 };
}

/**
 * Passes tokens between client and server until the exchange is complete. The promise is rejected
 * if either side rejects a token.
 */
function exchange(client: SaslClient, server: SaslServer): Promise<string | null> {
  return new Promise((resolve, reject) => {
    const send = (token: Uint8Array | null): void => {
      if (token === null) resolve(server.user);
      else {
        try {
          client.evaluate(server.evaluate(token), send);
        } catch (error) {
          reject(error);
        }
      }
    };
    client.start(send);
  });
}

const decoy: FindDecoy = (_, user) => ({
  salt: secrets.hash("sha256", Buffer.from(user)).subarray(0, 24),
  iterations: 4096,
});

for (const mechanism of SCRAM_MECHANISMS) {
  const serverOf = (credential: ScramCredential): ScramServer =>
    new ScramServer(mechanism, ports, (_, user) => (user === "al=i,ce" ? credential : null), decoy, SALT);
  const login = (username: string, password: string, server: SaslServer): Promise<string | null> =>
    exchange(new ScramClient(mechanism, ports, { username, password }, new SaltedPasswords(secrets)), server);

  test(`${mechanism.name}: a login succeeds only for a known user with the right password`, async () => {
    const credential = await credentialOf(mechanism, "sésame");
    assert.equal(await login("al=i,ce", "sésame", serverOf(credential)), "al=i,ce");
    const invalid = new RegExp(`invalid credentials with SASL mechanism ${mechanism.name}`);
    await assert.rejects(login("al=i,ce", "sesame", serverOf(credential)), invalid);
    await assert.rejects(login("bob", "sésame", serverOf(credential)), invalid);
  });

  test(`${mechanism.name}: an unknown user gets a stable salt, just like a known user`, async () => {
    const credential = await credentialOf(mechanism, "x");
    const saltOf = (): string | undefined =>
      /,(s=[^,]+,i=4096)$/.exec(
        Buffer.from(serverOf(credential).evaluate(textBytes("n,,n=bob,r=abc"))).toString(),
      )?.[1];
    assert.ok(saltOf());
    assert.equal(saltOf(), saltOf());
  });

  // Until CVE-2024-56128 was fixed, Apache Kafka did not check this nonce.
  test(`${mechanism.name}: a final message with a wrong nonce is rejected, even if its proof is valid`, async () => {
    const { hash } = mechanism;
    const credential = await credentialOf(mechanism, "x");
    const clientKey = deriveClientKey(secrets, hash, await saltedPasswordOf(mechanism, "x"));
    const loginWith = (change: (nonce: string) => string, server = serverOf(credential)): string | null => {
      const clientFirst = "n=al=3Di=2Cce,r=abc";
      const serverFirst = Buffer.from(server.evaluate(textBytes(`n,,${clientFirst}`))).toString();
      const withoutProof = `c=biws,r=${change(serverFirst.slice(2, serverFirst.indexOf(",")))}`;
      const authMessage = textBytes(`${clientFirst},${serverFirst},${withoutProof}`);
      const proof = secrets.hmac(hash, credential.storedKey, authMessage).map((byte, at) => byte ^ clientKey[at]);
      server.evaluate(textBytes(`${withoutProof},p=${toBase64(proof)}`));
      return server.user;
    };
    assert.equal(loginWith(String), "al=i,ce");
    const lenient = (known = credential) => new ScramServer(mechanism, ports, () => known, decoy, SALT, null, true);
    for (const change of [() => "abc", (nonce: string) => `x${nonce}`, (nonce: string) => `${nonce}x`]) {
      assert.throws(() => loginWith(change), /invalid credentials/);
      assert.throws(() => loginWith(change, lenient()), /invalid credentials/);
    }
    const repeated = (nonce: string): string => `abc${nonce}`;
    assert.equal(loginWith(repeated, lenient()), "al=i,ce");
    assert.throws(() => loginWith(repeated), /librdkafka before 2\.6\.1.*holdfast\.scram\.legacy\.nonce\.enable/);
    const other = await credentialOf(mechanism, "y");
    for (const server of [serverOf(other), lenient(other)])
      assert.throws(() => loginWith(repeated, server), /invalid credentials/);
  });

  test(`${mechanism.name}: a client may not act as another user`, async () => {
    const credential = await credentialOf(mechanism, "x");
    assert.throws(() => serverOf(credential).evaluate(textBytes("n,a=root,n=al=3Di=2Cce,r=abc")), /authorization id/);
  });
}

// An example from RFC 7677.
test("the SCRAM-SHA-256 server signature matches the example in the RFC", async () => {
  const salt = fromBase64("W22ZaJ0SNY7soEsUEjb6gQ==") as Uint8Array;
  const derived = await new Promise<Uint8Array>((resolve) =>
    secrets.derive({ hash: "sha256", password: "pencil", salt, iterations: 4096 }, resolve),
  );
  const { serverKey } = deriveScramKeys(secrets, "sha256", derived);
  const authMessage =
    "n=user,r=rOprNGfwEbeRWgbNEkqO,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  assert.equal(
    toBase64(secrets.hmac("sha256", serverKey, textBytes(authMessage))),
    "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
  );
});

test("PLAIN: users can log in only as themselves and with their own password", async () => {
  const server = (): PlainServer => new PlainServer(new Map([["alice", "secret"]]));
  assert.equal(await exchange(new PlainClient({ username: "alice", password: "secret" }), server()), "alice");
  const rejected: readonly [string, RegExp][] = [
    ["\0alice\0wrong", /Invalid username or password/],
    ["\0bob\0secret", /Invalid username or password/],
    ["\0\0secret", /username not specified/],
    ["\0alice\0", /password not specified/],
    ["alice\0secret", /expected 3 tokens/],
    // Until CVE-2017-12610 was fixed, Apache Kafka accepted any authorization id.
    ["root\0alice\0secret", /authorization id/],
  ];
  for (const [token, reason] of rejected) assert.throws(() => server().evaluate(textBytes(token)), reason);
});
