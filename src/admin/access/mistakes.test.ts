import assert from "node:assert/strict";
import { test } from "node:test";
import { principalMistake, resourceMistake } from "./mistakes.ts";

test("a principal that would match nobody is refused with the reason", () => {
  for (const principal of ["User:bob", "User:*", "Group:a b", "User:CN=bob, O=Shop", "Role:admin"])
    assert.equal(principalMistake(principal), null, principal);
  for (const [principal, reason] of [
    ["bob", /TYPE:NAME/],
    ["user:carl", /exactly User, as in User:carl/],
    [" Group:a", /exactly Group/],
    ["User:bob ", /"bob " begins or ends with whitespace/],
    ["User: bob", /whitespace/],
    ["User:shop-*", /no pattern/],
  ] as const)
    assert.match(principalMistake(principal) ?? "", reason);
});

test("a resource name that would match nothing is refused with the reason", () => {
  const mistake = (line: string): string => {
    const [resourceType, patternType, resourceName] = line.split("|");
    return resourceMistake({ resourceType, patternType, resourceName }) ?? "";
  };
  for (const line of ["topic|literal|*", "topic|prefixed|shop.", "topic|prefixed|.", "group|literal|a b"])
    assert.equal(mistake(line), "", line);
  for (const [line, reason] of [
    ["topic|literal|shop.*", /use a prefixed entry for "shop\."/],
    ["group|prefixed|shop*", /use a prefixed entry for "shop"/],
    ["topic|prefixed|*", /a literal entry for \* alone/],
    ["group|literal|billing ", /whitespace/],
    ["topic|literal|a,b", /No topic can match/],
  ] as const)
    assert.match(mistake(line), reason);
});
