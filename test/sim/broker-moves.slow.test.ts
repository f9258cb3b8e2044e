import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs } from "../../src/admin/configs.ts";
import {
  electPreferred,
  planMoves,
  type SizedMove,
  setCordoned,
  surveyBrokers,
  unregisterBroker,
} from "../../src/admin/reassignments/brokers.ts";
import { cancelMoves, startMoves, throttleRunningMoves } from "../../src/admin/reassignments/execution.ts";
import { waitForMoves } from "../../src/admin/reassignments/progress.ts";
import { fetchRates, releaseThrottles, throttledTopics } from "../../src/admin/reassignments/throttles.ts";
import { drain } from "../../src/cli/reassignments/broker-actions.ts";
import { fillPartitions, movesCluster, ONE_IN_SYNC, recordsOn } from "./moves.ts";
import type { StoryCluster } from "./story/cluster.ts";

/** Starts a cluster whose topic `t` has 40 records in four partitions on brokers 2, 3 and 4. */
function withTopic(): StoryCluster {
  const cluster = movesCluster();
  cluster.createTopic(
    "t",
    [
      [2, 3, 4],
      [3, 4, 2],
      [4, 2, 3],
      [2, 4, 3],
    ],
    ONE_IN_SYNC,
  );
  fillPartitions(cluster, "t", 10, 10_000);
  return cluster;
}

function plan(cluster: StoryCluster, leaving: number | null): Promise<SizedMove[]> {
  return cluster.admin(async (admin) => planMoves(admin, await surveyBrokers(admin), leaving));
}

/** Returns the throttled topics, and the brokers that have a rate. */
function throttles(cluster: StoryCluster): Promise<(string | number)[]> {
  return cluster.admin(async (admin) => [
    ...(await throttledTopics(admin, null)).keys(),
    ...(await fetchRates(admin)).map(({ broker }) => broker),
  ]);
}

test("balancing gives a new broker its share, and its wait outlasts an outage of the controller", async () => {
  const cluster = withTopic();
  const moves = await plan(cluster, null);
  await cluster.admin((admin) => startMoves(admin, moves, 10_000));
  await assert.rejects(plan(cluster, 4), /An earlier move of 3 partitions has not finished/);
  cluster.kill(1);
  const left: number[] = [];
  await cluster.admin(async (admin) => {
    void admin.runtime.pause(12_000).then(() => cluster.start(1));
    await waitForMoves(admin, moves, (open) => left.push(open.reduce((sum, move) => sum + move.remainingBytes, 0)));
    await releaseThrottles(admin, ["t"]);
    await electPreferred(admin, moves);
  });
  assert.ok(left[0] > left[1], left.join());
  for (const { replicas, leaders } of (await cluster.admin(surveyBrokers)).brokers)
    assert.deepEqual([replicas, leaders], [3, 1]);
  assert.deepEqual(await throttles(cluster), []);
  assert.deepEqual(await plan(cluster, null), []);
});

test("a dead broker can be drained, and only an empty, stopped broker can be unregistered", async () => {
  const cluster = withTopic();
  const unregister = (id: number, isDryRun = false) => cluster.admin((admin) => unregisterBroker(admin, id, isDryRun));
  cluster.kill(4);
  cluster.run(5000);
  await assert.rejects(unregister(4), /Broker 4 still has 4 replicas/);
  await assert.rejects(unregister(5), /Broker 5 is still in the cluster/);
  await assert.rejects(plan(cluster, null), /Broker 4 has 4 replicas but does not respond/);
  const moves = await plan(cluster, 4);
  await cluster.admin((admin) => startMoves(admin, moves, 1_000_000));
  await cluster.admin((admin) => waitForMoves(admin, moves, () => undefined));
  assert.equal(recordsOn(cluster, 5, "t"), 40);
  await unregister(4, true);
  await unregister(4);
  await assert.rejects(unregister(4), /There is no broker 4; the cluster has 2, 3, 5/);
});

test("a drain is rejected if its only target is cordoned or too small, or a partition has no leader", async () => {
  const cluster = withTopic();
  await cluster.admin((admin) => setCordoned(admin, 5, true));
  await assert.rejects(plan(cluster, 4), /t-0 on broker 4 has nowhere to go/);
  await cluster.admin((admin) => setCordoned(admin, 5, false));
  cluster.disk(5).behaviour.capacityBytes = 300_000;
  cluster.run(60_000);
  await assert.rejects(plan(cluster, 4), /Broker 5 would get 1 MB, but has only 0 MB free/);
  cluster.createTopic("single", [[4]], ONE_IN_SYNC);
  cluster.shutdown(4);
  await assert.rejects(plan(cluster, 4), /single-0 has no leader/);
});

test("a cancelled move fails its wait and loses its throttle, while another move keeps the rates", async () => {
  const cluster = withTopic();
  cluster.createTopic("u", [[2]], ONE_IN_SYNC);
  fillPartitions(cluster, "u", 10, 100_000);
  const first = [{ topic: "t", partition: 0, before: [2, 3, 4], after: [2, 3, 5] }];
  const second = [{ topic: "u", partition: 0, before: [2], after: [5] }];
  await cluster.admin((admin) => startMoves(admin, [...first, ...second], 1024));
  await cluster.admin((admin) => cancelMoves(admin, first));
  await assert.rejects(
    cluster.admin((admin) => waitForMoves(admin, first, () => undefined)),
    /t-0 was cancelled/,
  );
  assert.deepEqual(await throttles(cluster), ["u", 2, 3, 4, 5]);
  await cluster.admin((admin) => cancelMoves(admin, second));
  assert.deepEqual(await throttles(cluster), []);
});

test("a rejected move leaves no throttle behind, apart from the operator's own list of *", async () => {
  const cluster = withTopic();
  const move = () =>
    cluster.admin((admin) => startMoves(admin, [{ topic: "t", partition: 0, before: [2, 3, 4], after: [2, 9] }], 1024));
  await assert.rejects(move(), /INVALID_REPLICA_ASSIGNMENT/);
  assert.deepEqual(await throttles(cluster), []);
  await cluster.admin((admin) =>
    alterConfigs(admin, { type: "topic", name: "t" }, [{ name: "leader.replication.throttled.replicas", value: "*" }]),
  );
  await assert.rejects(move(), /INVALID_REPLICA_ASSIGNMENT/);
  assert.deepEqual((await cluster.admin((admin) => throttledTopics(admin, null))).get("t"), {
    leader: "*",
    follower: "",
  });
});

test("the end of a move removes its own throttle, but no list that was set by hand", async () => {
  const cluster = withTopic();
  const handSet = { one: ["", "0:3"], same: ["0:2,0:3", "0:2,0:3"], apart: ["0:2", "1:3"] };
  for (const [name, [leader, follower]] of Object.entries(handSet)) {
    cluster.createTopic(name, [[2, 3]], ONE_IN_SYNC);
    await cluster.admin((admin) =>
      alterConfigs(admin, { type: "topic", name }, [
        { name: "leader.replication.throttled.replicas", value: leader || null },
        { name: "follower.replication.throttled.replicas", value: follower },
      ]),
    );
  }
  const moves = [{ topic: "t", partition: 0, before: [2, 3, 4], after: [2, 3, 5] }];
  await cluster.admin(async (admin) => {
    await startMoves(admin, moves, 1_000_000);
    await waitForMoves(admin, moves, () => undefined);
    assert.deepEqual(await releaseThrottles(admin, null), ["t"]);
  });
  assert.deepEqual(new Set(await throttles(cluster)), new Set([...Object.keys(handSet), 2, 3, 4, 5]));
});

test("a new rate names the dead brokers that did not get it", async () => {
  const cluster = withTopic();
  const moves = [{ topic: "t", partition: 0, before: [2, 3, 4], after: [2, 3, 5] }];
  assert.deepEqual(await cluster.admin((admin) => startMoves(admin, moves, 1024)), []);
  cluster.kill(5);
  cluster.run(5000);
  assert.deepEqual(await cluster.admin((admin) => throttleRunningMoves(admin, null, 2048)), [5]);
});

test("a drain whose moves are rejected lifts its cordon, but not an earlier one", async () => {
  const cluster = withTopic();
  const stateAfterRejection = async (): Promise<string | undefined> => {
    await assert.rejects(
      cluster.admin((admin) => drain(admin, { wait: true, throttle: -1 }, 4)),
      /throttled\.rate/,
    );
    return (await cluster.admin(surveyBrokers)).brokers.find(({ id }) => id === 4)?.state;
  };
  assert.equal(await stateAfterRejection(), "running");
  await cluster.admin((admin) => setCordoned(admin, 4, true));
  assert.equal(await stateAfterRejection(), "cordoned");
});
