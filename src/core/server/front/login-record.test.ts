import assert from "node:assert/strict";
import { test } from "node:test";
import { failureIncidents } from "../../../admin/applications/failed-requests.ts";
import { concatBytes } from "../../base/bytes.ts";
import { Apis } from "../../protocol/apis.ts";
import { encodeRequest } from "../../protocol/frames.ts";
import { OWN_CLIENT, TOOL_CLIENT_ID } from "../../protocol/messages/18-api-versions.ts";
import { textBytes } from "../../protocol/text.ts";
import { FrontBench, type TestClient } from "./front.test.support.ts";

const JAAS = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const SASL = {
  "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
  "sasl.mechanism.inter.broker.protocol": "PLAIN",
  "sasl.enabled.mechanisms": "PLAIN",
  "listener.name.plaintext.plain.sasl.jaas.config": `${JAAS} username="b" password="c" user_b="c" user_shop="secret";`,
};
const ATTEMPTS = 6;
const WRONG = { authBytes: textBytes("\0shop\0former") };

type Attempt = (client: TestClient) => void;

const askForTopics: Attempt = (client) => client.send(Apis.Metadata, 12, { topics: [] });
const beginLogin: Attempt = (client) => client.send(Apis.SaslHandshake, 1, { mechanism: "PLAIN" });
const beginTls: Attempt = (client) => client.sendRaw(new Uint8Array([0x16, 3, 1, 2, 0]));

function inOrder(...steps: readonly Attempt[]): Attempt {
  return (client) => {
    for (const step of steps) step(client);
  };
}

/** Repeats an attempt on new connections for half a minute. Returns the incidents and the count of failed logins. */
function keepTrying(bench: FrontBench, attempt: Attempt): { incidents: string[]; failed: number } {
  for (let count = 0; count < ATTEMPTS; count++) {
    attempt(bench.connect());
    bench.testPorts.advance(5000);
  }
  const report = { failures: bench.services.clientFailures.incidents(), groups: [], omitsGroups: false };
  return {
    incidents: failureIncidents([report], 0).map(({ cause, message, advice }) => `${cause}: ${message} ${advice}`),
    failed: bench.services.metrics.authentications.failed,
  };
}

const REFUSED: Readonly<Record<string, readonly [Readonly<Record<string, string>>, Attempt, RegExp]>> = {
  "no SASL": [SASL, askForTopics, /^login-failed: Client tester .*requires authentication.*security\.protocol/],
  "a wrong password": [
    SASL,
    inOrder(beginLogin, (client) => client.send(Apis.SaslAuthenticate, 1, WRONG)),
    /^login-failed: User shop .*last from tester/,
  ],
  "a request within its login": [SASL, inOrder(beginLogin, askForTopics), /^login-failed: .*requires authentication/],
  "a token before its handshake": [SASL, (client) => client.send(Apis.SaslAuthenticate, 1, WRONG), /^login-failed/],
  "an oversized request": [SASL, (client) => client.sendRaw(new Uint8Array([0, 99, 0, 0])), /^login-failed: .*limit/],
  "SASL for a listener without it": [{}, beginLogin, /^login-failed: .*uses SASL, but this listener does not/],
  "TLS for a listener without it": [{}, beginTls, /^tls-failed: .*not encrypted/],
  "TLS for a listener with only SASL": [SASL, beginTls, /^tls-failed: .*not encrypted/],
};

for (const [name, [properties, attempt, expected]] of Object.entries(REFUSED))
  test(`a client with ${name} is one incident, and each attempt is one failed login`, () => {
    const { incidents, failed } = keepTrying(new FrontBench(properties), attempt);
    assert.deepEqual([incidents.length, failed], [1, ATTEMPTS]);
    assert.match(incidents[0], expected);
  });

test("a client that never finishes its login is an incident", () => {
  const bench = new FrontBench(SASL);
  keepTrying(bench, beginLogin);
  assert.match(keepTrying(bench, beginLogin).incidents.join(), /^login-failed: .*did not finish its login/);
});

test("an address that has used up its connections is an incident", () => {
  const { incidents } = keepTrying(new FrontBench({ "max.connections.per.ip": "1" }), () => undefined);
  assert.match(incidents.join(), /^login-failed: A client at 10\.0\.0\.9 .*connection limit.*leaks connections/);
});

test("a probe that closes its connection, stays silent or only asks for the versions is no failed login", () => {
  const onlyOneAddress = { "max.connections.per.ip": "0", "max.connections.per.ip.overrides": "10.0.0.7:100" };
  const probes: Attempt[] = [
    (client) => client.close(),
    () => undefined,
    (client) => client.send(Apis.ApiVersions, 0, {}),
  ];
  for (const properties of [{}, SASL, onlyOneAddress])
    for (const probe of probes) {
      const bench = new FrontBench(properties);
      keepTrying(bench, probe);
      assert.deepEqual(keepTrying(bench, probe), { incidents: [], failed: 0 });
    }
});

test("the failed logins of Holdfast's own tools are counted, but are no incident", () => {
  const withoutSasl = inOrder((client) => client.send(Apis.ApiVersions, 3, OWN_CLIENT), askForTopics);
  const withWrongPassword = inOrder(beginLogin, (client) =>
    client.sendRaw(concatBytes(encodeRequest(Apis.SaslAuthenticate, 1, 1, TOOL_CLIENT_ID, WRONG))),
  );
  for (const attempt of [withoutSasl, withWrongPassword])
    assert.deepEqual(keepTrying(new FrontBench(SASL), attempt), { incidents: [], failed: ATTEMPTS });
});
