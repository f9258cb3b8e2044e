import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { engine, leaderOf, makeTopic, startCluster, until, untilInSync } from "../support/cluster.ts";
import { Workload } from "../support/workload.ts";

// Tests a link that is broken in only one direction, so that a broker can send but not receive, or
// the reverse. Clients can always reach the broker.

const skip = engine === "holdfast" ? false : "only Holdfast's brokers can be isolated from each other";
let cluster: LocalCluster;

before(async () => {
  if (skip === false) cluster = await startCluster();
});
after(() => cluster?.stop());

for (const [what, canSend] of [
  ["cannot send to its peers", false],
  ["cannot receive from its peers", true],
] as const) {
  test(`if a leader ${what}, another broker takes over and acks=all works again`, { skip }, async () => {
    const topic = await makeTopic(cluster, `${canSend ? "deaf" : "mute"}:3:3`);
    const workload = await Workload.start(cluster, topic, 3, 100);
    await workload.progress(5);
    const leader = await leaderOf(cluster, topic);
    const peers = cluster.brokers.map(({ plan }) => plan.id).filter((id) => id !== leader);
    const [a, b] = canSend ? [peers, [leader]] : [[leader], peers];
    const heal = await cluster.faults.add({ kind: "partition", a, b, oneWay: true });
    await until("another broker leads", 60_000, async () => (await leaderOf(cluster, topic)) !== leader);
    // All three partitions must make progress while the link is still broken.
    await workload.progress(10);
    await heal();
    await untilInSync(cluster, topic);
    await workload.progress(5);
    await workload.stop();
    await workload.verify();
  });
}
