import assert from "node:assert/strict";
import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { CertificateAuthority } from "../../cluster/security/certificates.ts";
import { certificateFindings } from "../../core/server/health/resource-findings.ts";
import { LinkedStores } from "./linked-stores.ts";
import { contexts, exchange } from "./tls.test.support.ts";

const skip = process.platform === "win32" && "symbolic links need a privilege on Windows";
const authority = new CertificateAuthority("CA");

function secretOf(issuer: CertificateAuthority, trusted = issuer) {
  const { key, certificate } = issuer.issue("broker", ["127.0.0.1"]);
  return { "tls.key": key, "tls.crt": certificate, "both.pem": key + certificate, "ca.crt": trusted.certificate };
}

/** Returns a node whose stores are in a Secret volume, which `update` changes as a kubelet does. */
function nodeWith(context: TestContext, secret: Record<string, string>, location = ".", properties = {}) {
  const volume = mkdtempSync(join(tmpdir(), "holdfast-secret-"));
  context.after(() => rmSync(volume, { recursive: true }));
  const update = (files: Record<string, string>): void => {
    const version = mkdtempSync(join(volume, "..version"));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(version, name), text);
    symlinkSync(version, join(volume, "..data_tmp"));
    renameSync(join(volume, "..data_tmp"), join(volume, "..data"));
  };
  update(secret);
  for (const name of Object.keys(secret)) symlinkSync(join("..data", name), join(volume, name));
  const stores = contexts({
    "ssl.keystore.location": join(volume, location),
    "ssl.truststore.location": join(volume, "ca.crt"),
    ...properties,
  });
  const errors: unknown[] = [];
  const links = new LinkedStores(stores, { info() {}, error: (_, fields) => errors.push(fields?.reason) });
  const findings = (): string => [...certificateFindings(1, stores, Date.now())].map(({ message }) => message).join();
  return { stores, links, errors, update, findings };
}

test("a key store that is a folder needs the files of a Secret", { skip }, (context) => {
  assert.throws(() => nodeWith(context, { "ca.crt": authority.certificate }), /tls\.key: the file does not exist/);
});

for (const [kind, location] of Object.entries({ folder: ".", file: "both.pem" }))
  test(`a key store that is a ${kind} of a Secret volume follows each usable renewal`, { skip }, async (context) => {
    const { stores, links, errors, update, findings } = nodeWith(context, secretOf(authority), location);
    const assertPresents = async (secret: Record<string, string>): Promise<void> => {
      await links.check();
      assert.equal(stores.server("SSL").cert, secret["tls.crt"]);
    };
    const [renewed, last] = [secretOf(authority), secretOf(authority)];
    update(renewed);
    await assertPresents(renewed);
    update(secretOf(new CertificateAuthority("another CA"), authority));
    await assertPresents(renewed);
    await assertPresents(renewed);
    assert.match(findings(), /^Node 1 does not use its new certificate .* other nodes would not trust it/);
    update(last);
    await assertPresents(last);
    assert.equal(findings(), "");
    assert.equal(errors.length, 1);
  });

test("nodes that are a step apart trust each other all the way to a new authority key", { skip }, async (context) => {
  const properties = {
    "ssl.client.auth": "required",
    listeners: "SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093,APPS://127.0.0.1:9094",
    "listener.security.protocol.map": "SSL:SSL,CONTROLLER:PLAINTEXT,APPS:SSL",
  };
  const [before, after] = [secretOf(authority), secretOf(new CertificateAuthority("CA"))];
  const [early, late, forgotten] = [1, 2, 3].map(() => nodeWith(context, before, ".", properties));
  const restarted = nodeWith(context, after, ".", properties);
  const meet = async (one: typeof early, other: typeof early): Promise<void> => {
    await exchange(one.stores, other.stores);
    await exchange(other.stores, one.stores);
  };
  const steps = [];
  for (const node of [early, late, early, late, early, late]) {
    node.update(after);
    const pauseMs = await node.links.check();
    await meet(early, late);
    assert.equal(node.stores.server("APPS").cert, after["tls.crt"]);
    if (node === early) steps.push([pauseMs, node.findings().split(": ").at(-1)]);
  }
  assert.deepEqual(steps, [
    [120_000, "the other nodes first get time to trust its authority."],
    [120_000, ""],
    [5000, ""],
  ]);
  await meet(early, restarted);
  await assert.rejects(exchange(forgotten.stores, early.stores));
});
