import type { Observer } from "../../../src/core/ports/index.ts";
import { BROKER_PORT, CONTROLLER_PORT } from "../../../src/sim/broker-program.ts";

export type Configs = Readonly<Record<string, string>>;

/** For stories about records that are acknowledged before they are on disk. */
export const NOT_DURABLE: Configs = { "holdfast.ack.after": "write" };
/** For stories in which a request destroys data immediately. */
export const NO_UNDO: Configs = { "holdfast.undo.window.ms": "0" };

/** Interval of the work on the remote store, in ms. */
export const ROUND_MS = 500;
/** The properties of a broker with tiered storage. */
export const WITH_TIERS: Configs = {
  "remote.log.storage.system.enable": "true",
  "remote.log.manager.task.interval.ms": String(ROUND_MS),
  "rsm.config.dir": "/remote",
  "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
};

export interface StoryOptions {
  readonly seed?: number;
  readonly clusterId?: string;
  /** Number of nodes; by default three, each with both roles. */
  readonly nodes?: number;
  /** Number of controller-only nodes. They have the lowest ids, and all other nodes are broker-only. */
  readonly controllers?: number;
  /** Instead of `controllers`, the nodes with both roles. All other nodes are broker-only. */
  readonly voters?: readonly number[];
  /** Whether the brokers have tiered storage, in the cluster's `store`. */
  readonly tiered?: boolean;
  /** The properties of all nodes. All others have the defaults of `serve`. */
  readonly properties?: Configs;
  /** Whether the transcript includes debug lines and keeps all lines. */
  readonly verbose?: boolean;
  readonly observer?: Observer;
  /** Time that each step of loading the logs takes, in ms. By default, a node loads all logs in one turn. */
  readonly loadStepMs?: number;
  /** Called after each start of a node. */
  afterStart?(id: number): void;
  /** Called whenever `run` has let time pass, which includes all waits. */
  afterRun?(): void;
}

export function initialProperties({ tiered, nodes = 3, properties }: StoryOptions): Configs {
  const replicas = { "offsets.topic.replication.factor": String(Math.min(3, nodes)) };
  return { ...(tiered && { ...WITH_TIERS, ...replicas }), ...properties };
}

/** Returns the properties that give a node its roles and addresses. */
export function roleProperties(id: number, { nodes = 3, controllers, voters }: StoryOptions): Configs {
  const controllerIds = voters ?? Array.from({ length: controllers ?? nodes }, (_, at) => at + 1);
  const roles = [
    { has: id > (controllers ?? 0), name: "broker", listener: `PLAINTEXT://10.0.0.${id}:${BROKER_PORT}` },
    { has: controllerIds.includes(id), name: "controller", listener: `CONTROLLER://10.0.0.${id}:${CONTROLLER_PORT}` },
  ].filter(({ has }) => has);
  return {
    "process.roles": roles.map(({ name }) => name).join(),
    "node.id": String(id),
    "controller.quorum.voters": controllerIds.map((each) => `${each}@10.0.0.${each}:${CONTROLLER_PORT}`).join(),
    listeners: roles.map(({ listener }) => listener).join(),
    "controller.listener.names": "CONTROLLER",
    "log.dirs": "/data",
  };
}
