import assert from "node:assert/strict";
import { test } from "node:test";
import { type JaasEntry, parseJaas } from "../../core/config/security/jaas.ts";
import { parseClientProperties } from "./client-file.ts";
import { inJavaForm } from "./client-properties.ts";

const PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const FILES: Readonly<Record<string, string>> = {
  "jaas.conf": `KafkaServer { ${PLAIN} username=b password=b; }; KafkaClient { ${PLAIN} username=shop password=secret; };`,
  "login.properties": "pw=secret",
  "ca.pem": "the authority",
  "client.key": "the key",
  "certs/0a1b2c3d.0": "one authority",
  "certs/0a1b2c3d.1": "another",
  "certs/retired.pem": "not trusted",
};
const FOLDERS: Readonly<Record<string, string[]>> = {
  certs: Object.keys(FILES).filter((path) => path.startsWith("certs/")),
  unhashed: ["certs/retired.pem"],
};

function translate(text: string, environment: Record<string, string> = {}): Map<string, string> {
  const given = parseClientProperties(`security.protocol=sasl_ssl\n${text}`, "client.properties");
  const read = (path: string) => (path in FILES ? { text: FILES[path] } : { problem: "the file does not exist" });
  const list = (path: string) => FOLDERS[path] ?? null;
  return inJavaForm(given, { read, list, environment }, (message) => new Error(message));
}

test("a client's login may be in librdkafka's form, in a JAAS file or behind a config provider", () => {
  const provider =
    "config.providers=f\nconfig.providers.f.class=org.apache.kafka.common.config.provider.FileConfigProvider";
  for (const properties of [
    translate("sasl.mechanisms=PLAIN\nsasl.username=shop\nsasl.password=secret"),
    translate("sasl.mechanism=PLAIN", { KAFKA_OPTS: "-Djava.security.auth.login.config=jaas.conf" }),
    translate(
      `sasl.mechanism=PLAIN\n${provider}\nsasl.jaas.config=${PLAIN} username=shop password="$\{f:login.properties:pw}";`,
    ),
  ]) {
    const { options } = parseJaas(properties.get("sasl.jaas.config") ?? "") as JaasEntry;
    assert.deepEqual([properties.get("sasl.mechanism"), ...options.values()], ["PLAIN", "shop", "secret"]);
  }
  assert.throws(() => translate("sasl.mechanism=PLAIN"), /PLAIN needs sasl.jaas.config, or sasl.username and/);
});

test("librdkafka's certificate files are read", () => {
  const properties = translate("ssl.ca.location=ca.pem\nssl.key.location=client.key");
  assert.deepEqual(
    [properties.get("ssl.truststore.certificates"), properties.get("ssl.keystore.key")],
    ["the authority", "the key"],
  );
  assert.throws(() => translate("ssl.key.location=none.key"), /ssl.key.location=none.key: the file does not exist/);
});

test("a folder of authorities gives the certificates that OpenSSL would find in it", () => {
  assert.equal(translate("ssl.ca.location=certs").get("ssl.truststore.certificates"), "one authority\nanother");
  assert.throws(() => translate("ssl.ca.location=unhashed"), /ssl.ca.location=unhashed: .*openssl rehash/);
});

test("librdkafka's special values and literal backslashes keep their meaning", () => {
  const properties = translate(
    "sasl.mechanisms=PLAIN\nsasl.username=corp\\tom\nsasl.password=x\nssl.ca.location=probe",
  );
  assert.equal((parseJaas(properties.get("sasl.jaas.config") ?? "") as JaasEntry).options.get("username"), "corp\\tom");
  assert.equal(properties.has("ssl.truststore.certificates"), false);
  assert.throws(() => translate("enable.ssl.certificate.verification=false"), /=false: it must be true/);
});
