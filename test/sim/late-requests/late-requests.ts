import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../../src/core/protocol/apis.ts";
import { StampCheck } from "../../../src/core/server/front/stamp-check.ts";
import type { KeptRequest, RequestTrap } from "../../../src/sim/network/lateness.ts";
import { replaceMethod } from "../../../src/sim/planted/plant.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { Configs } from "../story/options.ts";
import { topicCreation } from "../story/topics.ts";

/** Returns the running controller 1 and brokers 2 to 4, with a proxy between them that hides resets. */
export function lateCluster(properties: Configs = {}): StoryCluster {
  const internalTopics = ["transaction.state.log", "offsets.topic", "share.coordinator.state.topic"];
  const counts = Object.fromEntries(internalTopics.map((name) => [`${name}.num.partitions`, "1"]));
  return new StoryCluster({ nodes: 4, controllers: 1, properties: { ...counts, ...properties } }).boot();
}

/** Keeps the next request of `api` that `cause` makes a node send. */
export function keep(cluster: StoryCluster, api: Api, cause: () => void): KeptRequest {
  const kept: KeptRequest[] = [];
  const trap: RequestTrap = {
    matches: (key) => key === api.key && kept.length === 0,
    onKept: (request) => kept.push(request),
  };
  cluster.network.lateness.traps.add(trap);
  cause();
  cluster.until(() => kept.length > 0, 10_000, `a node sends ${api.name}`);
  return kept[0];
}

export function deliver(cluster: StoryCluster, request: KeptRequest): void {
  request.deliver();
  cluster.run(300);
}

/** These steps use broker 4, because the proxy may keep a request of another broker. */
export function create(cluster: StoryCluster, name: string, brokerIds: number[]): void {
  assert.equal(cluster.request(4, Apis.CreateTopics, 7, topicCreation(name, brokerIds)).topics[0].errorCode, 0);
  cluster.run(300);
}

export function remove(cluster: StoryCluster, name: string): void {
  const { responses } = cluster.request(4, Apis.DeleteTopics, 6, { topics: [{ name }], timeoutMs: 5000 });
  assert.equal(responses[0].errorCode, 0);
  cluster.run(300);
}

export function lead(cluster: StoryCluster, name: string, leader: number): void {
  cluster.until(() => cluster.topic(name) !== undefined, 5000, `${name} exists`);
  const replicas = [leader, ...cluster.brokerIds.filter((id) => id !== leader)];
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  cluster.request(4, Apis.AlterPartitionReassignments, 0, { topics, timeoutMs: 5000 });
  cluster.request(4, Apis.ElectLeaders, 2, { topicPartitions: [{ topic: name, partitions: [0] }], timeoutMs: 5000 });
  cluster.untilLeader(leader, 5000, name);
  cluster.run(500);
}

const WITHOUT = {
  order: () => replaceMethod(StampCheck, "takeSequence", () => () => true),
  age: () => replaceMethod(StampCheck, "hasExpired", () => () => false),
  leaders: () => replaceMethod(StampCheck, "hasSameLeaders", () => () => true),
};

/** Tests that a story has the expected result, and has another one without one rule of `StampCheck`. */
export function testRule(rule: keyof typeof WITHOUT, title: string, expected: unknown, story: () => unknown): void {
  test(title, () => {
    assert.deepEqual(story(), expected);
    const restore = WITHOUT[rule]();
    try {
      assert.notDeepEqual(story(), expected, `the story needs the rule about ${rule}`);
    } finally {
      restore();
    }
  });
}
