import { DATA_DIRECTORIES } from "../../../src/sim/data-directories.ts";
import type { Directory } from "../../../src/sim/disk/directory.ts";
import { NO_UNDO } from "../story/options.ts";
import { awaitFullIsr, requestLeadership } from "./leadership.ts";
import { Supervisor } from "./supervisor.ts";
import { Acknowledged, DATA_TOPICS, Writer } from "./writer.ts";

export interface Setup {
  /** Whether acknowledgements wait for fsync. */
  readonly syncs: boolean;
  /** Whether the metadata log has snapshots and several segments, and loses its oldest segments. */
  readonly hasSnapshots: boolean;
  readonly hasTwoDirectories: boolean;
  /** Whether each node has a deleted topic and a spare copy. */
  readonly hasCopies: boolean;
}

/** A cluster that holds data and was shut down cleanly. */
interface StoppedCluster {
  readonly disks: readonly Directory[];
  readonly acknowledged: Acknowledged;
  readonly elapsedMs: number;
}

const PROPERTIES = {
  "auto.create.topics.enable": "false",
  "auto.leader.rebalance.enable": "false",
  "min.insync.replicas": "2",
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "super.users": "User:ANONYMOUS",
  // Segments cannot be smaller than 1 MB, but they also roll when their index is full.
  "log.index.size.max.bytes": "48",
  "log.index.interval.bytes": "100",
  "log.cleaner.backoff.ms": "2000",
  "log.cleaner.min.cleanable.ratio": "0.2",
  "log.retention.check.interval.ms": "2000",
  "offsets.retention.check.interval.ms": "2000",
  "transaction.remove.expired.transaction.cleanup.interval.ms": "2000",
  "log.segment.delete.delay.ms": "1000",
};

const SNAPSHOT_PROPERTIES = {
  "metadata.log.max.record.bytes.between.snapshots": "4000",
  "metadata.log.segment.ms": "2000",
  "metadata.max.retention.bytes": "20000",
};

const stoppedClusters = new Map<string, StoppedCluster>();

/**
 * Returns a stopped cluster that holds every kind of data, with what it has acknowledged and a
 * backup of each disk. The data is written once per setup, and then copied.
 */
export function preparedCluster(
  setup: Setup,
  seed: number,
  verbose: boolean,
): { supervisor: Supervisor; acknowledged: Acknowledged; disks: readonly Directory[] } {
  const key = JSON.stringify(setup);
  const stopped = stoppedClusters.get(key) ?? prepare(setup);
  stoppedClusters.set(key, stopped);
  const supervisor = new Supervisor({ seed, verbose, properties: propertiesOf(setup) });
  const { cluster } = supervisor;
  for (const id of cluster.ids) {
    const disk = cluster.disk(id);
    disk.root = stopped.disks[id - 1].clone();
    disk.recount();
  }
  cluster.run(stopped.elapsedMs + 1000);
  return { supervisor, acknowledged: structuredClone(stopped.acknowledged), disks: stopped.disks };
}

function propertiesOf({ syncs, hasSnapshots, hasTwoDirectories, hasCopies }: Setup): Record<string, string> {
  return {
    ...PROPERTIES,
    ...(hasSnapshots ? SNAPSHOT_PROPERTIES : {}),
    ...(hasCopies ? {} : NO_UNDO),
    "holdfast.ack.after": syncs ? "fsync" : "write",
    "log.dirs": DATA_DIRECTORIES.slice(0, hasTwoDirectories ? 2 : 1).join(","),
  };
}

function prepare(setup: Setup): StoppedCluster {
  const supervisor = new Supervisor({ properties: propertiesOf(setup) });
  const { cluster } = supervisor;
  const acknowledged = new Acknowledged();
  const writer = new Writer(supervisor, acknowledged);
  for (const id of cluster.ids) supervisor.start(id);
  cluster.untilReady();
  writer.createDataTopics();
  // Each node leads once, so that the logs have several leader epochs.
  for (const id of cluster.ids) {
    supervisor.eventually(`node ${id} leads`, () => requestLeadership(supervisor, id, DATA_TOPICS) || null);
    writer.writeEverything();
    cluster.run(2500);
  }
  writer.deleteRecords();
  if (setup.hasCopies) writer.leaveCopies();
  writer.writeEverything();
  awaitFullIsr(supervisor);
  supervisor.stop(cluster.ids, "clean");
  return { disks: cluster.ids.map((id) => cluster.disk(id).root.clone()), acknowledged, elapsedMs: cluster.nowMs };
}
