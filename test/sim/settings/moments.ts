// The moments at which a setting changes. Afterwards, broker 1 leads the scene's partitions. Node 2 is the controller.
import { mock } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { MOVE_RATE_CONFIG } from "../../../src/core/replication/throttles/replication-throttles.ts";
import { LoadTask } from "../../../src/core/storage/loading/load-task.ts";
import { LogLoader } from "../../../src/core/storage/loading/log-loader.ts";
import type { LogContext } from "../../../src/core/storage/log-context.ts";
import { moveTo } from "../directories.ts";
import type { StoryCluster } from "../story/cluster.ts";

export const DIRECTORIES = ["/data", "/other"];

/** The steps that a moment puts in order. */
export interface Steps {
  readonly cluster: StoryCluster;
  readonly topic: string;
  /** The topic whose partition holds the affected state: `topic`, or that of the group coordinator. */
  readonly subject: string;
  /** Creates `topic` on these brokers. */
  create(replicas: readonly number[]): void;
  /** Writes the records that the observation needs. */
  prepare(): void;
  /** Changes the setting through node 2. */
  change(): void;
}

export const MOMENTS: Readonly<Record<string, (steps: Steps) => void>> = {
  "a load": ({ cluster, subject, create, prepare, change }) => {
    create([1, 2]);
    prepare();
    cluster.shutdown(1);
    whileLoading(cluster, subject, () => {
      change();
      const { offset } = cluster.node(2).image ?? { offset: 0 };
      cluster.until(() => cluster.node(1).status.metadataOffset >= offset, 5000, "the change has arrived");
    });
  },

  "a crash": ({ cluster, create, prepare, change }) => {
    create([1, 2]);
    prepare();
    cluster.kill(1);
    change();
    // The logs are loaded with the outdated metadata.
    const heal = cluster.isolate(1);
    cluster.start(1);
    cluster.run(100);
    heal();
  },

  "a creation": ({ cluster, topic, create, prepare, change }) => {
    whilePaused(cluster, () => {
      create([1, 2]);
      change();
    });
    cluster.until(() => cluster.leads(1, topic), 5000, "the topic is created");
    prepare();
  },

  "a reassignment": ({ cluster, topic, create, prepare, change }) => {
    create([2]);
    prepare();
    whilePaused(cluster, () => {
      reassign(cluster, topic, [1, 2]);
      change();
    });
  },

  "a move": ({ cluster, subject, create, prepare, change }) => {
    create([1, 2]);
    prepare();
    const from = cluster.log(1, subject).parentDirectory;
    cluster.setConfigs({ [MOVE_RATE_CONFIG]: 0 }, 1);
    moveTo(cluster, DIRECTORIES.find((path) => path !== from) as string, subject);
    cluster.until(() => cluster.log(1, subject).isMoving, 5000, "the move begins");
    change();
    cluster.setConfigs({ [MOVE_RATE_CONFIG]: null }, 1);
    cluster.until(() => cluster.log(1, subject).parentDirectory !== from, 5000, "the move ends");
  },

  "a change of leader": ({ cluster, subject, create, prepare, change }) => {
    create([1, 2]);
    prepare();
    reassign(cluster, subject, [2, 1]);
    elect(cluster, subject, 2);
    reassign(cluster, subject, [1, 2]);
    whilePaused(cluster, () => {
      requestElection(cluster, subject);
      change();
    });
  },
};

/** Waits until both replicas of a topic are in sync, and makes its first replica, `id`, the leader. */
export function elect(cluster: StoryCluster, topic: string, id: number): void {
  cluster.until(() => cluster.partition(topic, 2).isr.length === 2, 30_000, `the ISR of ${topic} is full`);
  if (cluster.leaderOf(topic, 2) !== id) requestElection(cluster, topic);
  cluster.until(() => cluster.leads(id, topic) && cluster.leaderOf(topic) === id, 5000, `broker ${id} leads ${topic}`);
}

function requestElection(cluster: StoryCluster, topic: string): void {
  cluster.request(2, Apis.ElectLeaders, 2, { topicPartitions: [{ topic, partitions: [0] }], timeoutMs: 3000 });
}

function reassign(cluster: StoryCluster, name: string, replicas: readonly number[]): void {
  const topics = [{ name, partitions: [{ partitionIndex: 0, replicas }] }];
  cluster.request(2, Apis.AlterPartitionReassignments, 0, { topics, timeoutMs: 5000 });
}

/** Makes broker 1 receive all metadata of `work` together. */
function whilePaused(cluster: StoryCluster, work: () => void): void {
  cluster.pause(1);
  work();
  cluster.resume(1);
}

/** Starts broker 1, and runs `work` after it has begun to load the topic's log, but before it has finished. */
function whileLoading(cluster: StoryCluster, topic: string, work: () => void): void {
  const [{ step }, { onTimer }] = [LogLoader.prototype, LoadTask.prototype];
  cluster.start(1);
  const context = cluster.node(1).logs?.context as LogContext;
  context.config = { ...context.config, loadSliceMs: 0 };
  let hasBegun = false;
  let isHeld = true;
  const mocks = [
    mock.method(LogLoader.prototype, "step", function (this: LogLoader): boolean {
      hasBegun ||= this.log.topic === topic;
      return !(hasBegun && isHeld) && step.call(this);
    }),
    mock.method(LoadTask.prototype, "onTimer", function (this: LoadTask): void {
      if (hasBegun && isHeld) context.ports.timers.schedule(1, this);
      else onTimer.call(this);
    }),
  ];
  try {
    cluster.until(() => hasBegun, 5000, `the load of ${topic} begins`);
    work();
    isHeld = false;
  } finally {
    for (const each of mocks) each.mock.restore();
  }
}
