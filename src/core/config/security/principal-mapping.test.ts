import assert from "node:assert/strict";
import { test } from "node:test";
import { PrincipalMapping } from "./principal-mapping.ts";

function mapSubject(rules: string, subject: string): string | null {
  const mapping = PrincipalMapping.parse(rules);
  assert.ok(mapping instanceof PrincipalMapping, String(mapping));
  return mapping.nameOf(subject);
}

// The example rules in Apache Kafka's documentation.
const RULES =
  "RULE:^CN=(.*?),OU=ServiceUsers.*$/$1/, RULE:^CN=(.*?),OU=(.*?),O=(.*?),L=(.*?),ST=(.*?),C=(.*?)$/$1@$2/L, RULE:^.*[Cc][Nn]=([a-zA-Z0-9.]*).*$/$1/L, DEFAULT";

test("the first rule that matches the whole subject determines the user name", () => {
  assert.equal(
    mapSubject(RULES, "CN=serviceuser,OU=ServiceUsers,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"),
    "serviceuser",
  );
  assert.equal(mapSubject(RULES, "CN=adminUser,OU=Admin,O=Unknown,L=Unknown,ST=Unknown,C=Unknown"), "adminuser@admin");
  assert.equal(mapSubject(RULES, "OU=None"), "OU=None");
  assert.equal(mapSubject("DEFAULT", "CN=$1\n\\,é"), "CN=$1\n\\,é");
  assert.equal(mapSubject("RULE:^CN=(.*?)$/$1$2/U", "CN=alice"), "ALICE$2");
  assert.equal(mapSubject("RULE:^CN=(.*?)$/a\\/$1/", "CN=alice"), "a/alice");
  assert.equal(mapSubject("RULE:(?i)cn=(.*)/$1/", "CN=alice"), "alice");
});

test("a subject that matches no rule gets no user name", () => {
  assert.equal(mapSubject("RULE:^CN=(.*?),OU=x$/$1/", "CN=alice"), null);
});

test("an invalid rule is rejected with a message that shows the expected syntax", () => {
  for (const rules of ["DEFAULT2", "RULE:a", "RULE:a/b/X", "CN=(.*)"]) {
    assert.match(String(PrincipalMapping.parse(rules)), /RULE:PATTERN/, rules);
  }
  assert.match(String(PrincipalMapping.parse("RULE:(?<a/b/")), /regular expression/);
});

test("as in Apache Kafka, a doubled comma is no rule", () => {
  const mapping = PrincipalMapping.parse("RULE:^CN=(.*)$/$1/L,,DEFAULT") as PrincipalMapping;
  assert.deepEqual([mapping.nameOf("CN=Ann"), mapping.nameOf("O=Shop")], ["ann", "O=Shop"]);
});

test("rules in Java's dialect give the names that Apache Kafka 4.3.1 gives", () => {
  for (const [rules, subject, name] of [
    ["RULE:^CN=a(\\p{Alpha}+)$/a-$1/", "CN=abc", "a-bc"],
    ["RULE:^CN=([\\p{Lower}\\p{Digit}]+)$/$1/", "CN=ab1", "ab1"],
    [`RULE:^CN=h(?<n>.*)$/h-\${n}/`, "CN=hy", "h-y"],
    ["RULE:^CN=p(\\S+)$/p-$1/", "CN=pa\u00a0b", "p-a\u00a0b"],
    ["RULE:(CN=l.*)?/l-$1/", "CN=lz", "l-CN=lzl-"],
    ["RULE:CN=f(.*?)/f-$1/", "CN=foo", "f-oo"],
    ["RULE:^CN=(n)(.*)$/$12/", "CN=no", "n2"],
    ["RULE:^CN=(g)(.*)$/g-$2$3/", "CN=go", "g-o$3"],
    ["RULE:\\ACN=\\Qa.b\\E(.*)\\z/x$1/", "CN=a.bc", "xc"],
    ["RULE:^CN=([]a]+)$/$1$0/", "CN=a]", "a]CN=a]"],
  ])
    assert.equal(mapSubject(rules, subject), name, rules);
});

test("a pattern that would mean something else here is rejected", () => {
  for (const pattern of ["\\p{L}+", "\\h", "[a-z&&[^b]]", "[a[b]]", "\\x{41}", "\\0101"])
    assert.match(String(PrincipalMapping.parse(`RULE:${pattern}/a/`)), /is not supported/, pattern);
  assert.match(String(PrincipalMapping.parse(`RULE:(?<a>.*)/\${b}/`)), /has no group b/);
});
