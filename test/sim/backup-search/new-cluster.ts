// The cluster that a restore or promotion gives.
import { flawOf } from "../../../src/admin/backup/manifest.ts";
import { brokerIdsOf, restoredRecords } from "../../../src/backup/restored-records.ts";
import { openChosen } from "../../../src/backup/rounds/choice.ts";
import { publish, StagedNode } from "../../../src/backup/staging/staged-node.ts";
import { Failure } from "../../../src/runtime/failure.ts";
import { StandbyMachine } from "../standby-machine.ts";
import { Client } from "./clients.ts";
import { contentsOfCluster } from "./contents.ts";
import { locate } from "./inspector.ts";
import type { Contents } from "./judge.ts";
import { BROKER_PROPERTIES, type Sites } from "./sites.ts";
import { orFailure, Violation, World } from "./world.ts";

const START_MS = 60_000;

/** The directories of a new cluster's nodes, from node 1 on, and how to judge what its clients get. */
export interface NewCluster {
  readonly clusterId: string;
  readonly machines: readonly StandbyMachine[];
  judge(contents: Contents): void;
}

/** Returns null if a lost object prevents the restore. */
export async function restoreNodes({ world, destinations }: Sites): Promise<NewCluster | null> {
  const { inspector, place } = world.random.pick(destinations);
  if ((await inspector.restore({}, false)) === null) return null;
  const timeline = await inspector.timeline();
  const backup = await openChosen(timeline, {});
  const { manifest, image } = backup;
  world.tell(`The operator restores all nodes from ${place.name}.`);
  const machines: StandbyMachine[] = [];
  for (const id of brokerIdsOf(image)) {
    machines.push(new StandbyMachine(timeline.rounds, id, id));
    const { ports, layout, restrict } = machines[machines.length - 1].site;
    const node = await StagedNode.open(ports, layout);
    await node.advance(backup);
    await node.finish(backup, [...restoredRecords(image)], null);
    await publish(ports.disk, layout, await node.sync(), restrict);
  }
  const judge = (contents: Contents): void =>
    inspector.judge("The restored cluster", {}, locate(backup), contents, flawOf(manifest));
  return { clusterId: manifest.restoredClusterId, machines, judge };
}

/** Starts the new cluster on a site of its own, and returns what its clients get. */
export async function readNewCluster(
  { world: old, told }: Sites,
  { clusterId, machines }: NewCluster,
): Promise<Contents> {
  const properties = {
    ...BROKER_PROPERTIES,
    "offsets.topic.replication.factor": "1",
    "log.dirs": machines[0].site.layout.logDirs.join(),
  };
  const world = new World({ seed: 1, clusterId, nodes: machines.length, properties }, 1, old.story);
  world.cluster.sleep(old.cluster.nowMs);
  for (const [at, machine] of machines.entries()) world.cluster.disk(at + 1).replaceFiles(machine.copyFiles());
  world.cluster.startAll();
  const found: Contents[] = [];
  await world.play(async (program) => {
    while (found.length === 0) {
      await program.runtime.pause(2000);
      const result = await orFailure(
        program.connect().then((admin) => contentsOfCluster(new Client(world, told, admin))),
      );
      const stopped = world.cluster.ids.find((id) => world.cluster.stopReason(id) !== null);
      if (stopped !== undefined)
        throw new Violation(`Node ${stopped} of the new cluster stops: ${world.cluster.stopReason(stopped)}`);
      if (!(result instanceof Failure) && world.cluster.ids.every((id) => world.cluster.node(id).status.ready))
        found.push(result);
      else if (world.cluster.nowMs > START_MS)
        throw new Violation(`The new cluster cannot be read: ${result}\n${world.cluster.transcript(20)}`);
    }
  }, 2 * START_MS);
  return found[0];
}
