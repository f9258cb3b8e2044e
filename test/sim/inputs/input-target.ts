import { randomUuid } from "../../../src/core/base/uuid.ts";
import { nodeConfigFrom } from "../../../src/core/config/node-config-from.ts";
import { METADATA_VERSION, SUPPORTED_FEATURES } from "../../../src/core/metadata/feature-levels.ts";
import type { MetadataImage } from "../../../src/core/metadata/image.ts";
import type { InitialVoter } from "../../../src/core/server/bootstrap-file.ts";
import { formatNode } from "../../../src/core/server/format.ts";
import { Dispatcher } from "../../../src/core/server/front/dispatcher.ts";
import { ServerConnection } from "../../../src/core/server/front/server-connection.ts";
import { runDueChecks } from "../../../src/core/server/test-hooks.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { combineRemovals, replaceMethod } from "../../../src/sim/planted/plant.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { Configs } from "../story/options.ts";

export const PORTS = { broker: 9092, controller: 9093, login: 9094 };
export const DIRECTORIES = ["/data", "/data2"];
/** Limit of the events in one wait. An interval of 0 keeps a node busy, so that virtual time hardly passes. */
const MAX_EVENTS = 20_000;
/** Number of events after which a seed holds no more conversations. It usually has a third as many. */
const MAX_SEED_EVENTS = 90_000;

/** Returns the properties of a node that has every feature switched on. */
function propertiesOf(id: number, nodes: number): Configs {
  const host = `10.0.0.${id}`;
  const internalTopics = [
    "offsets.topic",
    "transaction.state.log",
    "share.coordinator.state.topic",
    "rlmm.config.remote.log.metadata.topic",
  ];
  return {
    "process.roles": "broker,controller",
    "node.id": String(id),
    "log.dirs": DIRECTORIES.join(),
    listeners: `PLAINTEXT://${host}:${PORTS.broker},CONTROLLER://${host}:${PORTS.controller},SASL_PLAINTEXT://${host}:${PORTS.login}`,
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": "",
    "controller.quorum.bootstrap.servers": Array.from(
      { length: nodes },
      (_, i) => `10.0.0.${i + 1}:${PORTS.controller}`,
    ).join(),
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
    "connection.failed.authentication.delay.ms": "0",
    "delegation.token.secret.key": "secret",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found": "true",
    "super.users": "User:ANONYMOUS",
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": "2000",
    "rsm.config.dir": "/remote",
    "log.cleaner.backoff.ms": "2000",
    "log.message.timestamp.after.max.ms": "9223372036854775807",
    "metadata.log.max.record.bytes.between.snapshots": "100000",
    "group.initial.rebalance.delay.ms": "0",
    "group.streams.initial.rebalance.delay.ms": "0",
    "default.replication.factor": String(nodes),
    "transaction.state.log.min.isr": "1",
    "share.coordinator.state.topic.min.isr": "1",
    ...Object.fromEntries(internalTopics.map((name) => [`${name}.num.partitions`, "1"])),
    ...Object.fromEntries(internalTopics.map((name) => [`${name}.replication.factor`, String(nodes)])),
  };
}

/** Returns whether the checks at the start accept these configs on each of so many nodes. */
export function isAccepted(configs: Configs, nodes: number): boolean {
  return Array.from({ length: nodes }, (_, i) => ({ ...propertiesOf(i + 1, nodes), ...configs })).every((own) => {
    const properties = new Map(Object.entries(own).map(([name, value]) => [name, { value, line: 0 }]));
    return nodeConfigFrom({ properties, workingDirectory: "/" }).config !== null;
  });
}

/** A cluster with a dynamic quorum, whose waits throw if a node stops or contains an error. */
export class InputTarget {
  readonly cluster: StoryCluster;
  readonly voters: readonly InitialVoter[];
  private readonly errors: unknown[] = [];
  private readonly configs: Configs;
  private isShuttingDown = false;

  constructor(seed: number, nodes: number, configs: Configs) {
    this.cluster = new StoryCluster({ seed, nodes, observer: { onHandlerFailed: (error) => this.errors.push(error) } });
    this.configs = configs;
    this.voters = this.cluster.ids.map((id) => ({
      id,
      host: `10.0.0.${id}`,
      port: PORTS.controller,
      directoryId: randomUuid(this.cluster.simulation.random),
    }));
    const initialVoters = { listenerName: "CONTROLLER", voters: this.voters };
    const places = { directories: DIRECTORIES, metadataDirectory: DIRECTORIES[0], ignoreFormatted: false };
    const metadataVersion = seed % 7 === 0 ? undefined : SUPPORTED_FEATURES.get(METADATA_VERSION)?.max;
    const meta = { clusterId: this.cluster.clusterId, metadataVersion, release: "test", timestamp: START_WALL_MS };
    for (const nodeId of this.cluster.ids)
      this.cluster.prepare(nodeId, (ports) => formatNode({ ...meta, ...places, nodeId, initialVoters }, ports));
  }

  /**
   * Also counts the errors that a node takes for the client's fault, although it has decoded the
   * request: a record or response that it cannot encode. Returns a function that ends this.
   */
  watchEncoding(): () => void {
    const { errors } = this;
    return combineRemovals([
      replaceMethod(Dispatcher, "onThrown", () => (_request: unknown, error: unknown) => errors.push(error)),
      replaceMethod(
        ServerConnection,
        "fail",
        (original) =>
          function (this: unknown, reason: string) {
            if (reason.includes("cannot be encoded")) errors.push(new Error(reason));
            original.call(this, reason as never);
          },
      ),
    ]);
  }

  get isExhausted(): boolean {
    return this.cluster.simulation.eventCount > MAX_SEED_EVENTS;
  }

  get wallMs(): number {
    return Math.floor(START_WALL_MS + this.cluster.nowMs + this.cluster.skipped.totalMs);
  }

  get controllerId(): number {
    return this.cluster.ids.find((id) => this.cluster.node(id).controller?.active) ?? 1;
  }

  get image(): MetadataImage | null {
    return this.cluster.node(1).image;
  }

  /** Runs until the condition is true, for at most `limitMs`. Returns the condition. */
  wait(limitMs: number, condition: () => boolean = () => false): boolean {
    const { simulation } = this.cluster;
    const endUs = simulation.nowUs + limitMs * 1000;
    for (let events = 0; events < MAX_EVENTS && simulation.nowUs < endUs && !condition(); events++) {
      if ((simulation.queue.peek()?.at ?? endUs) < endUs) simulation.step();
      else simulation.runUntil(endUs);
    }
    if (this.errors.length > 0) throw this.errors[0];
    for (const { id } of this.isShuttingDown ? [] : this.cluster.nodes) {
      if (this.cluster.stopReason(id) !== null) throw new Error(`A node has stopped: ${this.cluster.stopReason(id)}`);
    }
    return condition();
  }

  /** Starts all nodes, and returns whether they have become ready. */
  startAndWait(): boolean {
    const { ids } = this.cluster;
    for (const id of ids) this.cluster.start(id, { ...propertiesOf(id, ids.length), ...this.configs });
    return this.wait(20_000, () => this.cluster.running().every((id) => this.cluster.node(id).isReady));
  }

  shutDownAll(): void {
    this.isShuttingDown = true;
    for (const id of this.cluster.ids) this.cluster.beginShutdown(id);
    this.wait(3000, () => this.cluster.running().length === 0);
    this.isShuttingDown = false;
  }

  /** Like `skipTime`, but allows work to stay unfinished, as it does with many extreme configs. */
  skipAndWait(ms: number): void {
    this.cluster.skipped.skips = [...this.cluster.skipped.skips, { atMs: START_WALL_MS + this.cluster.nowMs, ms }];
    for (let round = 0, unfinished = 1; round < 20 && unfinished > 0 && !this.isExhausted; round++) {
      unfinished = 0;
      for (const id of this.cluster.ids) {
        this.cluster.runOn(id, () => {
          if (runDueChecks(this.cluster.node(id)) !== null) unfinished++;
        });
      }
      this.wait(50);
    }
  }
}
