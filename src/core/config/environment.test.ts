import assert from "node:assert/strict";
import { test } from "node:test";
import { environmentProperties, listenersFromAdvertised } from "./environment.ts";

function read(environment: Record<string, string>): Record<string, string> {
  return Object.fromEntries([...environmentProperties(environment)].map(([name, { value }]) => [name, value]));
}

test("KAFKA_ variables set properties unless they are meant for the JVM or Kafka's tools", () => {
  const environment = {
    KAFKA_NODE_ID: "3",
    KAFKA_LISTENER_NAME_A___B_X__Y: "1",
    KAFKA_HEAP_OPTS: "-Xmx1g",
    KAFKA_BROKERS: "a:1",
    KAFKA_HOME: "/opt/kafka",
    NODE_ID: "4",
  };
  assert.deepEqual(read(environment), { "node.id": "3", "listener.name.a-b.x_y": "1" });
  assert.equal(environmentProperties(environment).get("node.id")?.variable, "KAFKA_NODE_ID");
});

test("as in the apache/kafka image, a trailing backslash continues a value on the next line", () => {
  assert.deepEqual(read({ KAFKA_A: 'required \\\n  user="a\\b" \\\r\n  x=y;' }), { a: 'required user="a\\b" x=y;' });
  assert.deepEqual(read({ KAFKA_A: "a\\\\\nb", KAFKA_B: "a\\\\\\\nb" }), { a: "a\\\\\nb", b: "a\\\\b" });
});

test("a KAFKA_CFG_ variable applies only if the KAFKA_ variable for the same property is not set", () => {
  const environment = {
    KAFKA_CFG_NODE_ID: "3",
    KAFKA_CFG_NUM_PARTITIONS: "5",
    KAFKA_NUM_PARTITIONS: "7",
    KAFKA_CFG_HEAP_OPTS: "-Xmx1g",
  };
  assert.deepEqual(read(environment), { "node.id": "3", "num.partitions": "7" });
  assert.equal(environmentProperties(environment).get("node.id")?.variable, "KAFKA_CFG_NODE_ID");
});

test("a variable may name the listener SASL_SSL with a single underscore", () => {
  const environment = {
    KAFKA_LISTENER_NAME_SASL_SSL_PLAIN_SASL_JAAS_CONFIG: "a",
    KAFKA_LISTENER_NAME_SASL_SSL_SSL_CLIENT_AUTH: "b",
    KAFKA_LISTENER_NAME_SASL_SSL_CLIENT_AUTH: "c",
    KAFKA_LISTENER_NAME_SASL_PLAINTEXT_OAUTHBEARER_SASL_OAUTHBEARER_JWKS_ENDPOINT_URL: "d",
    KAFKA_LISTENER_NAME_SASL_SSL_NUM_NETWORK_THREADS: "e",
  };
  assert.deepEqual(read(environment), {
    "listener.name.sasl_ssl.plain.sasl.jaas.config": "a",
    "listener.name.sasl_ssl.ssl.client.auth": "b",
    "listener.name.sasl.ssl.client.auth": "c",
    "listener.name.sasl_plaintext.oauthbearer.sasl.oauthbearer.jwks.endpoint.url": "d",
    "listener.name.sasl_ssl.num.network.threads": "e",
  });
});

test("listeners default to the advertised ports", () => {
  assert.equal(
    listenersFromAdvertised("PLAINTEXT://broker-1:9092,OUT://[fe80::1]:19092,IN://:29092"),
    "PLAINTEXT://0.0.0.0:9092,OUT://0.0.0.0:19092,IN://0.0.0.0:29092",
  );
});
