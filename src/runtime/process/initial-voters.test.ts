import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import {
  checkFormatOnServe,
  type InitialControllers,
  outgrownFounderAdvice,
  resolveInitialVoters,
} from "./initial-voters.ts";
import { StartFailure } from "./start-failure.ts";

const DYNAMIC = { "controller.quorum.bootstrap.servers": "a:9093,b:9093" };
const STATIC = { "controller.quorum.voters": "1@a:9093" };
const DIRECTORY = "JEXY6aqzQY-32P5TStzaFg";
const OTHER = "MvDxzVmcRsaTz33bUuRU6A";

function controller(quorum: Record<string, string>): NodeConfig {
  return nodeConfigOf({
    "process.roles": "controller",
    "node.id": "1",
    listeners: "CONTROLLER://a:9093",
    "controller.listener.names": "CONTROLLER",
    ...quorum,
  });
}

const BROKER = nodeConfigOf({
  "process.roles": "broker",
  "node.id": "7",
  listeners: "PLAINTEXT://a:9092",
  "controller.listener.names": "CONTROLLER",
  ...DYNAMIC,
});

function rejectionMessage(config: NodeConfig, options: InitialControllers): string {
  let message = "";
  assert.throws(
    () => resolveInitialVoters(config, options),
    (error: StartFailure) => {
      message = error.message;
      return error instanceof StartFailure && error.exitCode === 2;
    },
  );
  return message;
}

test("static quorums, brokers and joining controllers have no initial voters", () => {
  assert.equal(resolveInitialVoters(controller(STATIC), {}), null);
  assert.equal(resolveInitialVoters(BROKER, {}), null);
  assert.equal(resolveInitialVoters(controller(DYNAMIC), { initialControllers: false }), null);
});

test("--standalone makes this node the only voter, with its directory id assigned later", () => {
  assert.deepEqual(resolveInitialVoters(controller(DYNAMIC), { standalone: true }), {
    listenerName: "CONTROLLER",
    voters: [{ id: 1, directoryId: "", host: "a", port: 9093 }],
  });
});

test("--initial-controllers is parsed into voters sorted by id, even with IPv6 addresses or on a broker", () => {
  const initialControllers = `2@[::1]:9094:${OTHER}, 1@a.example:9093:${DIRECTORY}`;
  const expected = {
    listenerName: "CONTROLLER",
    voters: [
      { id: 1, directoryId: DIRECTORY, host: "a.example", port: 9093 },
      { id: 2, directoryId: OTHER, host: "::1", port: 9094 },
    ],
  };
  assert.deepEqual(resolveInitialVoters(controller(DYNAMIC), { initialControllers }), expected);
  assert.deepEqual(resolveInitialVoters(BROKER, { initialControllers }), expected);
});

test("serve formats empty directories unless the node is a controller without initial voters", () => {
  checkFormatOnServe(controller(STATIC), () => false);
  checkFormatOnServe(BROKER, () => false);
  checkFormatOnServe(controller(DYNAMIC), () => true);
  assert.throws(
    () => checkFormatOnServe(controller(DYNAMIC), () => false),
    /is not formatted.*with --no-initial-controllers to join.*--standalone/,
  );
});

test("a node that would found a second cluster on an empty volume names the initial controllers to set", () => {
  const voters = [1, 2].map((id) => {
    const endpoints = [{ name: "CONTROLLER", host: `kafka-${id}`, port: 9093 }];
    return { id, directoryId: `directory-${id}`, endpoints, kraftVersions: { min: 0, max: 1 } };
  });
  const all = "1@kafka-1:9093:directory-1,2@kafka-2:9093:directory-2";
  assert.ok(outgrownFounderAdvice("1@kafka-1:9093:directory-1", voters)?.endsWith(`KAFKA_INITIAL_CONTROLLERS=${all}`));
  assert.equal(outgrownFounderAdvice("1@kafka-1:9093:directory-1", voters.slice(0, 1)), null);
  assert.equal(outgrownFounderAdvice(all, voters), null);
  assert.equal(outgrownFounderAdvice(false, voters), null);
});

test("invalid option combinations are rejected with a suggested fix", () => {
  assert.match(
    rejectionMessage(controller(DYNAMIC), {}),
    /--standalone, --initial-controllers, or --no-initial-controllers/,
  );
  for (const options of [{ standalone: true }, { initialControllers: `1@a:9093:${DIRECTORY}` }]) {
    assert.match(rejectionMessage(controller(STATIC), options), /controller\.quorum\.bootstrap\.servers instead of/);
  }
  assert.match(rejectionMessage(BROKER, { standalone: true }), /node 7 is not one/);
  for (const wrong of [
    "1",
    "1@a:9093",
    `x@a:9093:${DIRECTORY}`,
    `1@:9093:${DIRECTORY}`,
    "1@a:9093:short",
    `-1@a:1:${OTHER}`,
  ]) {
    const message = rejectionMessage(controller(DYNAMIC), { initialControllers: wrong });
    assert.ok(message.includes(`"${wrong}"`), message);
  }
  const twice = `1@a:9093:${DIRECTORY},1@b:9093:${OTHER}`;
  assert.match(rejectionMessage(controller(DYNAMIC), { initialControllers: twice }), /node 1 twice/);
  assert.match(rejectionMessage(controller(DYNAMIC), { initialControllers: "," }), /at least one voter/);
});
