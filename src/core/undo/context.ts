import { sleep, type Task, TaskRunner, wait } from "../base/tasks.ts";
import type { ControllerChannel } from "../client/controller-channel.ts";
import type { CallHandler } from "../client/peer-link.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { ConfigsByResource } from "../metadata/undo-notes.ts";
import type { Ports } from "../ports/index.ts";
import { Apis, type RequestOf, type ResponseOf } from "../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../protocol/errors.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import type { KeptData } from "../storage/kept/kept-data.ts";
import { BrokerLinks } from "../transactions/broker-links.ts";
import { UndoError } from "./errors.ts";

type Carrier = typeof Apis.DescribeCluster;
export type UndoRequest = RequestOf<Carrier>;
export type UndoResponse = ResponseOf<Carrier>;
/** The fields of a response that say nothing unless the node supports the undo. */
type Answer = "kept" | "keptRecords" | "copied" | "positions" | "noted";

const CALL_TIMEOUT_MS = 5000;
const READ_TIMEOUT_MS = 30_000;
const PAUSE_MS = 20;
const ITEMS_PER_SLICE = 250;

/** State and services that all parts of the undo share. Its tasks throw UndoError. */
export class UndoContext {
  readonly ports: Ports;
  readonly replicas: ReplicaManager;
  readonly kept: KeptData;
  readonly tasks: TaskRunner<UndoError>;
  private readonly channel: ControllerChannel;
  private readonly links: BrokerLinks;
  /** Reads have their own connections, because they would delay the other requests. */
  private readonly readLinks: BrokerLinks;

  constructor(ports: Ports, replicas: ReplicaManager, channel: ControllerChannel) {
    this.ports = ports;
    this.replicas = replicas;
    this.channel = channel;
    this.kept = replicas.options.logs.context.kept;
    // A task must not continue within the call of a partition or a coordinator that has woken it.
    this.tasks = new TaskRunner(UndoError, (onTimer) => void ports.timers.schedule(0, { onTimer }));
    const options = { clientId: `broker-${replicas.nodeId}-undo`, listener: replicas.interBrokerListener };
    this.links = new BrokerLinks(ports, { ...options, requestTimeoutMs: CALL_TIMEOUT_MS });
    this.readLinks = new BrokerLinks(ports, { ...options, requestTimeoutMs: READ_TIMEOUT_MS });
  }

  get image(): MetadataImage {
    return this.replicas.image;
  }

  get notes(): ConfigsByResource {
    return this.image.configs.byResource;
  }

  onBrokersChanged(ids: Iterable<number>): void {
    for (const id of ids) for (const links of [this.links, this.readLinks]) links.closeIfGone(id, this.image);
  }

  stop(): void {
    this.tasks.stop();
    this.links.close();
    this.readLinks.close();
  }

  pause(ms: number = PAUSE_MS): Task {
    return sleep(this.ports.timers, ms);
  }

  /** Maps one slice of `items` in each turn of the event loop, and joins the results. */
  *inSlices<T, R>(items: readonly T[], map: (slice: readonly T[]) => readonly R[]): Task<R[]> {
    const results: R[] = [];
    for (let at = 0; at < items.length; at += ITEMS_PER_SLICE) {
      for (const result of map(items.slice(at, at + ITEMS_PER_SLICE))) results.push(result);
      if (items.length > ITEMS_PER_SLICE) yield* this.pause(0);
    }
    return results;
  }

  /** Sends a request to a broker, which may be this one, and returns one field of its response. */
  *ask<F extends Answer>(brokerId: number, request: UndoRequest, field: F): Task<NonNullable<UndoResponse[F]>> {
    const links = field === "keptRecords" ? this.readLinks : this.links;
    if (this.image.cluster.brokers.get(brokerId)?.fenced !== false)
      throw new UndoError(`broker ${brokerId} is not available`);
    return yield* call(`broker ${brokerId}`, field, (handler) =>
      links.call(brokerId, this.image, Apis.DescribeCluster, request, handler, 2),
    );
  }

  /** Has the controller change the notes, and waits until this broker has applied the change. */
  *change(request: UndoRequest): Task<NonNullable<UndoResponse["noted"]>> {
    const noted = yield* call("the controller", "noted", (handler) =>
      this.channel.call(Apis.DescribeCluster, { ...request, endpointType: 2 }, handler, { timeoutMs: CALL_TIMEOUT_MS }),
    );
    for (let waitedMs = 0; this.image.offset < noted.metadataOffset; waitedMs += PAUSE_MS) {
      if (waitedMs >= CALL_TIMEOUT_MS) throw new UndoError(`the metadata of broker ${this.replicas.nodeId} is behind`);
      yield* this.pause();
    }
    return noted;
  }

  /** Runs tasks at the same time, and returns their results or errors. */
  all<T>(tasks: readonly Task<T>[]): Task<(T | UndoError)[]> {
    return wait((done) => {
      const results: (T | UndoError)[] = [];
      let left = tasks.length;
      if (left === 0) done(results);
      for (const [at, task] of tasks.entries()) {
        this.tasks.run(task, (result) => {
          results[at] = result;
          if (--left === 0) done(results);
        });
      }
    });
  }
}

function* call<F extends Answer>(
  peer: string,
  field: F,
  send: (handler: CallHandler<Carrier>) => void,
): Task<NonNullable<UndoResponse[F]>> {
  const response = yield* wait<UndoResponse | string>((done) =>
    send({ onResponse: (body) => done(withOwnRecords(body)), onNoResponse: done }),
  );
  if (typeof response === "string") throw new UndoError(`${peer} did not respond (${response})`);
  const { errorCode, [field]: answer } = response;
  if (errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
    throw new UndoError(`${peer} denies a broker ClusterAction or Alter on the cluster`, ErrorCode.INVALID_REQUEST);
  if (errorCode !== ErrorCode.NONE) throw new UndoError(response.errorMessage || errorMessage(errorCode), errorCode);
  if (answer === null) throw new UndoError(`${peer} is not of a release that can undo`, ErrorCode.UNSUPPORTED_VERSION);
  return answer as NonNullable<UndoResponse[F]>;
}

/** Copies the records, because the connection reuses its memory. */
function withOwnRecords(response: UndoResponse): UndoResponse {
  const { keptRecords } = response;
  if (keptRecords === null) return response;
  return { ...response, keptRecords: { ...keptRecords, records: new Uint8Array(keptRecords.records) } };
}
