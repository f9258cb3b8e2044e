import assert from "node:assert/strict";
import { test } from "node:test";
import { proxyFor } from "./proxy.ts";

test("the address's scheme selects the variable, whose login is never shown", () => {
  const environment = {
    HTTP_PROXY: "plain:3128",
    HTTPS_PROXY: "http://ignored",
    https_proxy: "http://u:p@secure:8080",
  };
  assert.equal(proxyFor("http://s3.example", environment)?.name, "the proxy plain:3128 of HTTP_PROXY");
  assert.equal(proxyFor("https://s3.example", environment)?.name, "the proxy secure:8080 of https_proxy");
  assert.equal(proxyFor("https://s3.example", { HTTP_PROXY: "plain:3128" }), null);
  for (const value of ["socks5://u:hidden@proxy", "http://u:hidden%@proxy", "http://u:hidden@"])
    assert.throws(
      () => proxyFor("https://s3.example", { HTTPS_PROXY: value }),
      /^Error: HTTPS_PROXY is invalid(?!.*hidden)/,
    );
});

test("NO_PROXY covers domains, ports and ranges, and the loopback address is never proxied", () => {
  const cases: [host: string, exceptions: string, isDirect: boolean][] = [
    ["s3.example", "*", true],
    ["a.s3.example", "other, S3.example", true],
    ["s3.example", ".example", true],
    ["s3.example", "3.example,", false],
    ["s3.example", "s3.example:443", true],
    ["s3.example:9000", "s3.example:443", false],
    ["192.0.2.7", "192.0.2.0/24", true],
    ["192.0.2.7", "198.51.100.0/24,2.7,192.0.2.0/99,::/0", false],
    ["[2001:db8::1]", "2001:db8::/32", true],
    ["[2001:db8::1]", "2001:db8::1", true],
    ["localhost", "", true],
    ["127.0.0.1:9000", "", true],
    ["[::1]", "", true],
  ];
  for (const [host, NO_PROXY, isDirect] of cases)
    assert.equal(
      proxyFor(`https://${host}/`, { HTTPS_PROXY: "proxy", NO_PROXY }) === null,
      isDirect,
      `${host} with ${NO_PROXY}`,
    );
});
