import assert from "node:assert/strict";
import { test } from "node:test";
import { certificateSubject } from "./certificate-subject.ts";

/** A certificate with an unusual subject, created with OpenSSL. */
const CERTIFICATE =
  "MIIChDCCAiugAwIBAgIUO1kTAwcuv3guKPWqocCz6r8xloowCgYIKoZIzj0EAwIwgZcxFzAVBgoJkiaJk/IsZAEZFgdleGFtcGxlMQswCQYDVQQG" +
  "EwJERTEVMBMGA1UECgwMYSwgYj1jIzs8ZD5cMRwwCAYDVQQLDAF4MBAGCgmSJomT8ixkAQEMAnUxMRQwEgYJKoZIhvcNAQkBFgVhQGIuYzEOMAwG" +
  "A1UEBwwFS8O2bG4xFDASBgNVBAMMCyBhbGljZSAicSIgMB4XDTI2MTIyNDA0MTEzMVoXDTM2MTIyMTA0MTEzMVowgZcxFzAVBgoJkiaJk/IsZAEZ" +
  "FgdleGFtcGxlMQswCQYDVQQGEwJERTEVMBMGA1UECgwMYSwgYj1jIzs8ZD5cMRwwCAYDVQQLDAF4MBAGCgmSJomT8ixkAQEMAnUxMRQwEgYJKoZI" +
  "hvcNAQkBFgVhQGIuYzEOMAwGA1UEBwwFS8O2bG4xFDASBgNVBAMMCyBhbGljZSAicSIgMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEQUWlsv9/" +
  "t60ntuYTzeZ7/c/9IJ1232uXQQ7DbyPnDkPsb6k0KSC9mRO0cdzrz1Yuqs5XGOfAmUTp+ThJl63Kp6NTMFEwHQYDVR0OBBYEFOq6pnFUnD3Hjpo2" +
  "z9HH9e66OKpGMB8GA1UdIwQYMBaAFOq6pnFUnD3Hjpo2z9HH9e66OKpGMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIgVTgWY64H" +
  "eJXeqBdleprDuVCCTjc1kDlYeVwgHlgBoAQCIECPnAdWrXP1vjHfcTQzk21Dq6N4GCOKjIBkvp4An9Ib";

test("a certificate's subject is returned in Java's format, which ACLs and mapping rules rely on", () => {
  assert.equal(
    certificateSubject(Buffer.from(CERTIFICATE, "base64")),
    // Output of Java's X500Principal.getName() for the same certificate.
    String.raw`CN=\ alice \"q\"\ ,L=Köln,1.2.840.113549.1.9.1=#16056140622e63,OU=x+UID=u1,O=a\, b\=c\#\;\<d\>\\,C=DE,DC=example`,
  );
});
