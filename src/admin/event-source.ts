import type { ClientRequest, IncomingMessage } from "node:http";
import type { EventScope } from "../core/base/events.ts";
import { hostPortText } from "../core/base/network-address.ts";
import { Failure, messageOf } from "../runtime/failure.ts";
import { clearTimeout, setTimeout } from "../runtime/time/real-time.ts";
import { type HttpEndpoint, sendRequest } from "./http-endpoint.ts";

/**
 * An event from a broker's `/events`. The other fields depend on `kind`. `tNs`, if present, is the
 * time on the broker's monotonic clock.
 */
export interface StreamedEvent {
  readonly broker: number;
  readonly kind: string;
  readonly tNs?: number;
  readonly [field: string]: unknown;
}

export interface EventSourceListener {
  onEvent(event: StreamedEvent): void;
  /**
   * Called after the first connection and after each reconnection. `clock` identifies the clock
   * that timestamps the events. Only times from the same clock are comparable.
   */
  onConnected(broker: number, clock: string): void;
  onLost(broker: number, reason: string): void;
  /** Called if the broker rejects the login, or TLS fails. The source tries again after a longer pause. */
  onRejected?(failure: Failure): void;
}

export interface EventSourceOptions {
  /** Delay between connection attempts, in ms. */
  readonly retryMs?: number;
  /** Whether the open connection keeps the process running (default: true). */
  readonly keepsProcessAlive?: boolean;
  /**
   * Returns an id for the broker's current process. A restarted process numbers its events from 1
   * again, so the source reads from the beginning when the id changes.
   */
  readonly getProcessId?: () => number | null;
  /**
   * Called before the first event of a connection is delivered. Events are held back until the
   * promise resolves. If it resolves to false, the source reconnects.
   */
  readonly admit?: (clock: string) => Promise<boolean>;
  /** Whether the source begins with the events that the broker has kept, instead of the next one. */
  readonly fromBeginning?: boolean;
  /** Events to receive until `setScope` is called (default: all). */
  readonly scope?: EventScope;
}

const RETRY_MS = 500;
/** Each rejected password costs the broker time, and a line of its audit log. */
const REJECTED_RETRY_MS = 10_000;
/** Codes of the errors that a certificate causes, or a port without TLS. */
const TLS_ERROR = /^(ERR_SSL_|ERR_TLS_|EPROTO$|UNABLE_TO_)|CERT/;
const LOGIN_ADVICE =
  "Pass a user's login with --command-config. Unless the brokers run on this machine, their HTTP ports need TLS, and the file must trust their certificates.";

/**
 * Reads the events of one broker from `/events` until the source is closed. After a reconnection,
 * it resumes from the last received event. No event is missed once `onConnected` has been called.
 */
export class EventSource {
  private readonly broker: number;
  private readonly address: HttpEndpoint;
  private readonly listener: EventSourceListener;
  private readonly options: EventSourceOptions;
  private process: number | null = null;
  private lastId = "";
  /** Value of `traffic` in the next request. */
  private traffic: "all" | "new" | "none";
  private isConnected = false;
  private wasConnected = false;
  private isClosed = false;
  private request: ClientRequest | null = null;
  private timer: ReturnType<typeof setTimeout> | null = null;

  constructor(broker: number, address: HttpEndpoint, listener: EventSourceListener, options: EventSourceOptions = {}) {
    this.broker = broker;
    this.address = address;
    this.listener = listener;
    this.options = options;
    this.traffic = options.scope === "changes" ? "none" : "all";
  }

  open(): void {
    const { keepsProcessAlive, getProcessId, fromBeginning } = this.options;
    const process = getProcessId?.() ?? null;
    if (process !== this.process) this.lastId = this.wasConnected ? "0" : "";
    if (this.lastId === "" && fromBeginning === true) this.lastId = "0";
    this.process = process;
    const headers = this.lastId === "" ? {} : { "Last-Event-ID": this.lastId };
    const path = this.traffic === "all" ? "/events" : `/events?traffic=${this.traffic}`;
    const request = sendRequest(this.address, { path, headers }, (response) => this.onResponse(request, response));
    request.on("error", (error: NodeJS.ErrnoException) =>
      this.onConnectionLost(request, messageOf(error).trim(), TLS_ERROR.test(error.code ?? "")),
    );
    if (keepsProcessAlive === false) request.once("socket", (socket) => socket.unref());
    this.request = request;
  }

  /** Reconnects with another scope. No change is missed, and traffic begins with the new connection. */
  setScope(scope: EventScope): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    this.traffic = scope === "all" ? "new" : "none";
    const previous = this.request;
    this.open();
    previous?.destroy();
  }

  close(): void {
    this.isClosed = true;
    if (this.timer !== null) clearTimeout(this.timer);
    this.request?.destroy();
  }

  private onResponse(request: ClientRequest, response: IncomingMessage): void {
    response.on("close", () => this.onConnectionLost(request, "the connection was closed"));
    response.on("error", (error) => this.onConnectionLost(request, messageOf(error)));
    if (this.isClosed || response.statusCode !== 200) {
      const isRejected = response.statusCode === 401 || response.statusCode === 403;
      this.onConnectionLost(request, `the broker returned HTTP ${response.statusCode}`, isRejected);
      response.destroy();
      return;
    }
    const clock = String(response.headers["holdfast-clock"] ?? "");
    const { admit } = this.options;
    if (admit === undefined) {
      this.read(request, response, clock);
      return;
    }
    void admit(clock).then((isAdmitted) => {
      if (isAdmitted && !response.destroyed && request === this.request) this.read(request, response, clock);
      else response.destroy();
    });
  }

  private read(request: ClientRequest, response: IncomingMessage, clock: string): void {
    if (this.traffic === "new") this.traffic = "all";
    this.isConnected = true;
    this.wasConnected = true;
    this.listener.onConnected(this.broker, clock);
    let rest = "";
    response.setEncoding("utf8");
    response.on("data", (chunk: string) => {
      const blocks = (rest + chunk).split("\n\n");
      rest = blocks.pop() ?? "";
      for (const block of blocks) if (!this.isClosed && request === this.request) this.onEventBlock(block);
    });
  }

  private onEventBlock(block: string): void {
    let data = "";
    let kind = "";
    for (const line of block.split("\n")) {
      if (line.startsWith("id: ")) this.lastId = line.slice(4);
      else if (line.startsWith("event: ")) kind = line.slice(7);
      else if (line.startsWith("data: ")) data += line.slice(6);
    }
    if (data !== "") this.listener.onEvent({ broker: this.broker, kind, ...(JSON.parse(data) as object) });
  }

  private onConnectionLost(request: ClientRequest, reason: string, isRejected = false): void {
    if (this.isClosed || request !== this.request || this.timer !== null) return;
    if (this.isConnected) this.listener.onLost(this.broker, reason);
    this.isConnected = false;
    const timer = setTimeout(
      () => {
        this.timer = null;
        this.open();
      },
      isRejected ? REJECTED_RETRY_MS : (this.options.retryMs ?? RETRY_MS),
    );
    if (this.options.keepsProcessAlive === false) timer.unref();
    this.timer = timer;
    if (!isRejected) return;
    const where = hostPortText(this.address.host, this.address.port);
    this.listener.onRejected?.(new Failure(`The events at ${where} cannot be read: ${reason}.`, LOGIN_ADVICE));
  }
}

/** Throws a `Failure` if none of the brokers has an HTTP port. */
export function requireHttp(ports: readonly (number | null)[]): void {
  if (ports.every((port) => port === null)) {
    throw new Failure(
      "This cluster's brokers do not publish events over HTTP. Apache Kafka and `--in-process` do not support this.",
      "Use a cluster started by `holdfast up`, or pass its `http.listeners` with --http.",
    );
  }
}
