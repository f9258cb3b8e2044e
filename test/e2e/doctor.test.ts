import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import { checkNodeFiles } from "../../src/cli/doctor/node-files.ts";
import { judgeAnswers } from "../../src/cli/doctor/running-kafka.ts";
import type { MoveFinding } from "../../src/cli/doctor/verdict.ts";
import { readOnlyPorts } from "../../src/cli/recovery/stopped-nodes.ts";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { ConfigRules } from "../../src/core/config/config-rules.ts";
import { nodeConfigOf } from "../../src/core/config/node-config-from.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { ConfigResource } from "../../src/core/metadata/image.ts";
import { ALLOW_WEAKER_ACCESS } from "../../src/core/security/recorded-protection.ts";
import { isAdoption } from "../../src/runtime/process/adoption-check.ts";
import { packFiles, readRecording, unpackRecording } from "../kafka-versions/moving-in/recording.ts";
import { MAIN, startMain } from "../support/main-process.ts";
import { freePorts } from "../support/node-group.ts";
import { toolSkipReason } from "../support/tools.ts";
import { unlessAllVariants } from "../support/variants.ts";

/** The recorded cluster has this dynamic config. */
const CLIENT_AUTH = "listener.name.clients.ssl.client.auth";
const REFERENCE = `\${env:KEEP_MS}`;

function textOf(findings: readonly MoveFinding[], level: MoveFinding["level"]): string {
  return findings
    .flatMap((each) => (each.level === level ? `${each.what}: ${each.detail} ${each.remedy}` : []))
    .join("\n");
}

/** Judges the recorded answers with more static configs, and with other dynamic ones. */
function judge(
  inFile: Record<string, string>,
  dynamic: Record<string, string | null> = {},
  features: Record<string, number> = {},
): MoveFinding[] {
  const { answers } = readRecording();
  Object.assign(answers.brokers[1]["server.properties"], inFile);
  Object.assign(answers.features, features);
  answers.brokers[1].broker = dynamic;
  return judgeAnswers(answers);
}

function propertiesOf(port: number, controllerPort: number): Record<string, string> {
  return {
    "node.id": "1",
    "process.roles": "broker,controller",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": `1@127.0.0.1:${controllerPort}`,
    listeners: `CLIENTS://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    "listener.security.protocol.map": "CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "CLIENTS",
    // The recorded cluster has logins.
    [ALLOW_WEAKER_ACCESS]: "true",
  };
}

function stoppedKafka(context: TestContext, properties = propertiesOf(9092, 9093)) {
  const directory = mkdtempSync(join(tmpdir(), "holdfast-doctor-"));
  context.after(() => rmSync(directory, { recursive: true, maxRetries: 5 }));
  const [data, config] = [join(directory, "data"), join(directory, "server.properties")];
  unpackRecording(data);
  writeFileSync(config, formatProperties({ ...properties, "log.dirs": data }));
  const check = (...set: string[]) => checkNodeFiles({ config, set: [`${CLIENT_AUTH}=required`, ...set] });
  return { directory, data, config, check };
}

test("a running Apache Kafka 3.9 and its files get the same warnings about defaults and topics", async (context) => {
  const same = { [CLIENT_AUTH]: "required" };
  const results = [judge(same, same), await stoppedKafka(context).check("log.retention.ms=-1")];
  const [running, stopped] = results.map((findings) => {
    assert.equal(textOf(findings, "obstacle"), "");
    return textOf(findings, "warning")
      .split("\n")
      .filter((line) => !/^(config|access):/.test(line))
      .sort()
      .join("\n");
  });
  assert.equal(running, stopped);
  assert.match(running, /after\.max\.ms would change from 9223372036854775807 to 3600000/);
  assert.match(running, /segment\.bytes=50000 would act as 1048576/);
  assert.match(running, /message\.format\.version is unknown or removed/);
});

test("an invalid value does not hide the other obstacles", () => {
  const findings = judge({
    "log.segment.bytes": "1000",
    "sasl.enabled.mechanisms": "GSSAPI,SCRAM-SHA-512",
    "authorizer.class.name": "com.example.Authorizer",
    "metric.reporters": "com.example.Reporter",
  });
  for (const line of [/^config: log\.segment\.bytes=1000/m, /^Kerberos: /m, /^Java plugin: authorizer/m])
    assert.match(textOf(findings, "obstacle"), line);
  assert.match(textOf(findings, "warning"), /^Java plugin: .*metric\.reporters/m);
  assert.match(textOf(findings, "warning"), /difference\.max\.ms.*removed.*timestamp\.before/);
});

test("an invalid value for one listener is an obstacle, not a crash", async (context) => {
  const { check } = stoppedKafka(context);
  const findings = await check("listener.security.protocol.map=CLIENTS:SSL,CONTROLLER:PLAINTEXT", `${CLIENT_AUTH}=YES`);
  assert.match(textOf(findings, "obstacle"), /ssl\.client\.auth=YES/);
});

test("Java code that decides access is an obstacle, even for a single listener", async (context) => {
  const { check } = stoppedKafka(context);
  for (const name of ["principal.builder.class", "ssl.trustmanager.algorithm", "ssl.engine.factory.class"]) {
    const own = `listener.name.clients.${name}`;
    assert.ok(textOf(judge({ [own]: "com.example.ByUnit" }), "obstacle").includes(own), own);
    assert.ok(textOf(await check(`${own}=com.example.ByUnit`), "obstacle").includes(own), own);
  }
});

test("SCRAM on Apache Kafka 3 gets a warning about older librdkafka", () => {
  const warnings = (mechanism: string, features = {}) =>
    textOf(judge({ "sasl.enabled.mechanisms": mechanism }, {}, features), "warning");
  assert.match(warnings("SCRAM-SHA-512"), /librdkafka before 2\.6\.1/);
  assert.doesNotMatch(warnings("SCRAM-SHA-512", { "metadata.version": 25 }), /librdkafka/);
});

test("feature levels that are too low, too high or unknown are obstacles", () => {
  for (const [name, level] of [
    ["metadata.version", 4],
    ["metadata.version", 99],
    ["later.version", 1],
  ] as const)
    assert.match(textOf(judge({}, {}, { [name]: level }), "obstacle"), new RegExp(`${name} has level ${level}`));
});

test("a dynamic config for access or retention is an obstacle unless it would take effect", () => {
  const rules = new ConfigRules(nodeConfigOf(propertiesOf(9092, 9093)));
  const unapplied = {
    listeners: "CLIENTS://127.0.0.1:1",
    "listener.name.clients.plain.sasl.jaas.config": null,
    "listener.name.clients.ssl.engine.factory.class": "com.example.Pinned",
    "principal.builder.class": "com.example.Builder",
    "log.retention.ms": REFERENCE,
  };
  for (const [name, value] of Object.entries(unapplied)) {
    assert.ok(textOf(judge({}, { [name]: value }), "obstacle").includes(name), name);
    // Otherwise, a request to Holdfast could prevent its next start.
    assert.notEqual(rules.validate(ConfigResource.broker, "1", new Map([[name, value ?? "x"]])), null, name);
  }
  const applied = { [CLIENT_AUTH]: "required", "log.retention.ms": "5", "listener.name.clients.max.connections": "9" };
  assert.equal(textOf(judge({ [CLIENT_AUTH]: "required" }, applied), "obstacle"), "");
  assert.match(textOf(judge({}, { "log.roll.ms": REFERENCE }), "warning"), /log\.roll\.ms refers to a config provider/);
});

test("a forgotten retention limit is a warning only if the start would hold retention", async (context) => {
  const { data, check } = stoppedKafka(context);
  assert.match(textOf(await check(), "warning"), /^retention: retention\.ms=604800000.*holds retention/m);
  rmSync(join(data, "archive-0", "00000000000000000000.timeindex"));
  writeFileSync(join(data, "holdfast.version"), "format=1\nrelease=0.1.0\n");
  assert.match(textOf(await check(), "obstacle"), /^retention: /m);
});

test("a missing or foreign directory, old records and ZooKeeper's data are obstacles", async (context) => {
  const { data, check } = stoppedKafka(context);
  assert.match(textOf(await check(`log.dirs=${data}-elsewhere`), "obstacle"), /has no data of Apache Kafka/);
  assert.match(textOf(await check("node.id=2"), "obstacle"), /belongs to node 1/);
  const message = "000000000000000000000019b271e52701000000000000000001ffffffff00000003746561";
  writeFileSync(join(data, "archive-0", "00000000000000000000.log"), Buffer.from(message, "hex"));
  assert.match(textOf(await check(), "obstacle"), /format from before Apache Kafka 0\.11/);
  writeFileSync(join(data, "meta.properties"), "version=0\nbroker.id=1\n");
  assert.match(textOf(await check(), "obstacle"), /ZooKeeper mode/);
});

async function assertBothRefuse(
  context: TestContext,
  properties: Record<string, string>,
  reason: RegExp,
): Promise<void> {
  const { data, config } = stoppedKafka(context, properties);
  const before = packFiles(data);
  const doctor = await startMain(["doctor", "--config", config, "--json"]).ended;
  assert.deepEqual(packFiles(data), before);
  const [obstacle, verdict] = JSON.parse(doctor.stdout).slice(-2);
  assert.deepEqual([doctor.code, verdict], [1, { what: "verdict", ok: false, detail: "no-go" }]);
  assert.match(obstacle.detail, reason);
  const node = startMain(["serve", "--config", config]);
  context.after(() => node.child.kill("SIGKILL"));
  const { code, stderr } = await node.ended;
  assert.equal(code, 1);
  assert.ok(stderr.includes(`${obstacle.detail} ${obstacle.remedy}`), stderr);
}

test("doctor changes no file, and a start stops for the reason of its no-go", async (context) => {
  const { brokers, controllers } = await freePorts(1);
  await assertBothRefuse(context, propertiesOf(brokers[0], controllers[0]), /ssl\.client\.auth/);
});

test("a node that is only a controller stops for a dynamic access config too", {
  skip: unlessAllVariants,
}, async (context) => {
  const [port] = (await freePorts(1)).controllers;
  const role = { "process.roles": "controller", listeners: `CONTROLLER://127.0.0.1:${port}` };
  await assertBothRefuse(context, { ...propertiesOf(0, port), ...role }, /ssl\.client\.auth/);
});

test("an adoption does not replace a missing dynamic trust store with the file's", {
  skip: unlessAllVariants,
}, async (context) => {
  const { brokers, controllers } = await freePorts(2);
  const properties = propertiesOf(brokers[0], controllers[0]);
  properties.listeners += `,SECURE://127.0.0.1:${brokers[1]}`;
  properties["listener.security.protocol.map"] += ",SECURE:SSL";
  const { key, certificate } = new CertificateAuthority("test").issue("node", ["localhost"]);
  const tls = { "ssl.keystore.type": "PEM", "ssl.keystore.key": key, "ssl.keystore.certificate.chain": certificate };
  await assertBothRefuse(context, { ...properties, ...tls, [CLIENT_AUTH]: "required" }, /dynamic.*missing\.pem/);
});

test("a start without Apache Kafka's logins is refused, until the operator allows it once", async (context) => {
  const { brokers, controllers } = await freePorts(1);
  const properties = {
    ...propertiesOf(brokers[0], controllers[0]),
    [ALLOW_WEAKER_ACCESS]: "false",
    "log.retention.ms": "-1",
    [CLIENT_AUTH]: "required",
  };
  const { data, config, check } = stoppedKafka(context, properties);
  const reason = /CLIENTS \(SASL_PLAINTEXT, port \d+\) would become CLIENTS \(PLAINTEXT.*CONTROLLER \(SASL/s;
  assert.match(textOf(await check(), "obstacle"), reason);
  const before = packFiles(data);
  const refused = await serveOnce(["--config", config]);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, reason);
  assert.deepEqual(packFiles(data), before);
  const allowed = await serveOnce(["--config", config, "--set", `${ALLOW_WEAKER_ACCESS}=true`]);
  assert.equal(allowed.code, 0, allowed.stderr);
  assert.match(allowed.stderr, reason);

  const { disk } = readOnlyPorts();
  const node = nodeConfigOf({ ...properties, "log.dirs": data });
  assert.equal(isAdoption(disk, node), false);
  // Apache Kafka has run on the directory again.
  writeFileSync(join(data, ".kafka_cleanshutdown"), '{"version":0,"brokerEpoch":99999}');
  assert.equal(isAdoption(disk, node), true);
});

test("a mounted config that the image does not read is named, and guards Holdfast's own data too", async (context) => {
  const { directory, data } = stoppedKafka(context);
  writeFileSync(join(data, "holdfast.version"), "format=1\nrelease=0.1.0\n");
  mkdirSync(join(directory, "etc/kafka"), { recursive: true });
  writeFileSync(join(directory, "etc/kafka/node.properties"), "log.retention.hours=-1");
  const environment = { HOLDFAST_IMAGE_ROOT: directory, KAFKA_LOG_DIRS: data };
  const doctor = await startMain(["doctor", "--container"], environment).ended;
  assert.match(doctor.stdout, /^no +mounted file: .*node\.properties .*log\.retention\.hours/m);
  const { code, stderr } = await serveOnce([], environment);
  assert.equal(code, 1);
  assert.match(stderr, /node\.properties is a broker's config.*less protection/s);
});

test("the only node does not start a new cluster on partitions whose metadata is elsewhere", async (context) => {
  const { data, config } = stoppedKafka(context, { ...propertiesOf(9092, 9093), [ALLOW_WEAKER_ACCESS]: "false" });
  rmSync(join(data, "__cluster_metadata-0"), { recursive: true });
  const before = packFiles(data);
  assert.match((await serveOnce(["--config", config])).stderr, /has partitions, but .* Set metadata\.log\.dir/);
  assert.deepEqual(packFiles(data), before);
});

test("an ignored variable, and a script that has set the authorizer, stop the first start", async (context) => {
  const { directory, config } = stoppedKafka(context, { ...propertiesOf(9092, 9093), [ALLOW_WEAKER_ACCESS]: "false" });
  const environment = { KAFKA_CFG_PROCESS_ROLES: "broker,controller", KAFKA_SUPER_USERS: "User:left-over" };
  const reason = /Bitnami's image ignores KAFKA_SUPER_USERS, .* name it KAFKA_CFG_SUPER_USERS/;
  const doctor = await startMain(["doctor", "--container", "--config", config], environment).ended;
  assert.match(doctor.stdout, new RegExp(`^no +access: ${reason.source}`, "m"));
  assert.match((await serveOnce(["--config", config], environment)).stderr, reason);
  mkdirSync(join(directory, "docker-entrypoint-initdb.d"));
  writeFileSync(join(directory, "docker-entrypoint-initdb.d/acl.sh"), "kafka_server_conf_set authorizer.class.name A");
  const refused = await serveOnce(["--config", config, "--ignore-variables"], { HOLDFAST_IMAGE_ROOT: directory });
  assert.match(refused.stderr, /less protection .*acl\.sh is an init script.* authorizer\.class\.name/);
});

/** A command that makes root, which may otherwise write any file, obey the files' modes. */
const OBEYING_MODES = process.getuid?.() === 0 ? ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-all"] : [];

test("a node starts on Apache Kafka's read-only snapshots, and any other such file is a no-go", {
  skip: OBEYING_MODES.length > 0 && toolSkipReason("setpriv", "--version"),
}, async (context) => {
  const { brokers, controllers } = await freePorts(1);
  const properties = { ...propertiesOf(brokers[0], controllers[0]), [CLIENT_AUTH]: "required" };
  const { data, config } = stoppedKafka(context, properties);
  const run = (...args: string[]) => {
    const [program, ...words] = [...OBEYING_MODES, process.execPath, MAIN, ...args, "--container", "--config", config];
    const running = promisify(execFile)(program, words);
    if (args[0] === "serve") running.child.stdout?.once("data", () => running.child.kill("SIGTERM"));
    return running;
  };
  const snapshot = join(data, "__cluster_metadata-0", "00000000000000000000-0000000000.checkpoint");
  writeFileSync(snapshot, readFileSync(join(data, "bootstrap.checkpoint")), { mode: 0o400 });
  const segment = join(data, "archive-0", "00000000000000000000.log");
  chmodSync(segment, 0o400);
  await assert.rejects(run("doctor"), { stdout: /^no +permissions: .*archive-0.0+\.log\.$/m });
  chmodSync(segment, 0o600);
  assert.match((await run("serve")).stdout, /Kafka Server started/);
});

/** Starts a node, and stops it if it becomes ready. */
function serveOnce(options: readonly string[], environment: Record<string, string> = {}) {
  const { child, ended } = startMain(["serve", "--container", ...options], environment);
  child.stdout?.once("data", () => child.kill("SIGTERM"));
  return ended;
}
