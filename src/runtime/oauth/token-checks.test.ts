import assert from "node:assert/strict";
import { test } from "node:test";
import { UnsecuredJWT } from "jose";
import { checkUnsigned } from "./token-checks.ts";

function groupsOf(claims: object, groupsClaim: string | null): unknown {
  const token = new UnsecuredJWT({ sub: "ann", ...claims }).setExpirationTime("1h").encode();
  const rules = { userClaim: "sub", scopeClaim: "scope", requiredScopes: [], clockSkewMs: 0, groupsClaim };
  const verdict = checkUnsigned(token, { kind: "unsigned", ...rules });
  return "problem" in verdict ? "rejected" : (verdict.groups ?? []);
}

test("groups come only from the configured claim, which may be nested, a single name or absent", () => {
  assert.deepEqual(groupsOf({ groups: ["a"] }, null), []);
  assert.deepEqual(groupsOf({ groups: "a, b" }, "groups"), ["a, b"]);
  assert.deepEqual(groupsOf({ realm: { roles: ["a", "b"] } }, "realm.roles"), ["a", "b"]);
  assert.deepEqual(groupsOf({ "https://example.com/teams": ["a"] }, "https://example.com/teams"), ["a"]);
  assert.deepEqual(groupsOf({}, "constructor.name"), []);
});

test("a token is rejected if its groups cannot be determined", () => {
  for (const claims of [
    { groups: [1] },
    { groups: {} },
    { groups: Array(1001).fill("a") },
    { _claim_names: { groups: "src1" } },
  ])
    assert.equal(groupsOf(claims, "groups"), "rejected");
});
