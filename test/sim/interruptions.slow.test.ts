// How long one node's fault interrupts clients, in simulated time and with the default configs.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import type { DiskOperation } from "../../src/core/storage/files/forwarding-disk.ts";
import { StoryCluster } from "./story/cluster.ts";
import { hangOneSync } from "./story/disks.ts";
import { topicCreation } from "./story/topics.ts";
import { KINDS, type Kind, simulatedWorkload, type Worker } from "./story/workload.ts";

const LIMIT_MS = 5000;
/** Time for which a fault is watched if the clients recover, and if they do not, in ms. */
const WATCH_MS = 6000;
const GIVE_UP_MS = 40_000;
const HANG = Number.POSITIVE_INFINITY;

type Fault = (cluster: StoryCluster, victim: number, peers: readonly number[]) => unknown;

function delay(operations: readonly DiskOperation[], ms: number): Fault {
  return (cluster, victim) => {
    const untilUs = (cluster.nowMs + 2 * GIVE_UP_MS) * 1000;
    cluster.disk(victim).behaviour.gray = { operations, directory: "", extraUs: ms * 1000, untilUs };
  };
}

/** Another program fills a disk of 10 GiB. */
function leaveFree(bytes: number): Fault {
  return (cluster, victim) => {
    const disk = cluster.disk(victim);
    disk.behaviour.capacityBytes = 10 * 2 ** 30;
    disk.usedBytes = disk.behaviour.capacityBytes - bytes;
  };
}

const FAULTS: Readonly<Record<string, Fault>> = {
  "a kill": (cluster, victim) => cluster.kill(victim),
  "a power loss": (cluster, victim) => cluster.kill(victim, true),
  "a pause": (cluster, victim) => cluster.pause(victim),
  isolation: (cluster, victim) => cluster.isolate(victim),
  "losing the packets to the peers": (cluster, victim, peers) => peers.map((peer) => cluster.cut(victim, peer)),
  "losing the packets from the peers": (cluster, victim, peers) => peers.map((peer) => cluster.cut(peer, victim)),
  "a disk whose reads and writes hang": delay(["read", "write"], HANG),
  "a disk whose syncs hang": delay(["sync"], HANG),
  "a disk whose operations take 2 s": delay(["read", "write", "sync"], 2000),
  "one hung sync of the journal": (cluster, victim) => hangOneSync(cluster, victim, "/data/holdfast.journal/"),
  "one hung sync of a segment": (cluster, victim) => {
    hangOneSync(cluster, victim, "/data/leader-0/");
    // A large write bypasses the journal.
    cluster.tryWrite(new Uint8Array(100_000), { topic: "leader", timeoutMs: 10 });
  },
  "one hung sync of the metadata log": (cluster, victim, [peer]) => {
    hangOneSync(cluster, victim, "/data/__cluster_metadata-0/");
    cluster.tryRequest(peer, Apis.CreateTopics, 7, topicCreation("new", { partitions: 1 }), 10);
  },
  "a disk below its reserve": leaveFree(200 * 2 ** 20),
  "a disk below a quarter of its reserve": leaveFree(10 * 2 ** 20),
  "a full disk": leaveFree(0),
};

/** Starts clients for which the victim has each role. Their leader and their coordinator are different brokers. */
function startClients(
  cluster: StoryCluster,
  victim: number,
  [one, other]: readonly number[],
): Map<string, Record<Kind, Worker>> {
  const roles = [
    { role: "follower", replicas: [one, victim, other], coordinator: other },
    { role: "leader", replicas: [victim, one, other], coordinator: other },
    { role: "coordinator", replicas: [other, victim, one], coordinator: victim },
  ];
  for (const { role, replicas } of roles) cluster.createTopic(role, replicas);
  const load = simulatedWorkload(cluster);
  return new Map(
    roles.map(({ role, coordinator }) => [
      role,
      {
        writes: load.writes(role),
        transactions: load.transactions([role], coordinator),
        commits: load.commits(role, coordinator),
      },
    ]),
  );
}

for (const [name, inject] of Object.entries(FAULTS)) {
  for (const isController of [false, true]) {
    test(`on ${isController ? "the active controller" : "a broker"}, ${name} interrupts for at most 5 s`, (t) => {
      const cluster = new StoryCluster().boot();
      const victim =
        cluster.ids.find((id) => cluster.node(id).status.isActiveController === isController) ?? assert.fail();
      const peers = cluster.ids.filter((id) => id !== victim);
      const clients = startClients(cluster, victim, peers);
      const workers = [...clients.values()].flatMap((each) => Object.values(each));
      cluster.run(1000);

      inject(cluster, victim, peers);
      cluster.run(WATCH_MS);
      const endMs = cluster.nowMs + GIVE_UP_MS;
      while (cluster.nowMs < endMs && workers.some(({ waitingMs }) => waitingMs > 100)) cluster.run(100);

      const seconds = ({ interruptionMs }: Worker): string => `${(interruptionMs / 1000).toFixed(1)} s`;
      const lines = [...clients].map(
        ([role, each]) => `${role}: ${KINDS.map((kind) => `${kind} ${seconds(each[kind])}`).join(", ")}`,
      );
      t.diagnostic(lines.join("; "));
      assert.ok(
        workers.every(({ interruptionMs }) => interruptionMs <= LIMIT_MS),
        `${lines.join("\n")}\n${cluster.transcript()}`,
      );
    });
  }
}
