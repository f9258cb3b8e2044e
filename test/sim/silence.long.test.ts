import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import {
  BOUND_MS,
  completesWhenFollowerDies,
  completesWhenFollowerIsFenced,
  distrustsIsolatedController,
  doesNotFenceProducers,
  FAULTS,
  keepsDeafBrokerFenced,
  noticesReturnedFollower,
  reachesNoBroker,
  recordsResume,
  redirectsProducers,
  rejoinsQuickly,
  replacesSilentQuorumLeader,
  startCluster,
  toleratesCommonStall,
  toleratesSingleStalls,
} from "./silence-stories.ts";

test("a pending produce completes when a follower that is catching up dies", completesWhenFollowerDies);
test(
  "a pending produce completes when a follower that is about to join the ISR is fenced",
  completesWhenFollowerIsFenced,
);

test("a silent quorum leader is replaced as soon as its response is overdue", replacesSilentQuorumLeader);

for (const fault of Object.keys(FAULTS)) {
  test(`records flow again within 2.5 s when a broker ${fault}, even if it is the active controller`, () => {
    for (const isController of [false, true]) recordsResume(fault, { isController, seed: 3 });
  });
}

test("records flow again within 2 s when a broker is paused or completely isolated", () => {
  for (const fault of ["is paused", "is isolated from everything"]) {
    for (const isController of [false, true]) {
      for (let seed = 1; seed <= 8; seed++) recordsResume(fault, { isController, seed, boundMs: 2000 });
    }
  }
});

test(
  "records flow again within 2.5 s when a restarted broker loses its link to another broker",
  noticesReturnedFollower,
);

test("an isolated broker does not hold up clients that request metadata from it", () => {
  for (const isController of [false, true])
    recordsResume("is isolated from its peers", { isController, requestsFromAll: true, seed: 5 });
});

test("records flow again if the fault ends just before or just after the broker is fenced", () => {
  for (const healsAfterMs of [1500, 1800, 2300]) {
    recordsResume("is paused", { healsAfterMs });
    recordsResume("is isolated from everything", { healsAfterMs });
  }
});

test("a broker that cannot reach any other broker is replaced within 2.5 s, and no other broker is fenced", () => {
  reachesNoBroker({ nodes: 6, controllers: 3 });
  reachesNoBroker({ nodes: 5, seed: 2 });
});

test("an isolated broker is in sync again within 2 s after the network partition heals", rejoinsQuickly);

test("a leader that was replaced while isolated does not reject producers' sequence numbers", redirectsProducers);

test("a coordinator that was replaced while isolated does not fence producers", doesNotFenceProducers);

test("a broker that can send data but not receive it stays fenced", keepsDeafBrokerFenced);

test("a broker does not trust a controller that is isolated along with it", distrustsIsolatedController);

test("a paused broker or controller is replaced just as quickly when the controllers are separate nodes", () => {
  const apart = { nodes: 6, controllers: 3 };
  recordsResume("is paused", apart);
  const cluster = startCluster(apart);
  const controller = cluster.node(4).raft?.leaderId as number;
  cluster.run(1000);
  cluster.pause(controller);
  cluster.run(1300);
  const [broker] = cluster.brokerIds;
  cluster.pause(broker);
  const isFenced = () => cluster.node(5).image?.cluster.brokers.get(broker)?.fenced === true;
  cluster.until(isFenced, BOUND_MS, "the broker is fenced by the next controller");
});

test("no broker is fenced if all nodes stall together and resume one at a time", toleratesCommonStall);

test("no broker is fenced when a broker or the controller stalls briefly", toleratesSingleStalls);

test("a silent broker is fenced at the configured broker.session.timeout.ms, and not earlier", () => {
  const cluster = startCluster({ properties: { "broker.session.timeout.ms": "9000" } });
  const controller = cluster.node(1).raft?.leaderId as number;
  const [silent] = cluster.ids.filter((id) => id !== controller);
  cluster.run(1000);
  cluster.pause(silent);
  const isFenced = () => cluster.node(controller).image?.cluster.brokers.get(silent)?.fenced === true;
  cluster.run(6900);
  assert.ok(!isFenced(), cluster.transcript());
  cluster.until(isFenced, 2200, "the broker is fenced at its session timeout");
});

const SHORTEST = { properties: { "holdfast.silence.timeout.ms": "600" } };

test("with the shortest holdfast.silence.timeout.ms, records flow again within 1 s when a broker is paused", () => {
  for (const isController of [false, true]) recordsResume("is paused", { ...SHORTEST, isController, boundMs: 1000 });
});

test("with the shortest holdfast.silence.timeout.ms, an isolated leader steps down before it is replaced", () => {
  const cluster = startCluster(SHORTEST);
  const controller = cluster.node(1).raft?.leaderId as number;
  const [silent] = cluster.ids.filter((id) => id !== controller);
  const isFenced = () => cluster.node(controller).image?.cluster.brokers.get(silent)?.fenced === true;
  cluster.run(1000);
  cluster.isolate(silent);
  cluster.until(isFenced, BOUND_MS, "the broker is fenced");
  const [{ partitions }] = cluster.request(silent, Apis.Metadata, 9, { topics: [{ name: "orders" }] }).topics;
  assert.ok(partitions.every(({ leaderId }) => leaderId !== silent));
});
