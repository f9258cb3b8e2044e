import { hostPortText } from "../../core/base/network-address.ts";
import { type SentRequest, Session, type SessionOwner } from "../../core/client/session.ts";
import type { NetworkError } from "../../core/ports/index.ts";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import { OWN_SOFTWARE, TOOL_CLIENT_ID } from "../../core/protocol/messages/18-api-versions.ts";
import type { Input, Value } from "../../core/protocol/schema.ts";
import { type Failure, type FailureCode, NoResponseFailure } from "../../runtime/failure.ts";
import type { ClientRuntime, ScheduledCall } from "./client-runtime.ts";
import { unsupportedApi } from "./kafka-releases.ts";
import { THIS_PROCESS } from "./this-process.ts";
import { MAX_TIMER_MS, Throttle } from "./throttle.ts";

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** HTTP address of a broker. */
export interface HttpAddress extends Address {
  readonly broker: number;
}

/** Decoded body of an API's response. */
export type ResponseOf<A extends Api> = Value<A["response"]>;

interface PendingRequest extends SentRequest {
  /** Resolves the request's promise. Does nothing if the request has timed out. */
  resolve(body: unknown): void;
  reject(error: Failure): void;
}

const MAX_RESPONSE_BYTES = 128 * 1024 * 1024;
/** Time without a response after which a broker is suspected to be down, in ms. */
const MAX_SILENCE_MS = 6_000;
/** A request does not time out while the responses ahead of it arrive at least this often, in ms. */
const QUEUE_STEP_MS = 1_000;
/** Longest time that a request waits because requests of another API exceed a quota, in ms. */
const MAX_SHARED_THROTTLE_MS = 1_000;
const SECOND_CONNECTION_TIMEOUT_MS = 5_000;
/** Names of the APIs to which a coordinator responds only after its earlier writes have been committed. */
const COORDINATOR_APIS = /Group|^Offset(Fetch|Commit|Delete)$|Transactions$/;

/**
 * A connection to one broker. Requests return promises. API versions are negotiated once. The link
 * never reconnects, because its owner decides how to handle a lost connection.
 *
 * While the broker throttles one API for long, other APIs use a second connection. Otherwise, a
 * consumer over its quota would miss its heartbeats.
 */
export class BrokerLink implements SessionOwner<PendingRequest> {
  readonly address: Address;
  /**
   * Resolves when the link is ready. Rejects with a `NoResponseFailure` if the broker cannot be
   * reached or `close` was called.
   */
  readonly opened: Promise<BrokerLink>;
  /** Error code with which the connection ended, or "closed" if the broker ended it; null otherwise. */
  endCode: string | null = null;
  /** Whether several callers use this link. Requests for coordinators then use the second connection. */
  isShared = false;
  private readonly runtime: ClientRuntime;
  private readonly session: Session<PendingRequest>;
  private readonly clientId: string;
  private readonly throttle: Throttle;
  private second: BrokerLink | null = null;
  private closeReason: Failure | null = null;
  /** Number of requests whose callers are still waiting for a response. */
  private awaitedCount = 0;
  /**
   * Send time of the first request since the last response, in ms since 1970; null if no request
   * has been sent since then.
   */
  private silentSinceMs: number | null = null;
  /** Time of the last response, in ms since 1970. */
  private respondedMs = 0;

  /** Starts connecting. `timeoutMs` applies to the first response. */
  constructor(address: Address, timeoutMs: number, clientId = TOOL_CLIENT_ID, runtime = THIS_PROCESS) {
    this.runtime = runtime;
    this.address = address;
    this.clientId = clientId;
    this.throttle = new Throttle(runtime, this.name);
    const peer = { ...address, clientId, maxResponseBytes: MAX_RESPONSE_BYTES, keepsResponses: true };
    this.session = new Session<PendingRequest>(runtime.network, peer, this);
    this.opened = this.open(timeoutMs);
    // Callers that await `opened` receive the error, so it must not count as an unhandled
    // rejection.
    this.opened.catch(() => undefined);
  }

  static open(
    address: Address,
    timeoutMs = 5_000,
    clientId = TOOL_CLIENT_ID,
    runtime = THIS_PROCESS,
  ): Promise<BrokerLink> {
    return new BrokerLink(address, timeoutMs, clientId, runtime).opened;
  }

  private async open(timeoutMs: number): Promise<BrokerLink> {
    const request = { clientSoftwareName: this.runtime.software ?? OWN_SOFTWARE, clientSoftwareVersion: "0.1.0" };
    try {
      const response = await this.send(Apis.ApiVersions, 3, request, timeoutMs);
      if (!this.session.learnVersions(response, 3))
        this.session.learnVersions(await this.send(Apis.ApiVersions, 0, {}, timeoutMs), 0);
    } catch (error) {
      this.close();
      throw error;
    }
    return this;
  }

  /** Address of the broker, for messages. */
  get name(): string {
    return hostPortText(this.address.host, this.address.port);
  }

  get isOpen(): boolean {
    return this.closeReason === null;
  }

  /** Returns the highest version of an API that both sides support, or null if there is none. */
  versionOf(api: Api): number | null {
    const version = this.session.versionOf(api);
    return version < 0 || this.runtime.ignoredApis?.test(api.name) ? null : version;
  }

  /**
   * Sends a request using the highest version that both sides support, but at most `maxVersion`.
   * Rejects if no response data arrives for `timeoutMs`, not counting throttle time. A large response is received
   * in `memory` if it fits. After a rejection, that may still happen, so the caller must not use `memory` again.
   */
  call<A extends Api>(
    api: A,
    request: Input<A["request"]>,
    timeoutMs = 30_000,
    maxVersion = 99,
    memory?: Uint8Array,
  ): Promise<ResponseOf<A>> {
    const version = Math.min(this.requireVersion(api), maxVersion);
    const wouldWait = this.throttle.api !== api && this.throttle.remainingMs() > MAX_SHARED_THROTTLE_MS;
    if (this.isOpen && (wouldWait || (this.isShared && COORDINATOR_APIS.test(api.name))))
      return this.secondLink().then((link) => link.call(api, request, timeoutMs, maxVersion, memory));
    const { denials } = this.runtime;
    if (denials === undefined) return this.send(api, version, request, timeoutMs, memory);
    return denials.call(api, request, (sent, body) =>
      this.send(sent, sent.key === api.key ? version : this.requireVersion(sent), body, timeoutMs),
    );
  }

  /** Sends a request that gets no response, such as a Produce with acks=0. */
  sendOneWay<A extends Api>(api: A, request: Input<A["request"]>, maxVersion = 99): void {
    const version = Math.min(this.requireVersion(api), maxVersion);
    if (this.closeReason !== null) throw this.closeReason;
    this.session.write(api, version, request);
  }

  /**
   * Resolves when the broker has read the one-way requests of `api`. No response reports their
   * throttle time, so a broker that responds on a second connection counts as throttling. Rejects if
   * the broker is silent on both connections for `timeoutMs`.
   */
  async waitUntilRead(api: Api, timeoutMs: number): Promise<void> {
    const probe = async (): Promise<void> => {
      const link = await this.secondLink(timeoutMs / 2);
      await link.call(Apis.ApiVersions, {}, timeoutMs / 2, 0);
      if (isRead) return;
      this.runtime.onThrottle?.({ broker: this.name, api: api.name, ms: null });
      timer = probeLater();
    };
    // Closing the link rejects the request below.
    const probeLater = (): ScheduledCall =>
      this.runtime.later(timeoutMs / 2, () =>
        probe().catch(() => isRead || this.close(`no response within ${timeoutMs} ms`, "TIMEOUT")),
      );
    let isRead = false;
    let timer = probeLater();
    try {
      // The broker processes a connection's requests in order.
      await this.send(Apis.ApiVersions, 0, {}, MAX_TIMER_MS);
    } finally {
      isRead = true;
      timer.cancel();
    }
  }

  close(reason = "the connection was closed", code?: FailureCode): void {
    this.fail(reason, code);
    this.session.close();
  }

  onSessionOpen(): void {}

  onResponse(_session: Session<PendingRequest>, request: PendingRequest, body: unknown): void {
    this.silentSinceMs = null;
    this.respondedMs = this.runtime.wallMs();
    const { throttleTimeMs = 0 } = body as { readonly throttleTimeMs?: number };
    if (throttleTimeMs > 0) this.throttle.start(request.api, throttleTimeMs, this.session.pending.size > 0);
    request.resolve(body);
  }

  onMalformed(session: Session<PendingRequest>, reason: string): void {
    this.endCode ??= "closed";
    this.fail(`invalid response: ${reason}`);
    session.close();
  }

  onSessionClosed(_session: Session<PendingRequest>, error: NetworkError | null): void {
    if (this.closeReason === null) this.endCode = error?.code ?? "closed";
    this.fail(
      error?.message.trim() ?? "the connection was closed",
      error?.code === "ETIMEDOUT" ? "TIMEOUT" : undefined,
    );
  }

  /** Like `versionOf`, but throws an `UnsupportedFailure` if there is no common version. */
  requireVersion(api: Api): number {
    const version = this.versionOf(api);
    if (version !== null) return version;
    throw unsupportedApi(this.name, api);
  }

  private secondLink(timeoutMs = SECOND_CONNECTION_TIMEOUT_MS): Promise<BrokerLink> {
    if (this.second?.isOpen !== true)
      this.second = new BrokerLink(this.address, timeoutMs, this.clientId, this.runtime);
    return this.second.opened;
  }

  private send<A extends Api>(
    api: A,
    version: number,
    body: Input<A["request"]>,
    timeoutMs: number,
    memory?: Uint8Array,
  ): Promise<ResponseOf<A>> {
    if (!this.isOpen || !this.throttle.isHolding) return this.sendNow(api, version, body, timeoutMs, memory);
    const excess = this.throttle.excess();
    if (excess !== null) {
      // A new connection will find out whether the quota has been raised.
      this.close();
      return Promise.reject(excess);
    }
    return this.throttle.ended().then(() => this.sendNow(api, version, body, timeoutMs, memory));
  }

  private sendNow<A extends Api>(
    api: A,
    version: number,
    body: Input<A["request"]>,
    timeoutMs: number,
    memory: Uint8Array | undefined,
  ): Promise<ResponseOf<A>> {
    if (this.closeReason !== null) return Promise.reject(this.closeReason);
    const sentMs = this.runtime.wallMs();
    this.silentSinceMs ??= sentMs;
    this.awaitedCount++;
    return new Promise<ResponseOf<A>>((resolve, reject) => {
      let partialBytes = 0;
      const isThrottled = (): boolean => this.throttle.remainingMs() > 0;
      const watch = this.runtime.patience?.watch({ address: this.address, api, timeoutMs, isThrottled });
      const onTimeout = (): void => {
        // A response that is still arriving gets more time, because it may be large and the
        // connection slow.
        const isArriving = this.session.partialBytes > 0 && this.session.partialBytes !== partialBytes;
        partialBytes = this.session.partialBytes;
        const throttledMs = this.throttle.excess() === null ? this.throttle.remainingMs(timeoutMs) : 0;
        // A retry would only make the queue longer.
        const isQueueMoving = this.respondedMs > sentMs && this.runtime.wallMs() - this.respondedMs < QUEUE_STEP_MS;
        const extraMs = isArriving ? timeoutMs : Math.max(throttledMs, isQueueMoving ? QUEUE_STEP_MS : 0);
        const waitMs = extraMs || (watch?.extraMs() ?? 0);
        if (waitMs > 0) timer = this.runtime.later(waitMs, onTimeout);
        else this.timeOut(api, watch?.limitMs ?? timeoutMs, request.reject);
      };
      let timer = this.runtime.later(timeoutMs, onTimeout);
      const request: PendingRequest = {
        api,
        version,
        memory,
        resolve: (response) => {
          timer.cancel();
          watch?.cancel();
          resolve(response as ResponseOf<A>);
        },
        reject: (error) => {
          timer.cancel();
          watch?.cancel();
          reject(error);
        },
      };
      this.session.send(request, body);
    }).finally(() => {
      this.awaitedCount--;
    });
  }

  private timeOut(api: Api, timeoutMs: number, reject: (error: Failure) => void): void {
    const what = this.session.isOpen ? `no response to ${api.name}` : "no connection";
    reject(noResponseFailure(this.address, `${what} within ${timeoutMs} ms`).withCode("TIMEOUT"));
    // Responses arrive in order, so later requests on this connection would wait for this response
    // too. Closing the connection lets them use a new connection.
    const isSilent = this.silentSinceMs !== null && this.runtime.wallMs() - this.silentSinceMs >= MAX_SILENCE_MS;
    if (this.awaitedCount === 1 || isSilent) this.close();
  }

  private fail(reason: string, code: FailureCode = "NO_RESPONSE"): void {
    if (this.closeReason !== null) return;
    this.closeReason = noResponseFailure(this.address, reason).withCode(code);
    for (const waiting of this.session.pending.values()) waiting.reject(this.closeReason);
    this.throttle.release();
    this.second?.close();
  }
}

function noResponseFailure(address: Address, reason: string): NoResponseFailure {
  return new NoResponseFailure(`Broker ${hostPortText(address.host, address.port)}: ${reason}.`);
}
