import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { Validator } from "@cfworker/json-schema";
import { SEED_ACL_FIELDS } from "./seed-access.ts";
import { FILE_FIELDS, parseSeed, readClusterFile, TOPIC_FIELDS } from "./seed-file.ts";
import { yamlToJson } from "./seed-yaml.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-yaml-"));
after(() => rmSync(folder, { recursive: true }));

const FILE = `# The shop
owns: [shop.]
topics:
  - name: shop.orders
    protected: true
    configs: &kept
      retention.ms: 9223372036854775807
      preallocate: false
    records: [{ key: 007, value: { id: 9007199254740993, price: 1.50 } }]
  - name: shop.refunds
    configs: { <<: *kept, cleanup.policy: compact }
users:
  billing: { env: BILLING_PASSWORD }
acls:
  - { user: billing, operation: [read, write], topic: shop., prefixed: true }
quotas:
  - { user: billing, clientId: "*", limits: { producer_byte_rate: 1024 } }
`;

function read(name: string, text: string | Uint8Array) {
  writeFileSync(join(folder, name), text);
  return readClusterFile(join(folder, name), name);
}

test("YAML keeps the digits of its numbers, and can share configs", () => {
  const { topics, acls, users } = parseSeed(yamlToJson(FILE), ".", { BILLING_PASSWORD: "secret" });
  const kept = { "retention.ms": "9223372036854775807", preallocate: "false" };
  assert.deepEqual(
    topics.map(({ configs }) => configs),
    [
      { ...kept, "holdfast.protected": "true" },
      { ...kept, "cleanup.policy": "compact" },
    ],
  );
  const [{ key, value }] = topics[0].records;
  assert.deepEqual(
    [key, value].map((bytes) => Buffer.from(bytes ?? []).toString()),
    ["007", '{"id":9007199254740993,"price":1.50}'],
  );
  assert.deepEqual(
    acls.map(({ operation }) => operation),
    ["read", "write"],
  );
  assert.deepEqual([...users], [["billing", "secret"]]);
});

test("a file that Windows has saved gives the same result", async () => {
  const { wanted } = await read("plain.yaml", FILE);
  const saved = `\ufeff${FILE.replaceAll("\n", "\r\n")}`;
  for (const text of [saved, Buffer.from(saved, "utf16le")])
    assert.deepEqual((await read("SAVED.YML", text)).wanted, wanted);
});

test("an error names its line, in YAML and JSON, but no password", async () => {
  const json = JSON.stringify(JSON.parse(yamlToJson(FILE)), null, "\t");
  const lineOf = (text: string, word: string) => text.split("\n").findIndex((line) => line.includes(word)) + 1;
  for (const [name, text] of [
    ["a.yaml", FILE],
    ["a.json", json],
  ]) {
    const misspelt = text.replace("protected", "protectd");
    await assert.rejects(read(name, misspelt), {
      message: new RegExp(`^${name}, line ${lineOf(text, "protected")}: .*protectd`),
    });
  }
  await assert.rejects(read("a.yaml", FILE.replace("write", "wirte")), {
    message: /^a.yaml, line 15: acls\[0\].operation is "wirte"/,
  });
  for (const password of ["@canary", "*canary", '"canary', "!canary x", "canary: x", "|canary"])
    await assert.rejects(
      read("a.yaml", `users:\n  shop: ${password}\n`),
      { message: /^a.yaml: invalid YAML(?!.*canary)/ },
      password,
    );
  await assert.rejects(read("a.yaml", "topics: []\ntopics: []\n"), {
    message: /at line 2, column 1 \(duplicate key\)/,
  });
  await assert.rejects(read("a.yaml", "topics: []\n---\nacls: []\n"), {
    message: /at line 2, column 1 \(multiple docs\)/,
  });
  await assert.rejects(read("a.yaml", ""), { message: /it must be an object/ });
});

test("the JSON Schema has the parser's fields, and agrees with it", () => {
  const schema = JSON.parse(readFileSync(join(import.meta.dirname, "../../../seed-file.schema.json"), "utf8"));
  const { topic, acl } = schema.definitions;
  for (const [{ properties }, fields] of [
    [schema, FILE_FIELDS],
    [topic, TOPIC_FIELDS],
    [acl, SEED_ACL_FIELDS],
  ])
    assert.deepEqual(Object.keys(properties).sort(), fields.toSorted());
  const validator = new Validator(schema);
  const isValid = (text: string) => validator.validate(JSON.parse(yamlToJson(text))).valid;
  assert.ok(isValid(FILE));
  for (const [right, wrong] of [
    ["protected: true", "protected: 1"],
    ["write", "wirte"],
    ["env:", "variable:"],
    ["1024", "0"],
    ["[shop.]", "[shop.*]"],
  ]) {
    const text = FILE.replace(right, wrong);
    assert.throws(() => parseSeed(yamlToJson(text)), { name: "HoldfastError" }, wrong);
    assert.ok(!isValid(text), wrong);
  }
});
