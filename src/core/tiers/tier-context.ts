import { contained } from "../base/containment.ts";
import { type Task, TaskRunner, wait } from "../base/tasks.ts";
import type { ConfigValues } from "../config/node-config.ts";
import type { ImageConfigs } from "../metadata/image-configs.ts";
import type { Logger, Ports, Work } from "../ports/index.ts";
import type { RemoteStore, StoreCompletion } from "../ports/remote-store.ts";
import type { Api, ResponseOf } from "../protocol/apis.ts";
import { ErrorCode, errorName } from "../protocol/errors.ts";
import type { Input } from "../protocol/schema.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import { BrokerLinks } from "../transactions/broker-links.ts";
import { DeletedTopics } from "./deleted-topics.ts";
import { StoreOwner } from "./store-owner.ts";
import { inStore, Pace, TierError } from "./store-tasks.ts";

/** The parts of a broker that tiered storage uses. */
export interface TierHost {
  readonly ports: Ports;
  readonly replicas: ReplicaManager;
  readonly configs: ImageConfigs;
  /** Whether the broker has never run with tiered storage. */
  readonly isFirstUse: boolean;
  createInternalTopic(name: string): void;
}

/** Timeout of requests to other brokers, in ms. */
export const REQUEST_TIMEOUT_MS = 6000;

/** State and services that all parts of tiered storage share. */
export class TierContext {
  readonly host: TierHost;
  readonly ports: Ports;
  readonly store: RemoteStore;
  readonly clusterId: string;
  readonly owner: StoreOwner;
  readonly deletedTopics: DeletedTopics;
  readonly logger: Logger;
  readonly tasks = new TaskRunner(TierError);
  readonly links: BrokerLinks;
  /** Totals since the broker started. */
  readonly stats = { copiedBytes: 0, fetchedBytes: 0, deletedSegments: 0, taskErrors: 0, readErrors: 0 };
  private readonly paces = { copy: new Pace(), fetch: new Pace() };

  constructor(host: TierHost, store: RemoteStore) {
    const { ports, replicas } = host;
    this.host = host;
    this.ports = ports;
    this.store = store;
    this.clusterId = replicas.options.logs.clusterId;
    this.owner = new StoreOwner(store, ports, replicas, () =>
      this.settings.optionalText("holdfast.remote.store.takeover"),
    );
    this.deletedTopics = new DeletedTopics(replicas);
    this.logger = ports.logger.child({ component: "tiered-storage" });
    this.links = new BrokerLinks(ports, {
      clientId: `broker-${replicas.nodeId}-tiered-storage`,
      listener: replicas.interBrokerListener,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
    });
  }

  /** The broker's current configs. */
  get settings(): ConfigValues {
    return this.host.configs.brokerValues(this.host.replicas.image);
  }

  /** Waits for an operation that changes the store. Throws TierError, also if another cluster owns the store. */
  *change(start: (done: StoreCompletion) => void): Task {
    yield* this.owner.confirm();
    yield* inStore(start);
  }

  /** Runs a task that can be repeated after any step. An unexpected error ends only the task, like a failure of the store. */
  runJob<T>(task: Task<T>, work: () => Work, done: (result: T | TierError) => void): void {
    this.tasks.run(contained(this.ports, task, TierError, work), done);
  }

  /** Waits at most `ms` for a task, which then goes on unobserved. Throws TierError. */
  *within<T>(ms: number, task: Task<T>): Task<T> {
    const result = yield* wait<T | TierError>((done) => {
      const onTimer = (): void => {
        done(new TierError(`${this.store.location} has not responded within ${ms} ms`));
      };
      const timer = this.ports.timers.schedule(ms, { onTimer });
      this.tasks.run(task, (value) => {
        timer.cancel();
        done(value);
      });
    });
    if (result instanceof TierError) throw result;
    return result;
  }

  /** Waits until the broker's limit for this direction allows `bytes` more. */
  *throttle(direction: "copy" | "fetch", bytes: number): Task {
    const name =
      direction === "copy"
        ? "remote.log.manager.copy.max.bytes.per.second"
        : "remote.log.manager.fetch.max.bytes.per.second";
    yield* this.paces[direction].wait(this.ports, bytes, () => this.settings.number(name));
  }

  /** Sends a request to a broker. Throws TierError if there is no response. */
  *call<A extends Api>(brokerId: number, api: A, minVersion: number, body: Input<A["request"]>): Task<ResponseOf<A>> {
    const { image } = this.host.replicas;
    const result = yield* wait<ResponseOf<A> | string>((done) =>
      this.links.call(brokerId, image, api, body, { onResponse: done, onNoResponse: done }, minVersion),
    );
    if (typeof result === "string") throw new TierError(`${api.name} to broker ${brokerId} failed: ${result}`);
    return result;
  }
}

/** Returns a partition's part of a response. Throws TierError if it is missing or has an error. */
export function requireSuccess<T extends { readonly errorCode: number }>(result: T | undefined, what: string): T {
  if (result?.errorCode === ErrorCode.NONE) return result;
  throw new TierError(`${what} failed: ${errorName(result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR)}`);
}
