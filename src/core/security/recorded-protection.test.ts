import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeConfig } from "../config/node-config.ts";
import { nodeConfigFrom } from "../config/node-config-from.ts";
import { parseProperties } from "../config/properties.ts";
import { STANDARD_AUTHORIZER } from "../config/unsupported.ts";
import { accessRulesOf } from "../metadata/access/access-rules.ts";
import { emptyImage, type MetadataImage } from "../metadata/image.ts";
import { describeJvmRestrictions } from "./jvm-restrictions.ts";
import {
  compareProtection,
  compareWithSource,
  type SourceProtection,
  unrecordedOpenings,
} from "./recorded-protection.ts";
import { encodeSourceProtection, parseSourceProtection, protectionOf } from "./source-protection.ts";

/** `listeners` has entries of NAME:PROTOCOL:PORT. The one named C is the controller's. */
function configOf(listeners: string, more = ""): NodeConfig {
  const entries = `${listeners}${listeners.includes("C:") ? "" : " C:PLAINTEXT:9"}`
    .split(" ")
    .map((each) => each.split(":"));
  const text = `node.id=1
    process.roles=broker,controller
    controller.listener.names=C
    controller.quorum.voters=1@host:9
    sasl.enabled.mechanisms=SCRAM-SHA-512
    inter.broker.listener.name=${entries[0][0]}
    listeners=${entries.map(([name, , port]) => `${name}://host:${port}`)}
    listener.security.protocol.map=${entries.map(([name, protocol]) => `${name}:${protocol}`)}
    ${more}`;
  return nodeConfigFrom({ properties: parseProperties(text), workingDirectory: "/" }).parsed as NodeConfig;
}

function imageOf(listeners: string, { nodeId = 1, acls = 0, users = 0 } = {}): MetadataImage {
  const [brokers, controllers] = [false, true].map((isController) => {
    const own = configOf(listeners).listeners.filter(({ name }) => (name === "C") === isController);
    return new Map([[nodeId, { listeners: new Map(own.map((each) => [each.name, each])) }]]);
  });
  return Object.assign(emptyImage(), {
    cluster: { brokers, controllers },
    acls: { size: acls },
    scram: { size: users },
  });
}

test("a listener may gain TLS or a login, but lose neither, whatever its name and port", () => {
  const allowed: Record<string, string[]> = {
    PLAINTEXT: ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"],
    SSL: ["SSL", "SASL_SSL"],
    SASL_PLAINTEXT: ["SASL_PLAINTEXT", "SASL_SSL"],
    SASL_SSL: ["SASL_SSL"],
  };
  for (const [before, expected] of Object.entries(allowed))
    for (const form of ["A:#:1", "A:#:2", "B:#:1", "B:#:2"])
      for (const nodeId of [1, 2]) {
        const image = imageOf(`A:${before}:1`, { nodeId });
        const passes = (now: string) => compareProtection(configOf(form.replace("#", now)), image).losses.length === 0;
        assert.deepEqual(allowed.PLAINTEXT.filter(passes), expected, `${before} to ${form}`);
      }
});

test("an open listener does not excuse the loss of another's protection", () => {
  const image = imageOf("A:PLAINTEXT:1 B:SASL_SSL:2 C:SASL_PLAINTEXT:9");
  const losses = (listeners: string, more = "") => compareProtection(configOf(listeners, more), image).losses.join();
  assert.equal(losses("A:PLAINTEXT:1 B:SASL_SSL:2 C:SASL_PLAINTEXT:9"), "");
  assert.equal(losses("B:SSL:2 C:SASL_SSL:9", "listener.name.b.ssl.client.auth=required"), "");
  assert.match(losses("A:PLAINTEXT:2 B:SASL_SSL:1 C:SASL_SSL:9"), /B \(SASL_SSL, port 2\) would become A/);
  assert.match(losses("A:PLAINTEXT:1 C:SASL_SSL:9"), /B .* is gone/);
  assert.match(losses("A:PLAINTEXT:1 B:SASL_SSL:2"), /would become C \(PLAINTEXT/);
});

test("ACLs need an authorizer, and what the metadata cannot show is a doubt", () => {
  const image = imageOf("A:SSL:1", { acls: 2, users: 1 });
  assert.match(compareProtection(configOf("A:SSL:1"), image).losses.join(), /2 ACLs/);
  const authorizer = `authorizer.class.name=${STANDARD_AUTHORIZER}\n`;
  const { losses, doubts } = compareProtection(
    configOf("A:SSL:1", `${authorizer}allow.everyone.if.no.acl.found=true`),
    image,
  );
  assert.deepEqual(losses, []);
  assert.match(doubts.join(), /without a certificate.*SCRAM users/);
  assert.deepEqual(compareProtection(configOf("A:SASL_SSL:1", authorizer), image), { losses: [], doubts: [] });
  assert.match(compareProtection(configOf("A:SSL:1", "ssl.client.auth=required"), image).doubts[0], /OpenSSL's rules/);
  const mutual = configOf("A:SASL_SSL:1", "listener.name.a.ssl.client.auth=required");
  assert.match(compareProtection(mutual, image).doubts[0], /OpenSSL's rules/);
});

test("a TLS listener that Apache Kafka had is not opened to everyone by a missing ssl.client.auth", () => {
  const undecided = (before: string, now: string, more = "") =>
    unrecordedOpenings(configOf(now, more), imageOf(before)).join();
  assert.match(undecided("A:SSL:1", "A:SSL:1"), /^The listener A would admit clients .* or to none/);
  assert.match(undecided("A:PLAINTEXT:1 C:SSL:9", "A:PLAINTEXT:1 C:SSL:9"), /^The listener C/);
  assert.match(
    undecided("A:SSL:1 B:SSL:2", "A:SSL:1 B:SSL:2", "listener.name.a.ssl.client.auth=required"),
    /^The listener B/,
  );
  for (const value of ["none", "requested", "required"])
    assert.equal(undecided("A:SSL:1", "A:SSL:1", `ssl.client.auth=${value}`), "");
  assert.equal(undecided("A:PLAINTEXT:1", "A:SSL:1"), "");
  assert.equal(undecided("A:SSL:1", "A:SASL_SSL:1"), "");
  const authorizer = `authorizer.class.name=${STANDARD_AUTHORIZER}\n`;
  assert.equal(undecided("A:SSL:1", "A:SSL:1", authorizer), "");
  assert.match(undecided("A:SSL:1", "A:SSL:1", `${authorizer}allow.everyone.if.no.acl.found=true`), /^The listener A/);
});

test("a first start refuses allow.everyone.if.no.acl.found if Apache Kafka had ACLs or logins", () => {
  const openings = (listeners: string, properties: string, acls = 0): string =>
    unrecordedOpenings(configOf(listeners, properties), imageOf(listeners, { acls })).join();
  assert.match(openings("A:PLAINTEXT:1", OPEN, 1), /^allow\.everyone.*do not record/);
  assert.match(openings("A:SASL_SSL:1", OPEN), /^allow\.everyone/);
  assert.deepEqual([openings("A:PLAINTEXT:1", OPEN), openings("A:SASL_SSL:1", AUTHORIZER, 1)], ["", ""]);
});

test("a value that Apache Kafka may have read differently is a doubt, which does not show it", () => {
  const doubtsOf = (value: string, environment = {}) =>
    compareProtection(configOf("A:PLAINTEXT:1", `super.users=${value}`), imageOf("A:PLAINTEXT:1"), environment).doubts;
  assert.match(doubtsOf("User:jörg").join(), /^super.users is not ASCII[^ö]+$/);
  for (const value of ["User:CN=a\\,b", "User:a;\nUser:b"])
    assert.match(
      doubtsOf("User:a", { KAFKA_SUPER_USERS: value }).join(),
      /^KAFKA_SUPER_USERS applies as written[^:]+$/,
    );
  assert.deepEqual(doubtsOf("User:a", { KAFKA_SUPER_USERS: "User:a;\\\n  User:b\n" }), []);
});

test("options of the JVM that restrict TLS are a loss, but only for a node with TLS", () => {
  const environment = {
    KAFKA_OPTS: "-Dcom.sun.net.ssl.checkRevocation=true -Djava.security.properties==/secrets/java.security",
    KAFKA_JVM_PERFORMANCE_OPTS: "-Djdk.tls.server.protocols=TLSv1.3",
    JAVA_TOOL_OPTIONS: "-Dcom.sun.net.ssl.checkRevocation=false -Djava.security.auth.login.config=/jaas.conf",
    MAVEN_OPTS: "-Djdk.tls.namedGroups=x25519",
  };
  assert.deepEqual(
    describeJvmRestrictions(configOf("A:SSL:1"), environment).map((each) => /-D\S+ in \w+/.exec(each)?.[0]),
    [
      "-Dcom.sun.net.ssl.checkRevocation in KAFKA_OPTS",
      "-Djava.security.properties in KAFKA_OPTS",
      "-Djdk.tls.server.protocols in KAFKA_JVM_PERFORMANCE_OPTS",
    ],
  );
  assert.deepEqual(describeJvmRestrictions(configOf("A:SASL_PLAINTEXT:1"), environment), []);
});

const AUTHORIZER = `authorizer.class.name=${STANDARD_AUTHORIZER}\n`;
const OPEN = `${AUTHORIZER}allow.everyone.if.no.acl.found=true`;

/** Returns a source as its restored node reads it. Without `properties`, its backup is from an earlier release. */
function sourceOf(listeners: string, properties: string | null, counts = {}): SourceProtection {
  const { cluster, acls, scram } = imageOf(listeners, counts);
  const rules = properties === null ? null : accessRulesOf(configOf(listeners, properties));
  const text = encodeSourceProtection({ cluster, acls, scram, rules, principals: ["User:ann"], accepted: [] });
  return parseSourceProtection(text) ?? assert.fail();
}

function lossesOf(listeners: string, properties: string, source: SourceProtection): string {
  return compareWithSource(configOf(listeners, properties), source).losses.join();
}

test("a restored node is compared with its source's listeners, or told that the backup cannot show them", () => {
  for (const nodeId of [1, 2]) {
    const losses = (now: string): string => lossesOf(now, "", sourceOf("A:SASL_SSL:1 C:SSL:9", "", { nodeId }));
    assert.equal(losses("A:SASL_SSL:2 C:SSL:9"), "");
    assert.match(losses("A:SASL_PLAINTEXT:2 C:SSL:9"), /A \(SASL_SSL, port 1\) would become/);
    assert.match(losses("A:SASL_SSL:2"), /C \(SSL, port 9\) would become/);
  }
  const plain = configOf("A:PLAINTEXT:1");
  assert.deepEqual(compareWithSource(plain, sourceOf("A:PLAINTEXT:1", null)), { losses: [], doubts: [] });
  const foreign = protectionOf(emptyImage());
  assert.match(compareWithSource(plain, foreign).doubts.join(), /does not record the listeners, and A \(PLAINTEXT/);
  const rules = { authorizer: null, superUsers: [], hasLogins: true, certificateListeners: [] };
  assert.match(lossesOf("A:PLAINTEXT:1", AUTHORIZER, { ...foreign, rules }), /required a login/);
  assert.equal(lossesOf("A:SASL_SSL:1", AUTHORIZER, { ...foreign, rules }), "");
  for (const damaged of ["", "{}", '{"brokers":[1]}']) assert.equal(parseSourceProtection(damaged), null);
});

test("a restored node must keep the rules of its source's file, and the strict ones if these are unknown", () => {
  for (const [listeners, strict, weak, loss] of [
    ["A:SASL_SSL:1", AUTHORIZER, "", /no authorizer.class.name/],
    ["A:SASL_SSL:1", AUTHORIZER, OPEN, /allow.everyone.if.no.acl.found opens/],
    ["A:SSL:1", `${AUTHORIZER}ssl.client.auth=required`, AUTHORIZER, /admits clients without a certificate/],
  ] as const) {
    for (const recorded of [strict, null]) {
      assert.match(lossesOf(listeners, weak, sourceOf(listeners, recorded)), loss);
      assert.equal(lossesOf(listeners, strict, sourceOf(listeners, recorded)), "");
    }
    assert.equal(lossesOf(listeners, weak, sourceOf(listeners, weak)), "");
  }
});

test("a restored node may have new super users, but none that was an ordinary or anonymous client", () => {
  const source = sourceOf("A:SASL_SSL:1", `${AUTHORIZER}super.users=User:root`);
  const losses = (users: string): string => lossesOf("A:SASL_SSL:1", `${AUTHORIZER}super.users=${users}`, source);
  assert.equal(losses("User:root;User:CN=standby-1"), "");
  assert.match(losses("User:ann;User:ANONYMOUS"), /User:ann would become one of the super.users.*User:ANONYMOUS/);
});

test("the file that an earlier release has left in a restored node accepts no loss", () => {
  const source = parseSourceProtection('{"brokers":[],"controllers":[],"acls":2,"credentials":0,"wasKept":false}');
  assert.deepEqual(source?.accepted, []);
  assert.match(lossesOf("A:PLAINTEXT:1", "", source), /2 ACLs/);
});
