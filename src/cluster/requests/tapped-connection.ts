import type { ClientConnection, Request } from "../../core/server/front/request.ts";
import { respondWithFault } from "../../core/server/front/request-faults.ts";
import type { TopicTest } from "../../core/server/front/topic-faults.ts";
import type { ClientRequest } from "./client-request.ts";

export type HeldState = "held" | "released" | "failed" | "dropped";

/** A request that waits on its connection. Only the first decision about it counts. */
export class WaitingRequest {
  readonly summary: ClientRequest;
  readonly request: Request;
  state: HeldState = "held";
  /** The action for when all earlier requests are gone; null until there is a decision. */
  action: (() => void) | null = null;
  private readonly connection: TappedConnection;
  private readonly proceed: (request: Request) => void;

  constructor(
    connection: TappedConnection,
    summary: ClientRequest,
    request: Request,
    proceed: (request: Request) => void,
  ) {
    this.connection = connection;
    this.summary = summary;
    this.request = request;
    this.proceed = proceed;
  }

  release(): void {
    this.decide("released", () => this.proceed(this.request));
  }

  /** Responds with an error for the topics that `isTopic` selects, or for the whole request if it is null. */
  fail(errorCode: number, isTopic: TopicTest | null): void {
    this.decide("failed", () => respondWithFault(this.request, errorCode, isTopic, this.proceed));
  }

  /** Closes the connection, because a client expects its responses in order. */
  drop(): void {
    this.decide("dropped", () => this.request.abort("injected fault: a held request was dropped"));
  }

  private decide(state: HeldState, action: () => void): void {
    if (this.state !== "held") return;
    this.state = state;
    this.action = action;
    this.connection.advance();
  }
}

/** A client's connection, with the requests that are held on it or wait behind a held one. */
export class TappedConnection {
  readonly id: number;
  readonly broker: number;
  /** Runs code as part of the broker, which may be paused or dead. */
  private readonly run: (turn: () => void) => void;
  private readonly connection: ClientConnection;
  private readonly queue: WaitingRequest[] = [];

  constructor(id: number, broker: number, connection: ClientConnection, run: (turn: () => void) => void) {
    this.id = id;
    this.broker = broker;
    this.connection = connection;
    this.run = run;
  }

  get isBlocked(): boolean {
    return this.queue.length > 0;
  }

  enqueue(summary: ClientRequest, request: Request, proceed: (request: Request) => void): WaitingRequest {
    const waiting = new WaitingRequest(this, summary, request, proceed);
    this.queue.push(waiting);
    return waiting;
  }

  /** Carries out the decisions in the order of the requests. */
  advance(): void {
    this.run(() => {
      for (let action = this.queue[0]?.action; action && this.connection.isOpen; action = this.queue[0]?.action) {
        this.queue.shift();
        action();
      }
      if (!this.connection.isOpen) this.onClosed();
    });
  }

  onClosed(): void {
    for (const waiting of this.queue.splice(0)) waiting.state = "dropped";
  }
}
