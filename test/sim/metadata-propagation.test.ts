import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { PROPAGATION_WAIT_MS } from "../../src/core/server/controller/metadata-propagation.ts";
import { StoryCluster } from "./story/cluster.ts";
import type { StoryOptions } from "./story/options.ts";
import { topicCreation } from "./story/topics.ts";

/** Longer than a metadata change takes in a healthy simulated cluster, in ms. */
const PROMPT_MS = 50;
/** With this setting, the controller does not fence a paused broker during a test. */
const LONG_SESSIONS = { "broker.session.timeout.ms": "60000" };

/** Starts a cluster. `contact` and `other` are two brokers that are not the active controller. */
function start(options: StoryOptions = {}): { cluster: StoryCluster; contact: number; other: number } {
  const cluster = new StoryCluster(options).boot();
  cluster.run(2000);
  const [contact, other] = cluster.brokerIds.filter((id) => !cluster.node(id).status.isActiveController);
  return { cluster, contact, other };
}

function creation(name: string, timeoutMs = 5000) {
  return topicCreation(name, { partitions: 1, replicationFactor: 1 }, {}, timeoutMs);
}

/** Creates a topic. Returns the simulated time until the response, in ms. */
function create(cluster: StoryCluster, broker: number, name: string, timeoutMs?: number): number {
  const sentMs = cluster.nowMs;
  const { topics } = cluster.request(broker, Apis.CreateTopics, 7, creation(name, timeoutMs));
  assert.equal(topics[0].errorCode, ErrorCode.NONE);
  return cluster.nowMs - sentMs;
}

function brokersWith(cluster: StoryCluster, name: string): number[] {
  return cluster.brokerIds.filter((id) => cluster.node(id).image?.topics.byName.has(name));
}

for (const [layout, options] of [
  ["combined nodes", {}],
  ["separate controllers", { nodes: 6, controllers: 3 }],
] as const) {
  test(`a client's change has reached a slow broker when the client gets its response (${layout})`, () => {
    const { cluster, contact, other } = start(options);
    const atResponse: number[][] = [];
    const whileSlow = (send: () => void): void => {
      const count = atResponse.length;
      cluster.pause(other);
      send();
      cluster.run(300);
      cluster.resume(other);
      cluster.until(() => atResponse.length > count, PROMPT_MS, "the response arrives");
    };
    const onResponse = (): void => void atResponse.push(brokersWith(cluster, "orders"));
    whileSlow(() => cluster.call(contact, Apis.CreateTopics, 7, creation("orders"), onResponse));
    const deletion = { topicNames: ["orders"], timeoutMs: 5000 };
    whileSlow(() => cluster.call(contact, Apis.DeleteTopics, 5, deletion, onResponse));
    assert.deepEqual(atResponse, [cluster.brokerIds, []]);
  });
}

test("a silent broker delays only the first change, and is waited for again once it has caught up", () => {
  const { cluster, contact, other } = start({ properties: LONG_SESSIONS });
  for (const round of ["first", "second"]) {
    cluster.pause(other);
    const tookMs = create(cluster, contact, `${round}-delayed`);
    assert.ok(tookMs >= PROPAGATION_WAIT_MS && tookMs < PROPAGATION_WAIT_MS + PROMPT_MS, `${tookMs} ms`);
    assert.ok(create(cluster, contact, `${round}-prompt`) < PROMPT_MS);
    cluster.resume(other);
    cluster.run(5000);
  }
});

test("a silent broker does not cause a request with a short timeout to fail", () => {
  const { cluster, contact, other } = start({ properties: LONG_SESSIONS });
  cluster.pause(other);
  assert.ok(create(cluster, contact, "orders", 200) < 200);
});

test("the wait for a broker ends when the broker is killed", () => {
  const { cluster, contact, other } = start();
  const errorCodes: number[] = [];
  cluster.pause(other);
  cluster.call(contact, Apis.CreateTopics, 7, creation("orders"), ({ topics }) => errorCodes.push(topics[0].errorCode));
  cluster.run(100);
  cluster.kill(other);
  cluster.until(() => errorCodes.length > 0, PROMPT_MS, "the response arrives");
  assert.deepEqual(errorCodes, [ErrorCode.NONE]);
});

test("a controller that shuts down first responds to the changes that are waiting", () => {
  const { cluster, contact, other } = start({ nodes: 6, controllers: 3, properties: LONG_SESSIONS });
  const errorCodes: number[] = [];
  cluster.pause(other);
  cluster.call(contact, Apis.CreateTopics, 7, creation("orders"), ({ topics }) => errorCodes.push(topics[0].errorCode));
  cluster.run(100);
  cluster.shutdown(cluster.node(contact).status.controllerId as number);
  cluster.until(() => errorCodes.length > 0, 5000, "the response arrives");
  assert.deepEqual(errorCodes, [ErrorCode.NONE]);
});
