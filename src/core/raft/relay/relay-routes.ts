import { concatBytes } from "../../base/bytes.ts";
import { randomUuid, type Uuid } from "../../base/uuid.ts";
import type { HostPort } from "../../config/node-config.ts";
import {
  type Connection,
  type ConnectionHandler,
  type Network,
  NetworkError,
  type Ports,
  type Timer,
  type TimerTask,
} from "../../ports/index.ts";
import type { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { RaftRequest } from "../raft-request.ts";

type Poll = RaftRequest<typeof Apis.BeginQuorumEpoch>;

/** Maximum time that a poll waits for a request, in ms. */
const POLL_WAIT_MS = 500;
/** Time without the next poll after which connections are made directly again, in ms. */
const ROUTE_MS = 1500;

/** The part of `RaftNode` that `RelayRoutes` uses. */
export interface RelayRoutesOwner {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly peers: QuorumPeers;
}

/** The quorum's network. It sends the requests for an unreachable voter as responses to that voter's `RelayPolls`. */
export class RelayRoutes implements Network {
  private readonly node: RelayRoutesOwner;
  private readonly routes = new Map<number, Route>();

  constructor(node: RelayRoutesOwner) {
    this.node = node;
  }

  listen(...parameters: Parameters<Network["listen"]>): ReturnType<Network["listen"]> {
    return this.node.ports.network.listen(...parameters);
  }

  connect(host: string, port: number, handler: ConnectionHandler): Connection {
    for (const route of this.routes.values())
      if (route.endpoints.some((each) => each.host === host && each.port === port)) return route.connect(handler);
    return this.node.ports.network.connect(host, port, handler);
  }

  serve(poll: Poll): void {
    const { ports, options, peers } = this.node;
    const { clusterId, relayFor, leaderEndpoints } = poll.body;
    const peer = peers.peerForVoter(relayFor);
    if (peer === null || clusterId !== options.clusterId) {
      poll.respond({ errorCode: ErrorCode.INVALID_REQUEST });
      return;
    }
    let route = this.routes.get(relayFor);
    if (route === undefined) {
      // As a leader, the voter announces its own endpoints, which may differ from those in a static list of voters.
      route = new Route(ports, [peer.endpoint, ...leaderEndpoints], () => this.routes.delete(relayFor));
      this.routes.set(relayFor, route);
      peer.abandon();
    }
    route.onPoll(poll);
  }

  stop(): void {
    for (const route of this.routes.values()) route.end();
  }
}

/** Passes one request at a time to a voter. */
class Route implements TimerTask {
  readonly ports: Ports;
  readonly endpoints: readonly HostPort[];
  readonly connections = new Set<RelayedConnection>();
  private readonly onEnded: () => void;
  private poll: Poll | null = null;
  /** The request in flight. Its ticket is random, so that no late response matches another request after a restart. */
  private sent: { readonly ticket: Uuid; readonly connection: RelayedConnection } | null = null;
  private timer: Timer | null = null;

  constructor(ports: Ports, endpoints: readonly HostPort[], onEnded: () => void) {
    this.ports = ports;
    this.endpoints = endpoints;
    this.onEnded = onEnded;
  }

  connect(handler: ConnectionHandler): Connection {
    const connection = new RelayedConnection(this, handler);
    this.connections.add(connection);
    return connection;
  }

  onPoll(poll: Poll): void {
    const { relayed } = poll.body;
    if (relayed !== null && relayed.ticket === this.sent?.ticket) this.sent.connection.receive(relayed.frame);
    else this.sent?.connection.destroy();
    this.sent = null;
    this.poll?.respond({});
    this.wait(poll, POLL_WAIT_MS);
    this.sendNext();
  }

  sendNext(): void {
    const { poll } = this;
    const connection = [...this.connections].find(({ frames }) => frames.length > 0);
    if (poll === null || connection === undefined) return;
    this.sent = { ticket: randomUuid(this.ports.random), connection };
    this.wait(null, ROUTE_MS);
    poll.respond({ relayed: { ticket: this.sent.ticket, frame: connection.frames.shift() } });
  }

  onTimer(): void {
    const { poll } = this;
    this.timer = null;
    if (poll === null) this.end();
    else {
      this.wait(null, ROUTE_MS);
      poll.respond({});
    }
  }

  end(): void {
    this.timer?.cancel();
    for (const connection of this.connections) connection.destroy();
    this.onEnded();
  }

  private wait(poll: Poll | null, ms: number): void {
    this.poll = poll;
    this.timer?.cancel();
    this.timer = this.ports.timers.schedule(ms, this);
  }
}

/** A connection for one `Session`, which passes a whole request to each call of `send`. */
class RelayedConnection implements Connection {
  readonly remoteAddress = "";
  readonly remotePort = 0;
  readonly localAddress = "";
  readonly localPort = 0;
  readonly bufferedBytes = 0;
  readonly frames: Uint8Array[] = [];
  private readonly route: Route;
  private readonly handler: ConnectionHandler;

  constructor(route: Route, handler: ConnectionHandler) {
    this.route = route;
    this.handler = handler;
    this.whileOpen(() => handler.onOpen());
  }

  send(chunks: readonly Uint8Array[]): void {
    this.frames.push(concatBytes(chunks));
    this.whileOpen(() => this.route.sendNext());
  }

  receive(frame: Uint8Array): void {
    this.whileOpen(() => this.handler.onData(frame));
  }

  pause(): void {}

  resume(): void {}

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (!this.route.connections.delete(this)) return;
    const error = new NetworkError("ECONNABORTED", "the relayed connection has ended");
    this.route.ports.timers.schedule(0, { onTimer: () => this.handler.onClose(error) });
  }

  /** Runs `work` in a turn of its own, unless the connection has closed by then. */
  private whileOpen(work: () => void): void {
    const onTimer = (): void => {
      if (this.route.connections.has(this)) work();
    };
    this.route.ports.timers.schedule(0, { onTimer });
  }
}
