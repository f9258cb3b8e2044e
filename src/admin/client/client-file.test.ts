import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { Failure } from "../../runtime/failure.ts";
import type { ClientRuntime } from "./client-runtime.ts";
import { runtimeFromFile } from "./client-security.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-client-file-"));
after(() => rmSync(folder, { recursive: true, force: true }));

const SECRET = "canary";
const JAAS = `org.apache.kafka.common.security.plain.PlainLoginModule required username="shop" password="${SECRET}";`;
const JAVA = ["security.protocol=SASL_SSL", "sasl.mechanism=PLAIN", `sasl.jaas.config=${JAAS}`];
const LIBRDKAFKA = [
  "security.protocol=sasl_ssl",
  "sasl.mechanisms=PLAIN",
  "sasl.username=shop",
  `sasl.password=${SECRET}`,
];

function read(content: string | Uint8Array): ClientRuntime {
  const path = join(folder, "client.conf");
  writeFileSync(path, content);
  return runtimeFromFile(path);
}

/** Returns the error for a file, or null if the file gives the whole login, with TLS. */
function errorFor(content: string | Uint8Array): string | null {
  try {
    const { httpLogin } = read(content);
    assert.deepEqual([httpLogin?.userInfo, httpLogin?.tls !== undefined], [`shop:${SECRET}`, true], String(content));
    return null;
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const text = `${error.message} ${error.advice}`;
    assert.doesNotMatch(text, new RegExp(SECRET));
    return text;
  }
}

test("a file works with spaces at the ends of its lines, in any of Windows' encodings", () => {
  for (const lines of [JAVA, LIBRDKAFKA]) {
    const text = `\ufeff${lines.map((line) => `  ${line.replace("=", " = ")} \t\r\n`).join("")}`;
    for (const encoding of ["utf8", "utf16le"] as const) assert.equal(errorFor(Buffer.from(text, encoding)), null);
  }
});

test("a file may have its login in both forms, and its mechanism in lower case", () => {
  assert.equal(errorFor([...JAVA, ...LIBRDKAFKA].join("\n").replaceAll("=PLAIN", "=plain")), null);
});

test("a file may be shared with other programs", () => {
  const others = [
    ...["[default]", "acks=all", "session.timeout.ms=45000", "spring.datasource.password=x", "server.ssl.enabled=true"],
    ...["basic.auth.credentials.source=USER_INFO", "basic.auth.user.info=a:b", "schema.registry.url=https://registry"],
    ...["schema.registry.ssl.truststore.type=PEM", "ssl.endpoint.identification.algorithm=https", "ssl.key.location="],
    ...JAVA.map((line) => `producer.${line}`),
  ];
  assert.equal(errorFor([...others, ...JAVA].join("\n")), null);
  assert.equal(read("client.id=tls\nssl.endpoint.identification.algorithm=\ndb.password=x").hasCredentials, undefined);
});

for (const [text, message] of [
  ["acks=1\nsecurity_protocol='SSL',", /line 2: security_protocol looks like .* Write it as security\.protocol=VALUE/],
  ["spring.kafka.properties.security.protocol=SSL", /line 1: spring.* Write it as security\.protocol=/],
  ["export KAFKA_SECURITY_PROTOCOL=SSL", /line 1: KAFKA_SECURITY_PROTOCOL looks like/],
  ["SecurityProtocol=SaslSsl", /line 1: SecurityProtocol looks like/],
  ["'security.protocol': 'SSL',", /line 1: security\.protocol looks like .*without quotes/],
  ["protocol=SASL_SSL", /line 1: protocol looks like/],
  [`password=${SECRET}`, /line 1: .* looks like a security setting/],
  ["security.protocol=SSL\nssl_cafile=ca.pem", /line 2: .* Write it as ssl\.ca\.location=/],
  ["security.protocol=SSL\nspring.kafka.ssl.trust-store-location=ca.p12", /line 2: .* as ssl\.truststore\.location=/],
  ["security.protocol=SSL\nssl.trustore.location=ca.pem", /line 2: .* as ssl\.truststore\.location=/],
  ["schema.registry.ssl.trustore.location=ca.pem", /line 1: .* as schema\.registry\.ssl\.truststore\.location=/],
  ["security.protocol=SSL\nssl.crl.location=crl.pem", /line 2: ssl\.crl\.location is not supported/],
  ["security.protocol=SSL\nssl.engine.factory.class=com.shop.Pins", /line 2: .* names a Java class/],
  [JAVA.slice(1).join("\n"), /line 1: sasl\.mechanism would be ignored, because security\.protocol is not set/],
  [
    `security.protocol=SSL\n${JAVA[2]}`,
    /line 2: sasl\.jaas\.config would be ignored, because security\.protocol is SSL/,
  ],
  ["security.protocol=PLAINTEXT\nssl.ca.location=ca.pem", /line 2: ssl\.ca\.location would be ignored/],
  ["security.protocol=SSL\n\nssl.ca.location=none.pem", /line 3: ssl\.ca\.location=none\.pem: the file does not exist/],
  ["security.protocol=SSL\nssl.ca.pem=text", /line 2: ssl\.ca\.pem: it has no certificate/],
  [LIBRDKAFKA.join(" "), /line 1: security\.protocol=SASL_SSL …: it must be one of/],
  [JAVA.join("\n").replace("required ", "required\n"), /line [34]: /],
  [[...JAVA, "sasl.username=admin"].join("\n"), /line 4: sasl\.username would be ignored, because sasl\.jaas\.config/],
  [LIBRDKAFKA.slice(0, 3).join("\n"), /line 3: sasl\.username is set, but sasl\.password is missing/],
  ["request.timeout.ms=30s", /line 1: request\.timeout\.ms=30s: it must be a whole number of milliseconds/],
  [`{"security.protocol": "SSL", "sasl.password": "${SECRET}"}`, /seems to be JSON/],
  ["kafka:\n  security:\n    protocol: SSL", /seems to be YAML/],
  [`KafkaClient {\n  ${JAAS}\n};`, /seems to be a JAAS file/],
  [`-----BEGIN PRIVATE KEY-----\n${SECRET}\n`, /seems to be a PEM file/],
] as const) {
  test(`the error for ${JSON.stringify(text.slice(0, 80))} names the line or the format, but no secret`, () => {
    assert.match(errorFor(text) ?? "accepted", message);
  });
}

test("a file in which one name is respelled gives the whole login, or an error with a line", () => {
  const random = new SeededRandom(7);
  const pick = <T>(items: readonly T[]): T => items[random.below(items.length)];
  const respellings: readonly ((name: string, at: number) => string)[] = [
    (name) => name.toUpperCase(),
    (name) => name.replaceAll(".", pick(["_", "-", ""])),
    (name) => name.replace(/\.(\w)/g, (_, letter: string) => letter.toUpperCase()),
    (name) => `${pick(["kafka.", "spring.kafka.properties.", "KAFKA_", "export ", "-X ", "\u200b", "\u00a0"])}${name}`,
    (name) => `"${name}"`,
    (name, at) => name.slice(0, at) + name.slice(at + 1),
    (name, at) => name.slice(0, at) + name[at] + name.slice(at),
  ];
  for (let round = 0; round < 400; round++) {
    const lines = [...pick([JAVA, LIBRDKAFKA])];
    const at = random.below(lines.length);
    lines[at] = lines[at].replace(/^[^=]+/, (name) => pick(respellings)(name, random.below(name.length)));
    const error = errorFor(lines.join("\n"));
    if (error !== null) assert.match(error, new RegExp(`client\\.conf, line ${at + 1}: `), lines[at]);
  }
});

test("a client's timeouts are read under Java's and librdkafka's names", () => {
  assert.deepEqual(read("request.timeout.ms=7\ndefault.api.timeout.ms=9 ").timeouts, { requestMs: 7, totalMs: 9 });
  assert.equal(read([...LIBRDKAFKA, "socket.timeout.ms=8"].join("\n")).timeouts?.requestMs, 8);
});
