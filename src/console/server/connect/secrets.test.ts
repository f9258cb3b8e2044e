import assert from "node:assert/strict";
import { test } from "node:test";
import { HIDDEN, shownConfigValue } from "./secrets.ts";

const NO_PASSWORDS: ReadonlySet<string> = new Set();
const isHidden = (name: string): boolean => shownConfigValue(name, "canary", NO_PASSWORDS) === HIDDEN;
const reference = (key: string): string => `\${file:/run/shop.properties:${key}}`;

test("a config whose name suggests a secret is hidden", () => {
  const names = [
    ...["api.key", "aws.secret.access.key", "ssl.keystore.key", "azure.accountKey", "LICENSE_KEY", "keyfile"],
    ...["cosmos.primary.key", "dbpass", "ssl.key.password", "key.converter.basic.auth.user.info", "sasl.jaas.config"],
  ];
  assert.deepEqual(
    names.filter((name) => !isHidden(name)),
    [],
  );
});

test("a config about records' keys, or about where a secret comes from, is shown", () => {
  const names = [
    ...["message.key.columns", "transforms.outbox.table.field.event.key", "key.converter", "output.format.key"],
    ...["key.subject.name.strategy", "basic.auth.credentials.source", "s3.credentials.provider.class"],
    ...["sasl.oauthbearer.token.endpoint.url", "proxy.bypass.hosts", "text.tokenizer"],
  ];
  assert.deepEqual(names.filter(isHidden), []);
});

test("a reference to a config provider is shown, unless a secret is next to it", () => {
  const shown = (name: string, value: string): string => shownConfigValue(name, value, new Set(["login"]));
  for (const [name, value] of [
    ["login", reference("pw")],
    ["database.password", reference("pw")],
    ["use.token", "true"],
    ["url", `jdbc:postgresql://db/shop?password=${reference("pw")}&ssl=true`],
    ["url", `mongodb://${reference("user")}:${reference("pw")}@db/shop`],
  ])
    assert.equal(shown(name, value), value);
  assert.equal(shown("database.password", `${reference("pw")}canary`), HIDDEN);
  assert.equal(shown("url", `mongodb://${reference("user")}:canary@db`), `mongodb://${reference("user")}:${HIDDEN}@db`);
});
