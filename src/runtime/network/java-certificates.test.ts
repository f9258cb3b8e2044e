// Certificates that Java accepts, and that OpenSSL rejects with its usual settings.
import assert from "node:assert/strict";
import { test } from "node:test";
import { CertificateAuthority, type CertifiedKey } from "../../cluster/security/certificates.ts";
import { nextStep } from "./store-replacement.ts";
import { contexts, exchange } from "./tls.test.support.ts";

/** A root with the extended key usage serverAuth only, valid for 100 years. */
const FOR_SERVERS = {
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgBjmd5GqA8T5G83mZ
ojE+vGffKu2hnVj4nbW2yKNIMWGhRANCAATqamhU4ZlLsnHKnB9SBFQEfRLLjcoG
K616Irh7OOFKjh6yqWTrOzbo4MwCfG29dNiFV9sk8CmOYybdC8a8enjp
-----END PRIVATE KEY-----
`,
  certificate: `-----BEGIN CERTIFICATE-----
MIIBTzCB9qADAgECAhRzx2uBCWkI1mM/7AsPFtJ5DjFIkzAKBggqhkjOPQQDAjAS
MRAwDgYDVQQDDAdzZXJ2ZXJzMCAXDTI3MDEwNDE0NDc1MloYDzIxMjYxMjExMTQ0
NzUyWjASMRAwDgYDVQQDDAdzZXJ2ZXJzMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcD
QgAE6mpoVOGZS7JxypwfUgRUBH0Sy43KBiuteiK4ezjhSo4esqlk6zs26ODMAnxt
vXTYhVfbJPApjmMm3QvGvHp46aMoMCYwDwYDVR0TAQH/BAUwAwEB/zATBgNVHSUE
DDAKBggrBgEFBQcDATAKBggqhkjOPQQDAgNIADBFAiAX6WrkeI3igr0SnMUQYPOk
LFUh/cu41On3iYAy4MckUQIhALPdU632wc1r66VW/wGw3qGt8edxv3smu3DGZDZK
8g3q
-----END CERTIFICATE-----
`,
};
/** Self-signed, with a key on the curve P-521. */
const WIDE = {
  key: `-----BEGIN PRIVATE KEY-----
MIHuAgEAMBAGByqGSM49AgEGBSuBBAAjBIHWMIHTAgEBBEIBC/GOY3iLefMLN+4T
OdaqCP3IKBINgyDBWpb+SOS2kfbPvCCN92F5VmAECxE8H6wuxJMLKTIuLbxEWz2o
PxYqKxehgYkDgYYABADUIjTH1bHVjq5DE09E6fxitS7vB2xLlQbQiixGcngkemNz
Glel3C1dNBy3R9qDtfTdVubX2kGUlegpehFT3XOihAE+qva2Yvl+xXSl8MuktnTg
NOb7eu11Rjcii5aseNvgjJRYB02bY5mFlfFP/ZxMzSNFEBrT+lBj88tS98IE1AhA
NQ==
-----END PRIVATE KEY-----
`,
  certificate: `-----BEGIN CERTIFICATE-----
MIIB/DCCAV6gAwIBAgIUcpK+GDBCDSnoFs3SqmHfGSivTE4wCgYIKoZIzj0EAwIw
DzENMAsGA1UEAwwEd2lkZTAgFw0yNzAxMDQxNDQ3NTJaGA8yMTI2MTIxMTE0NDc1
MlowDzENMAsGA1UEAwwEd2lkZTCBmzAQBgcqhkjOPQIBBgUrgQQAIwOBhgAEANQi
NMfVsdWOrkMTT0Tp/GK1Lu8HbEuVBtCKLEZyeCR6Y3MaV6XcLV00HLdH2oO19N1W
5tfaQZSV6Cl6EVPdc6KEAT6q9rZi+X7FdKXwy6S2dOA05vt67XVGNyKLlqx42+CM
lFgHTZtjmYWV8U/9nEzNI0UQGtP6UGPzy1L3wgTUCEA1o1MwUTAdBgNVHQ4EFgQU
Y5yw6/J8cm/D5ZwbaAsvMMZ66nwwHwYDVR0jBBgwFoAUY5yw6/J8cm/D5ZwbaAsv
MMZ66nwwDwYDVR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgOBiwAwgYcCQgF6Ba4R
hfN8dtR6yAASrBnyDVr+ulT6y9LfEgjkjy2v5QrHL2B7OZEiS3J69BL5oZiLFvlA
TItSH4mxvKt2HV09SgJBbT1q2MQ3GMa5ikMHfVk1SvW1ShovkRAnxFPyThBALEN2
j3GwC7rvAkEy7m1+6+/TSZ7+q058ze0VExn2+CxKqvU=
-----END CERTIFICATE-----
`,
};

const authority = new CertificateAuthority("servers", FOR_SERVERS.key);
const broker = authority.issue("broker", ["127.0.0.1"]);

function node({ key, certificate }: CertifiedKey, trusted: string, more: Record<string, string> = {}) {
  return contexts({
    "ssl.keystore.key": key,
    "ssl.keystore.certificate.chain": certificate,
    "ssl.truststore.certificates": trusted,
    "ssl.client.auth": "required",
    ...more,
  });
}

test("a root with only serverAuth vouches for its clients, and for no others", async () => {
  const server = node(broker, FOR_SERVERS.certificate);
  const connect = (client: CertifiedKey) => exchange(server, node(client, FOR_SERVERS.certificate));
  const alice = authority.issue("alice", []);
  assert.equal((await connect(alice)).subject, "CN=alice");
  assert.equal(
    (await connect({ ...alice, certificate: alice.certificate + FOR_SERVERS.certificate })).subject,
    "CN=alice",
  );
  await assert.rejects(connect(new CertificateAuthority("servers").issue("alice", [])));
});

test("such a root keeps its clients while the nodes change to another authority", () => {
  const next = new CertificateAuthority("next");
  const before = node(broker, FOR_SERVERS.certificate).server("SSL");
  const { ca } = nextStep(before, node(next.issue("broker", ["127.0.0.1"]), next.certificate).server("SSL"));
  assert.deepEqual(ca, [...(before.ca as string[]), next.certificate]);
});

test("a client's key may be on P-521 with TLS 1.2", async () => {
  const trusted = authority.certificate + WIDE.certificate;
  const client = node(WIDE, trusted, { "ssl.enabled.protocols": "TLSv1.2" });
  assert.equal((await exchange(node(broker, trusted), client)).subject, "CN=wide");
});
