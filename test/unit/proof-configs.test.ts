import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { guideConfig } from "../../proof/configs/guide.ts";
import { type Settings, settingsOf, withSettings } from "../../proof/configs/node-config.ts";
import { OVERRIDES } from "../../proof/configs/overrides.ts";
import { experimentOf } from "../../proof/experiment.ts";
import { CONTROL, FAULTS, SHIPPED, selectScenarios } from "../../proof/scenarios.ts";
import { Deployment, hostName, PORTS } from "../../proof/sites/deployment.ts";
import { loopbackSettings } from "../../proof/sites/loopback-settings.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import type { BrokerPlan } from "../../src/cluster/plan.ts";

const directory = mkdtempSync(join(tmpdir(), "holdfast-proof-configs-"));
after(() => rmSync(directory, { recursive: true, force: true }));

const broker: BrokerPlan = {
  id: 2,
  port: 1001,
  controllerPort: 1002,
  httpPort: 1003,
  advertisedPorts: [1004],
  dataDir: "/data",
  configFile: "",
  logFile: "",
};
const plan = { directory, host: "127.0.0.1", brokers: [broker] };
const guide = settingsOf(guideConfig(2));
const SEEDS = Array.from({ length: 20 }, (_, seed) => seed);

function overridesOf(scenario: string, seed: number, engine: EngineName = "holdfast"): Settings {
  return experimentOf(selectScenarios(scenario, seed)[0], seed).configuration(engine).overrides;
}

test("the proof finds the guide's configs, with the names and ports that its faults use", () => {
  for (const port of Object.values(PORTS))
    assert.ok(guide["advertised.listeners"].includes(`://${hostName(2)}:${port}`));
});

test("on the loopback site, only the addresses, the paths and security differ from the guide", () => {
  assert.deepEqual(loopbackSettings(guide, plan, broker, "127.0.0.1:1005"), {
    "node.id": "2",
    "process.roles": "broker,controller",
    "controller.quorum.voters": "2@127.0.0.1:1002",
    "log.dirs": "/data",
    "default.replication.factor": "3",
    "min.insync.replicas": "2",
    listeners: "CLIENTS://127.0.0.1:1004,INTERNAL://127.0.0.1:1001,CONTROLLER://127.0.0.1:1002",
    "advertised.listeners": "CLIENTS://127.0.0.1:1005,INTERNAL://127.0.0.1:1001,CONTROLLER://127.0.0.1:1002",
    "listener.security.protocol.map": "CLIENTS:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "INTERNAL",
    "controller.listener.names": "CONTROLLER",
    "http.listeners": "127.0.0.1:1003",
  });
});

test("a node's file has only the names of the guide and of the table of overrides", () => {
  mkdirSync(join(directory, "config"));
  const sites = [loopbackSettings(guide, plan, broker, ""), { ...guide, ...new Deployment().install(plan, broker) }];
  const allowed = new Set([guide, ...OVERRIDES.map(({ settings }) => settings)].flatMap(Object.keys));
  for (const [seed, { name }] of selectScenarios("singles", 1).entries()) {
    for (const adapted of sites) {
      const { file, environment } = withSettings(guideConfig(2), { ...adapted, ...overridesOf(name, seed) });
      const names = Object.keys(file ?? {});
      assert.deepEqual([names.filter((each) => !allowed.has(each)), environment], [[], {}], name);
      assert.equal(names.includes("holdfast.ack.after"), name === CONTROL.name, name);
      // By default, no sync is skipped, so each one that a power loss counts has reached the kernel.
      assert.ok(!names.includes("holdfast.sync"), name);
    }
  }
});

test("some seeds drop each convenience, but none drops an override that a fault needs", () => {
  for (const { settings, engine, isConvenient } of OVERRIDES) {
    const [name] = Object.keys(settings);
    if (isConvenient)
      assert.equal(new Set(SEEDS.map((seed) => name in overridesOf("kill", seed, engine))).size, 2, name);
  }
  for (const seed of SEEDS) assert.ok("log.retention.check.interval.ms" in overridesOf("wrong-retention+kill", seed));
});

test("the table of overrides names only runs that exist", () => {
  const known = ["soak", "volumes", CONTROL.name, ...FAULTS.map(({ name }) => name)];
  for (const { neededBy } of OVERRIDES)
    for (const name of neededBy === "all" ? [] : neededBy) assert.ok(known.includes(name), name);
});

test("the shipped configurations get no override, and Apache Kafka gets none of Holdfast's", () => {
  for (const seed of SEEDS) {
    for (const { name } of SHIPPED) assert.deepEqual(overridesOf(name, seed), {});
    assert.doesNotMatch(Object.keys(overridesOf("kill", seed, "kafka")).join(), /holdfast/);
  }
});

test("a setting stays in the file or the variable that had it", () => {
  const environment = { KAFKA_CFG_NODE_ID: "0", KAFKA_SUPER_USERS: "User:a", HOME: "/" };
  const settings = { "node.id": "1", "log.dirs": "/b" };
  assert.deepEqual(withSettings({ file: { "log.dirs": "/a" }, environment, args: [] }, settings), {
    file: { "log.dirs": "/b" },
    environment: { KAFKA_CFG_NODE_ID: "1", HOME: "/" },
    args: [],
  });
  assert.deepEqual(withSettings({ file: null, environment, args: [] }, settings), {
    file: null,
    environment: { KAFKA_CFG_NODE_ID: "1", KAFKA_LOG_DIRS: "/b", HOME: "/" },
    args: [],
  });
});
