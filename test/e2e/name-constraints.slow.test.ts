import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { connect, createServer } from "node:tls";
import type { CertifiedKey } from "../../src/cluster/security/certificates.ts";
import { contexts, exchange } from "../../src/runtime/network/tls.test.support.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-constraints-"));
after(() => rmSync(folder, { recursive: true, force: true }));

interface Issued extends CertifiedKey {
  readonly file: string;
  /** The certificate, followed by those of its authorities below the root. */
  readonly chain: string;
}

let count = 0;

function certify(subject: string, issuer: Issued | null, ...extensions: string[]): Issued {
  const file = join(folder, String(count++));
  const words = [
    ..."req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes".split(" "),
    ...["-subj", subject, "-keyout", `${file}.key`, "-out", file],
    ...(issuer ? ["-CA", issuer.file, "-CAkey", `${issuer.file}.key`] : []),
    ...extensions.flatMap((each) => ["-addext", each]),
  ];
  execFileSync("openssl", words, { stdio: "pipe" });
  const [key, certificate] = [`${file}.key`, file].map((path) => readFileSync(path, "utf8"));
  return { file, key, certificate, chain: issuer ? certificate + issuer.chain : "" };
}

const LEAF = "basicConstraints=CA:FALSE";
const IN_DOMAIN = "subjectAltName=DNS:till.shop.example";
const root = certify("/CN=Company", null);
const team = certify("/CN=Shop team", root, "nameConstraints=critical,permitted;DNS:shop.example");
const broker = certify("/CN=broker", root, LEAF, "subjectAltName=IP:127.0.0.1");

function node({ key, chain }: Pick<Issued, "key" | "chain">, trusted = [root], more: Record<string, string> = {}) {
  return contexts({
    "ssl.keystore.key": key,
    "ssl.keystore.certificate.chain": chain,
    "ssl.truststore.certificates": trusted.map(({ certificate }) => certificate).join(""),
    "ssl.client.auth": "required",
    ...more,
  });
}

/** Returns whether the broker accepts the client. */
async function admits(client: Pick<Issued, "key" | "chain">, trusted = [root], more = {}): Promise<boolean> {
  const [{ status, ...rest }] = await Promise.allSettled([exchange(node(broker, trusted, more), node(client))]);
  if ("reason" in rest) assert.match(String(rest.reason), /outside the name constraints of the authority/);
  return status === "fulfilled";
}

test("an authority for one domain issues only users of that domain", async () => {
  const below = certify("/CN=Below the team", team);
  for (const [subject, issuer, extensions, expected] of [
    ["/CN=till.shop.example", team, [], true],
    ["/O=Shop/CN=Till.Shop.Example", below, [IN_DOMAIN], true],
    ["/CN=admin", root, [], true],
    ["/CN=admin", team, [], false],
    ["/CN=admin", team, [IN_DOMAIN], false],
    ["/CN=admin", below, [], false],
    ["/CN=workshop.example", team, [IN_DOMAIN], false],
    ["/CN=admin@till.shop.example", team, [], false],
    ["/CN=admin/CN=till.shop.example", team, [], false],
    ["/UID=admin", team, [], false],
  ] as const)
    assert.equal(await admits(certify(subject, issuer, LEAF, ...extensions)), expected, subject + extensions);
});

test("an authority cannot issue the names that are excluded for it", async () => {
  const other = certify("/CN=Others", root, "nameConstraints=critical,excluded;DNS:admin");
  assert.deepEqual(
    [await admits(certify("/CN=admin", other, LEAF)), await admits(certify("/CN=ann", other, LEAF))],
    [false, true],
  );
});

test("the constraints also apply if the authority is in the trust store with its root, but not if it is there alone", async () => {
  const admin = certify("/CN=admin", team, LEAF);
  assert.equal(await admits({ ...admin, chain: admin.certificate }, [root, team]), false);
  assert.equal(await admits(admin, [root], { "ssl.client.auth": "requested" }), false);
  assert.equal(await admits(admin, [team]), true);
});

test("a rejected client cannot resume its session, in which the authorities would be missing", async () => {
  const tls = node(broker);
  const server = createServer(tls.server("SSL"), (socket) => socket.end(String(socket.authorized)));
  tls.keepCurrent("SSL", server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { key, chain: cert } = certify("/CN=admin", team, LEAF);
  const options = { host: "127.0.0.1", port: (server.address() as AddressInfo).port, ca: root.certificate, key, cert };
  const answers: string[] = [];
  for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
    let session: Buffer | undefined;
    for (let attempt = 0; attempt < 2; attempt++) {
      const socket = connect({ ...options, maxVersion, session }).on("session", (each) => (session = each));
      answers.push(String(await socket.toArray()));
    }
  }
  server.close();
  assert.equal(answers.join(), "false,false,false,false");
});

test("an authority for one domain cannot pose as a broker whose host name has no dot", async () => {
  const reach = (issuer: Issued) => exchange(node(certify("/CN=localhost", issuer, LEAF)), node(broker), "localhost");
  assert.equal((await reach(root)).received, "hello");
  await assert.rejects(reach(team), /CN=localhost is outside the name constraints/);
});
