import assert from "node:assert/strict";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { test } from "node:test";
import { certificateSubject } from "../../core/security/certificate-subject.ts";
import { CertificateAuthority } from "./certificates.ts";

const authority = new CertificateAuthority("Holdfast test CA");
const root = new X509Certificate(authority.certificate);

test("an issued certificate is valid for its hosts and signed by the authority", () => {
  const { certificate, key } = authority.issue("broker-1", ["localhost", "127.0.0.1", "::1", "fe80::a:1"]);
  const issued = new X509Certificate(certificate);
  assert.equal(issued.verify(root.publicKey), true);
  assert.equal(issued.checkIssued(root), true);
  assert.equal(issued.checkPrivateKey(createPrivateKey(key)), true);
  assert.equal(issued.checkHost("localhost"), "localhost");
  assert.equal(issued.checkHost("example.com"), undefined);
  for (const address of ["127.0.0.1", "::1", "fe80::a:1"]) assert.equal(issued.checkIP(address), address);
  assert.equal(issued.checkIP("127.0.0.2"), undefined);
  assert.equal(certificateSubject(issued.raw), "CN=broker-1");
});

test("only the authority's own certificate can issue other certificates", () => {
  assert.equal(root.ca, true);
  assert.equal(new X509Certificate(authority.issue("a", []).certificate).ca, false);
});

test("a certificate issued for a negative number of days has already expired", () => {
  const { validFrom, validTo } = new X509Certificate(authority.issue("a", ["localhost"], -1).certificate);
  assert.ok(Date.parse(validFrom) < Date.parse(validTo));
  assert.ok(Date.parse(validTo) < Date.now());
});
