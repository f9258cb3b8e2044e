import { assert } from "../../base/assert.ts";
import { concatBytes } from "../../base/bytes.ts";
import { EventFeed } from "../../base/events.ts";
import type { ControllerCallOptions, ControllerChannel } from "../../client/controller-channel.ts";
import type { CallHandler, NoResponse } from "../../client/peer-link.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { nodeConfigOf } from "../../config/node-config-from.ts";
import { GroupCoordinator } from "../../groups/group-coordinator.ts";
import { TestCluster } from "../../metadata/controller.test.support.ts";
import type { Controller } from "../../metadata/controller.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import type { MetadataPublisher } from "../../metadata/loader.ts";
import type {
  Connection,
  ConnectionHandler,
  ListenHandler,
  Loop,
  Network,
  Ports,
  TurnTask,
} from "../../ports/index.ts";
import type { Api, ResponseOf } from "../../protocol/apis.ts";
import { decodeResponse, encodeRequest, FrameReader } from "../../protocol/frames.ts";
import type { Input } from "../../protocol/schema.ts";
import { ReplicaManager } from "../../replication/replica-manager.ts";
import type { StandardAuthorizer } from "../../security/authorizer.ts";
import { createTokenSecrets } from "../../security/delegation-tokens.ts";
import { Shares } from "../../shares/shares.ts";
import type { StorageConfig } from "../../storage/log-config.ts";
import { openManager } from "../../storage/testing/opened.ts";
import { TestPorts } from "../../storage/testing/ports.ts";
import { Transactions } from "../../transactions/transactions.ts";
import { NotedRules } from "../../undo/keeping-rules.ts";
import { Undo } from "../../undo/undo.ts";
import type { GroupWatch } from "../applications/group-watch.ts";
import { WatchedLogs } from "../applications/watched-logs.ts";
import { TransactionalAppends } from "../broker/transactional-appends.ts";
import { ForwardedRequests } from "../controller/forwarded-requests.ts";
import { NO_LATENCY } from "../disks/disk-probe.ts";
import { FrontServices } from "../front-services.ts";
import { HANDLERS } from "../handlers/registry.ts";
import { FailedJobs } from "../health/failed-jobs.ts";
import { type Handler, sharedHandler } from "./handler.ts";
import type { Request } from "./request.ts";
import type { BrokerScope, ControllerScope } from "./scope.ts";
import { ServerFront } from "./server-front.ts";

/** The broker's end of a connection. It keeps sent data until the test reads it. */
class TestSocket implements Connection {
  readonly remoteAddress: string;
  readonly remotePort = 50_000;
  readonly localAddress = "10.0.0.1";
  readonly localPort = 9092;
  bufferedBytes = 0;
  isPaused = false;
  isClosed = false;
  freedBytes = 0;
  readonly sent: Uint8Array[] = [];
  handler: ConnectionHandler | null = null;
  private readonly loop: Loop;

  constructor(remoteAddress: string, loop: Loop) {
    this.remoteAddress = remoteAddress;
    this.loop = loop;
  }

  send(chunks: readonly Uint8Array[]): void {
    if (!this.isClosed) this.sent.push(...chunks);
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
  }

  free(bytes: Uint8Array): void {
    this.freedBytes += bytes.buffer.byteLength;
  }

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.loop.atTurnEnd({ onTurnEnd: () => this.handler?.onClose(null) });
  }
}

/** A client with one connection. */
export class TestClient {
  readonly socket: TestSocket;
  private readonly reader = new FrameReader(100_000_000);
  private nextId = 0;

  constructor(socket: TestSocket) {
    this.socket = socket;
  }

  /** Whether the broker closed the connection. */
  get isClosed(): boolean {
    return this.socket.isClosed;
  }

  sendRaw(bytes: Uint8Array): void {
    this.socket.handler?.onData(bytes);
  }

  /** Returns the encoded request as a single array. */
  encode<A extends Api>(api: A, version: number, body: Input<A["request"]>): Uint8Array {
    return concatBytes(encodeRequest(api, version, this.nextId++, "tester", body));
  }

  send<A extends Api>(api: A, version: number, body: Input<A["request"]>): void {
    this.sendRaw(this.encode(api, version, body));
  }

  /** Returns the next received frame, or null if there is none. */
  nextFrame(): Uint8Array | null {
    for (const chunk of this.socket.sent.splice(0)) this.reader.push(chunk);
    return this.reader.next();
  }

  receive<A extends Api>(api: A, version: number): ResponseOf<A> {
    const frame = this.nextFrame();
    assert(frame !== null, `no response to ${api.name}`);
    return decodeResponse(api, version, frame).body as ResponseOf<A>;
  }

  call<A extends Api>(api: A, version: number, body: Input<A["request"]>): ResponseOf<A> {
    this.send(api, version, body);
    return this.receive(api, version);
  }

  close(): void {
    this.socket.handler?.onClose(null);
  }
}

const NO_LOOP: Loop = {
  atTurnEnd: () => undefined,
  beginWork: () => undefined,
  stalledMs: () => 0,
  longStallsMs: () => 0,
};

/** A network whose listeners tests can connect to by port. */
class TestNetwork implements Network {
  readonly listeners = new Map<number, ListenHandler>();

  listen(_host: string, port: number, handler: ListenHandler): { close(): void } {
    this.listeners.set(port, handler);
    handler.onListening(port);
    return { close: () => this.listeners.delete(port) };
  }

  /** Returns a connection that never opens, because nothing responds. */
  connect(): Connection {
    return new TestSocket("10.0.0.2", NO_LOOP);
  }
}

/** A request to the controller that stays pending until the test responds. */
class TestCall {
  readonly api: Api;
  readonly body: unknown;
  readonly handler: CallHandler;
  /** Timeout that the broker set for this request, in ms; undefined if the default applies. */
  readonly timeoutMs: number | undefined;

  constructor(api: Api, body: unknown, handler: CallHandler, { timeoutMs }: ControllerCallOptions) {
    this.api = api;
    this.body = body;
    this.handler = handler;
    this.timeoutMs = timeoutMs;
  }

  respond<A extends Api>(_api: A, response: Partial<ResponseOf<A>>): void {
    this.handler.onResponse(response as ResponseOf<Api>, 0);
  }

  fail(why: NoResponse): void {
    this.handler.onNoResponse(why);
  }
}

/** A watch would set timers, which tests count. */
const NO_WATCH: Partial<GroupWatch> = { onRequest: () => undefined, verdicts: () => [], isFull: false };
/** Stub for tests that do not call `startReplicas`. */
const NO_REPLICAS: Partial<ReplicaManager> = {
  mayReportOtherLeaders: false,
  effectiveLeader: (_topicId, { leader }) => leader,
};

const PORTS = { broker: 9092, controller: 9093 };

const PROPERTIES = {
  "process.roles": "broker,controller",
  "node.id": "1",
  listeners: "PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
  "controller.listener.names": "CONTROLLER",
  "controller.quorum.voters": "1@127.0.0.1:9093",
  "log.dirs": "/data",
  "replica.lag.time.max.ms": "30000",
};

/**
 * A `ServerFront` under test. The test controls the cluster's metadata and the channel to the
 * controller.
 */
export class FrontBench {
  /** The quorum's response to every request. */
  raftResponse: object = { errorCode: -1 };
  /** Id of the current quorum leader; null if there is none. */
  raftLeaderId: number | null = 1;
  readonly ports: Ports;
  readonly testPorts = new TestPorts();
  readonly network = new TestNetwork();
  readonly calls: TestCall[] = [];
  readonly events = new EventFeed();
  stalledMs = 0;
  /** Arguments of each `beginWork` call. */
  readonly startedWork: [string, string, string | null][] = [];
  replicas: ReplicaManager | null = null;
  groups: GroupCoordinator | null = null;
  transactions: Transactions | null = null;
  shares: Shares | null = null;
  undo: Undo | null = null;
  appends: TransactionalAppends | null = null;
  authorizer: StandardAuthorizer | null = null;
  readonly config: NodeConfig;
  private readonly channel: ControllerChannel;
  /** Replicas and coordinators that receive the metadata once `startReplicas` has been called. */
  private readonly publishers: MetadataPublisher[] = [];
  readonly front: ServerFront;
  readonly services: FrontServices;
  readonly cluster: TestCluster;

  constructor(
    properties: Readonly<Record<string, string>> = {},
    handlers: readonly Handler[] = HANDLERS,
    serves = true,
    newCluster: (config: NodeConfig) => TestCluster = () => new TestCluster(),
  ) {
    const { clock, timers, disk, random, compression, digest, patterns, secrets, logger, worker } = this.testPorts;
    const loop = {
      atTurnEnd: (task: TurnTask) => this.testPorts.loop.atTurnEnd(task),
      beginWork: (...work: [string, string, string | null]) => {
        this.startedWork.push(work);
      },
      stalledMs: () => this.stalledMs,
      longStallsMs: () => this.stalledMs,
    };
    const { network } = this;
    const failures = new FailedJobs(this.testPorts);
    this.ports = {
      clock,
      timers,
      loop,
      disk,
      network,
      random,
      compression,
      digest,
      patterns,
      secrets,
      logger,
      worker,
      failures,
    };
    const config = nodeConfigOf({ ...PROPERTIES, ...properties });
    this.cluster = newCluster(config);
    const bench = this;
    const { cluster } = this;
    const controller = {
      get active() {
        return cluster.controller.active;
      },
      get state() {
        return cluster.controller.state;
      },
      handle: (...request: Parameters<Controller["handle"]>) => {
        cluster.controller.handle(...request);
        cluster.commit();
      },
    };
    const call = (api: Api, body: unknown, handler: CallHandler, options: ControllerCallOptions = {}) =>
      this.calls.push(new TestCall(api, body, handler, options));
    const channel = { brokerEpoch: 7, call } as unknown as ControllerChannel;
    this.config = config;
    this.channel = channel;
    this.services = new FrontServices(this.ports, config, channel);
    cluster.loader.addPublisher({
      onMetadata: (delta, image) => {
        for (const publisher of [...this.publishers, this.services.topicCreation]) publisher.onMetadata(delta, image);
      },
    });
    const scope = {
      ports: this.ports,
      config,
      clusterId: "cluster",
      events: this.events,
      get image() {
        return cluster.image;
      },
      get authorizer() {
        return bench.authorizer;
      },
      tokenSecrets: createTokenSecrets(this.ports, config, () => cluster.image),
      tlsStores: null,
      diskWatch: { measure: (done: (latencyMs: number) => void) => done(NO_LATENCY) },
      links: { onReport: () => {}, ownReport: () => ({ nodeId: 1 }), broken: [] },
      health: { findings: () => [], backupAgeMs: () => null },
      // The quorum is stubbed, because it has its own tests.
      raft: {
        gate: { runWhenOpen: (task: (isLeading: boolean) => void) => task(true) },
        leaderId: 1,
        standing: { state: "whole" },
        voterIds: () => [1],
        logEndOffset: 0,
        contact: { isInDoubt: false },
        raftLog: { lastFetchedEpoch: 0 },
        get epochLeaderId() {
          return bench.raftLeaderId;
        },
        handle: (request: Request) => request.respond(this.raftResponse as never),
      },
      get replicas() {
        return bench.replicas ?? NO_REPLICAS;
      },
      get groups() {
        return bench.groups;
      },
      groupWatch: NO_WATCH,
      get watchedLogs() {
        return bench.replicas && new WatchedLogs(bench.ports, bench.config, bench.replicas);
      },
      get transactions() {
        return bench.transactions;
      },
      get shares() {
        return bench.shares;
      },
      get undo() {
        return bench.undo;
      },
      get appends() {
        return bench.appends;
      },
      controller,
      failureDetector: { onHeartbeat: () => undefined },
      propagation: { wait: (_offset: number, _limitMs: number, onDone: () => void) => onDone() },
      forwarded: new ForwardedRequests(),
      channel,
      services: this.services,
    } as unknown as BrokerScope & ControllerScope;
    this.front = new ServerFront({ server: scope, broker: scope, controller: scope }, handlers);
    cluster.loader.addPublisher(this.front);
    const observer = { onListening: () => undefined, onListenFailed: () => assert(false, "listening failed") };
    for (const kind of ["broker", "controller"] as const) {
      this.front.listen(kind, observer);
      if (serves) this.front.serve(kind);
    }
  }

  isListening(kind: "broker" | "controller"): boolean {
    return this.network.listeners.has(PORTS[kind]);
  }

  connect(kind: "broker" | "controller" = "broker", address = "10.0.0.9"): TestClient {
    const listener = this.network.listeners.get(PORTS[kind]);
    assert(listener !== undefined, "no listener on this port");
    const socket = new TestSocket(address, this.ports.loop);
    socket.handler = listener.onAccept(socket);
    return new TestClient(socket);
  }

  /** Makes this node, broker 1, a complete broker with logs, replicas and coordinators. */
  startReplicas(storage: Partial<StorageConfig> = {}): void {
    const logs = openManager(this.testPorts, storage);
    this.cluster.join(1, { logDirs: logs.directories().map(({ id }) => id) });
    const events = new EventFeed();
    const replicas = new ReplicaManager(this.ports, {
      config: this.config,
      logs,
      events,
      controller: this.channel,
      topics: new ImageConfigs(this.config),
      hooks: {},
      hasController: () => true,
      isIsolated: () => false,
    });
    this.replicas = replicas;
    this.groups = new GroupCoordinator(this.ports, this.config, replicas.coordinatorPort);
    const takeProducerId = (receive: (producerId: number) => void) =>
      this.services.producerIds.take({ onProducerId: receive, onNoProducerId: () => receive(-1) });
    this.transactions = new Transactions(this.ports, this.config, replicas, this.groups, takeProducerId, this.events);
    this.appends = new TransactionalAppends(this.config, replicas, this.transactions.verifier);
    const createTopic = (name: string) => this.services.topicCreation.createInternal(name);
    this.shares = new Shares(this.ports, this.config, replicas, this.groups, createTopic);
    const { groups, channel } = this;
    const rules = new NotedRules(this.config, replicas, logs.context, () => this.ports.clock.wallMs());
    this.undo = new Undo(this.ports, { replicas, groups, transactions: this.transactions.coordinator, channel, rules });
    this.publishers.push(replicas, this.undo, this.groups, this.transactions, this.shares);
    replicas.start(this.cluster.image);
    this.groups.start(this.cluster.image);
    this.transactions.start(this.cluster.image);
    this.shares.start(this.cluster.image);
    this.testPorts.settle();
  }

  /** Returns the latest request to the controller. */
  lastCall(): TestCall {
    const call = this.calls.at(-1);
    assert(call !== undefined, "the controller got no request");
    return call;
  }

  /** Passes all pending requests to the cluster's controller, through its listener. */
  forwardCalls(client: TestClient = this.connect("controller")): void {
    for (const { api, body, handler } of this.calls.splice(0)) {
      const response = client.call(api, api.maxVersion, body as Input<Api["request"]>);
      handler.onResponse(response, api.maxVersion);
    }
    this.testPorts.settle();
  }
}

/** A handler that keeps requests pending until the test responds to them. */
export class Keeper<A extends Api> {
  readonly api: A;
  readonly pipelined: boolean;
  readonly requests: Request<A>[] = [];

  constructor(api: A, pipelined = false) {
    this.api = api;
    this.pipelined = pipelined;
  }
}

export function asHandler<A extends Api>({ api, pipelined, requests }: Keeper<A>): Handler {
  return { ...sharedHandler({ api, handle: (request) => requests.push(request) }), pipelined };
}
