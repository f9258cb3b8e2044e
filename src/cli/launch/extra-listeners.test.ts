import assert from "node:assert/strict";
import type { networkInterfaces } from "node:os";
import { test } from "node:test";
import { brokerProperties, type ClusterPlan } from "../../cluster/plan.ts";
import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import { extraListeners } from "./extra-listeners.ts";

const machine = {
  lo: [{ address: "127.0.0.1", family: "IPv4", internal: true }],
  eth0: [{ address: "192.168.1.5", family: "IPv4", internal: false }],
  docker0: [{ address: "172.17.0.1", family: "IPv4", internal: false }],
} as unknown as ReturnType<typeof networkInterfaces>;

test("a non-loopback address requires --allow-plaintext and is advertised to clients", () => {
  assert.throws(
    () => extraListeners({ listen: "192.168.1.5", advertise: [] }, machine),
    /--allow-plaintext|without encryption/,
  );
  assert.throws(() => extraListeners({ advertise: ["build.example"] }, machine), /every address/);
  const allowed = { allowPlaintext: true };
  assert.deepEqual(extraListeners({ listen: "192.168.1.5", advertise: [], ...allowed }, machine), [
    { bind: "192.168.1.5", host: "192.168.1.5" },
  ]);
  assert.deepEqual(extraListeners({ listen: "0.0.0.0", advertise: [], ...allowed }, machine), [
    { bind: "0.0.0.0", host: "192.168.1.5" },
  ]);
  assert.deepEqual(extraListeners({ listen: "127.0.0.1", advertise: [] }, machine), []);
});

test("an invalid host name or another machine's address is rejected with an explanation", () => {
  assert.throws(
    () => extraListeners({ listen: "10.0.0.1", advertise: [] }, machine),
    /this machine does not have this address/,
  );
  assert.throws(() => extraListeners({ listen: "everywhere", advertise: [] }, machine), /invalid IP address/);
  assert.throws(() => extraListeners({ advertise: ["http://x"] }, machine), /Invalid host name or IP address/);
});

test("two advertised names become two valid listeners with their own ports", () => {
  const advertise = extraListeners({ advertise: ["localhost", "kafka"], allowPlaintext: true }, machine);
  const broker = {
    id: 1,
    port: 9092,
    controllerPort: 19092,
    httpPort: null,
    advertisedPorts: [9192, 9292],
    dataDir: "/data/1",
    configFile: "",
    logFile: "",
  };
  const plan: Omit<ClusterPlan, "ports"> = {
    clusterId: "",
    directory: "/data",
    ephemeral: true,
    host: "127.0.0.1",
    secondHost: "::1",
    brokers: [broker],
    consolePort: null,
    properties: {},
    advertise,
  };
  const properties = brokerProperties(plan, broker);
  nodeConfigOf(properties);
  assert.equal(
    properties["advertised.listeners"],
    "PLAINTEXT://127.0.0.1:9092,LOCALHOST://127.0.0.1:9092,ADVERTISED1://localhost:9192,ADVERTISED2://kafka:9292",
  );
  assert.match(properties.listeners, /ADVERTISED1:\/\/0\.0\.0\.0:9192,ADVERTISED2:\/\/0\.0\.0\.0:9292/);
});

test("--docker listens only on the address that containers use", { skip: process.platform !== "linux" }, () => {
  assert.deepEqual(extraListeners({ docker: true, advertise: [] }, machine), [
    { bind: "172.17.0.1", host: "host.docker.internal" },
  ]);
  assert.throws(() => extraListeners({ docker: true, advertise: [] }, { lo: machine.lo }), /docker0/);
});
