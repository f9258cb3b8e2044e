import { javaAddress, plainAddress } from "../../base/network-address.ts";
import type { Connection, ConnectionHandler, NetworkError, TurnTask } from "../../ports/index.ts";
import { type Api, Apis } from "../../protocol/apis.ts";
import { decode } from "../../protocol/codec.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { type DecodedRequestHeader, decodeRequestHeader, FrameReader, frameLength } from "../../protocol/frames.ts";
import { ProtocolError, UnexpectedTlsError } from "../../protocol/protocol-error.ts";
import type { Value } from "../../protocol/schema.ts";
import { RejectedBatches } from "../../replication/operations/rejected-batches.ts";
import type { Authentication } from "../../security/authentication.ts";
import type { ReadBuffer } from "../../storage/files/read-buffers.ts";
import { CONNECTION_LIMIT } from "../applications/failure-series.ts";
import { unknownVersionResponse } from "./advertised.ts";
import type { ConnectionFront } from "./connection-front.ts";
import { encodeOrFail } from "./encoded-response.ts";
import type { Handler } from "./handler.ts";
import { MuteTimer } from "./mute-timer.ts";
import {
  type ClientConnection,
  type ConnectionObserver,
  type ListenerInfo,
  Request,
  type Responder,
} from "./request.ts";
import type { RequestContext } from "./request-context.ts";
import { type MemoryUser, UNCOUNTED_BYTES } from "./request-memory.ts";
import { UnsentResponses } from "./unsent-responses.ts";

/**
 * Maximum number and total size of the requests in progress on one connection. More bytes would only
 * wait for the followers, ahead of other producers' records.
 */
const MAX_REQUESTS = 64;
const MAX_REQUEST_BYTES = 4 * 1024 * 1024;
/**
 * Maximum input to buffer while no request may start, in bytes. Above this limit, the socket is
 * paused.
 */
const MAX_INPUT_BYTES = 256 * 1024;
/**
 * Amount of unread response data above which no request may start, in bytes. The limit exceeds the
 * network port's own threshold, so `onDrain` is guaranteed to be called.
 */
const MAX_OUTPUT_BYTES = 1024 * 1024;

/** Maximum size of a request that is decoded although its client has not logged in, in bytes. */
const MAX_EARLY_REQUEST_BYTES = 4096;

const REVOKED = "its password or delegation token was revoked";

const NO_RESPONSE: readonly Uint8Array[] = [];

/**
 * One accepted connection. Decodes requests and sends the responses in the same order.
 *
 * As in Kafka, a request starts after the previous response. Only a pipelined request (Produce) may
 * start while other pipelined requests wait for their responses, because their records have already
 * been appended in order. A follower's notice may start behind its waiting fetch. All buffers are
 * bounded, and data that does not fit stays in the client's socket.
 */
export class ServerConnection implements ClientConnection, ConnectionHandler, Responder, TurnTask, MemoryUser {
  readonly id: number;
  readonly listener: ListenerInfo;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localPort: number;
  readonly authentication: Authentication;
  private caller: RequestContext;
  clientSoftwareName = "unknown";
  clientSoftwareVersion = "unknown";
  hasFailedLogin = false;
  /** Client id with which a refusal before the login is recorded; null if the client has sent none. */
  earlyClientId: string | null = null;
  handshakeMs = 0;
  strandedSinceMs: number | null = null;
  onToken: ((token: Uint8Array) => void) | null = null;
  isOpen = true;
  readonly rejected = new RejectedBatches();
  lastActiveMs: number;
  private readonly front: ConnectionFront;
  private readonly socket: Connection;
  private readonly reader: FrameReader;
  private observers: ConnectionObserver[] = [];
  /** Requests in order of arrival. Any request except the first may already have a response. */
  private inFlight: Request[] = [];
  /** Responses to `inFlight`, in the same order; an entry is null until its response is ready. */
  private responses: (readonly Uint8Array[] | null)[] = [];
  private inFlightBytes = 0;
  /** Whether another pipelined request may start now. */
  private allowsPipelining = true;
  /** A complete request that cannot start yet; null if there is none. */
  private nextFrame: Uint8Array | null = null;
  private readonly muteTimer: MuteTimer;
  private isServed: boolean;
  private isAdvancing = false;
  private isAdvanceDue = false;
  private isPaused = false;
  private closesAfterResponse = false;
  /** Whether the next request waits in `front.held`. */
  private isHeld = false;
  private readonly unsent: UnsentResponses;
  /** Whether the connection serves the quorum or a follower, which never wait for memory. */
  private hasPriority = false;
  /** Whether a request still uses data that was received since the last call to `recycle`. */
  private isDataInUse = false;
  /** State of the incomplete request's reservation in `front.memory`. */
  private memoryState: "none" | "waiting" | "reserved" = "none";
  /** The memory in which the next request is gathered; null if that request is small. */
  private requestBuffer: ReadBuffer | null = null;

  constructor(
    front: ConnectionFront,
    id: number,
    listener: ListenerInfo,
    socket: Connection,
    authentication: Authentication,
    isServed: boolean,
  ) {
    this.front = front;
    this.id = id;
    this.listener = listener;
    this.socket = socket;
    this.remoteAddress = plainAddress(socket.remoteAddress);
    this.remotePort = socket.remotePort;
    this.localPort = socket.localPort;
    this.authentication = authentication;
    this.caller = {
      principal: authentication.principal,
      host: javaAddress(this.remoteAddress),
      listener: listener.name,
    };
    this.lastActiveMs = front.clock.monotonicMs();
    this.reader = new FrameReader(authentication.isComplete ? front.maxRequestBytes : front.maxLoginBytes);
    this.muteTimer = new MuteTimer(front.clock, front.timers, () => this.advance());
    this.unsent = new UnsentResponses(socket, front.bufferedResponses, () => {
      this.reject("the client stopped reading its responses while others wait for memory");
      this.destroy();
    });
    if (this.isOnControllerListener) this.prioritize();
    this.isServed = isServed;
    if (!isServed) this.setPaused(true);
  }

  /** Number of requests whose responses have not been sent yet. */
  get requestsInFlight(): number {
    return this.inFlight.length;
  }

  get hasUnsentData(): boolean {
    return this.socket.bufferedBytes > 0;
  }

  prioritize(): void {
    if (this.hasPriority) return;
    this.hasPriority = true;
    this.unsent.stopCounting();
    this.socket.prioritize?.();
  }

  holdRequests(): void {
    this.allowsPipelining = false;
  }

  onAuthenticated(): void {
    if (!this.authentication.isComplete) return;
    this.caller = { ...this.caller, principal: this.authentication.principal };
    this.reader.maxBytes = this.front.maxRequestBytes;
  }

  /** Closes the connection, because its login has been revoked. A user who revokes it still gets the response. */
  onRevoked(): void {
    const isRevoking = this.inFlight.length === 1 && this.inFlight[0].api.key === Apis.AlterUserScramCredentials.key;
    if (isRevoking) this.closesAfterResponse = true;
    else if (this.isOpen) this.reject(REVOKED);
  }

  sendToken(token: Uint8Array): void {
    if (this.isOpen) this.socket.send([frameLength(token), token]);
  }

  observe(observer: ConnectionObserver): void {
    this.observers.push(observer);
  }

  unobserve(observer: ConnectionObserver): void {
    const at = this.observers.indexOf(observer);
    if (at >= 0) this.observers.splice(at, 1);
  }

  /** Starts serving, beginning with data that has already arrived. */
  serve(): void {
    if (this.isServed) return;
    this.isServed = true;
    this.advance();
  }

  /** Closes the connection after all data is sent. */
  close(): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.socket.end();
    this.dropRequests();
  }

  /** Closes the connection immediately. */
  destroy(): void {
    this.isOpen = false;
    this.socket.destroy();
    this.dropRequests();
  }

  onOpen(): void {}

  onData(bytes: Uint8Array): void {
    if (!this.isOpen) return;
    this.front.metrics.bytesIn += bytes.length;
    this.lastActiveMs = this.front.clock.monotonicMs();
    this.unsent.releaseIfSent();
    this.reader.push(bytes);
    this.advance();
    if (this.nextFrame !== null || this.reader.bufferedBytes > 0) return;
    this.socket.recycle?.(!this.isDataInUse);
    this.isDataInUse = false;
  }

  onDrain(): void {
    this.lastActiveMs = this.front.clock.monotonicMs();
    this.unsent.releaseIfSent();
    this.advance();
  }

  onClose(_error: NetworkError | null): void {
    this.isOpen = false;
    this.unsent.stopCounting();
    this.dropRequests();
    const observers = this.observers;
    this.observers = [];
    for (const observer of observers) observer.onConnectionClosed(this);
    this.front.onConnectionGone(this);
  }

  respond(request: Request, response: unknown): void {
    if (!this.isOpen) return;
    const chunks = encodeOrFail(request, response, this);
    if (chunks === null) return;
    this.front.dispatcher.onCompleted(request, response);
    this.mute(request.throttleMs);
    this.completeRequest(request, chunks);
  }

  finish(request: Request): void {
    if (!this.isOpen) return;
    this.front.dispatcher.onCompleted(request, null);
    this.mute(request.throttleMs);
    this.completeRequest(request, NO_RESPONSE);
  }

  abort(request: Request, reason: string): void {
    if (this.isOpen) this.reject(`${request.api.name}: ${reason}`);
  }

  onThrown(request: Request, error: unknown): void {
    this.front.dispatcher.onThrown(request, error);
  }

  private completeRequest(request: Request, chunks: readonly Uint8Array[]): void {
    const { inFlight, responses } = this;
    if (inFlight[0] !== request) {
      const at = inFlight.indexOf(request);
      if (at > 0) responses[at] = chunks;
      return;
    }
    responses[0] = chunks;
    const now = this.front.clock.monotonicMs();
    do {
      this.send(inFlight[0], responses[0] as readonly Uint8Array[], now);
      inFlight.shift();
      responses.shift();
    } while (inFlight.length > 0 && responses[0] !== null);
    this.lastActiveMs = now;
    if (this.closesAfterResponse) this.reject(REVOKED);
    else if (!this.isAdvancing) this.scheduleAdvance();
  }

  private send(request: Request, chunks: readonly Uint8Array[], now: number): void {
    const { metrics } = this.front;
    const { key } = request.api;
    metrics.requestMs[key] += now - request.receivedMs;
    metrics.requestsInFlight--;
    metrics.requestBytesInFlight -= request.size;
    this.inFlightBytes -= request.size;
    request.release();
    if (chunks.length === 0) return;
    metrics.responses[key]++;
    let bytes = 0;
    for (let i = 0; i < chunks.length; i++) bytes += chunks[i].length;
    metrics.bytesOut += bytes;
    this.socket.send(chunks);
    this.unsent.add(bytes, request.loans);
  }

  /**
   * Schedules the next request for the end of the turn, because the current handler may still be
   * running or may respond to other requests.
   */
  private scheduleAdvance(): void {
    if (this.isAdvanceDue) return;
    if (this.nextFrame === null && this.reader.bufferedBytes === 0) return;
    this.isAdvanceDue = true;
    this.front.loop.atTurnEnd(this);
  }

  onTurnEnd(): void {
    this.isAdvanceDue = false;
    if (this.isOpen) this.advance();
  }

  /**
   * Stops reading and starting requests for `ms`, in case the client ignores its throttle time
   * (KIP-219).
   */
  private mute(ms: number): void {
    if (ms <= 0) return;
    this.front.metrics.requestsThrottled++;
    this.muteTimer.extendTo(ms);
    this.setPaused(true);
  }

  /** Starts all requests that may start now. */
  private advance(): void {
    if (this.isAdvancing || !this.isServed || this.muteTimer.isRunning) return;
    this.isAdvancing = true;
    try {
      while (this.isOpen && !this.muteTimer.isRunning && this.startNext());
    } catch (error) {
      if (error instanceof UnexpectedTlsError) this.front.onUnexpectedTls(this, error.message);
      if (error instanceof ProtocolError) this.fail(error.message);
      else {
        this.front.dispatcher.contain(error, "start of a request", `from ${this.remoteAddress}`);
        this.reject("a request could not be started");
      }
    } finally {
      this.isAdvancing = false;
    }
    if (!this.isOpen || this.muteTimer.isRunning) return;
    const isBlocked = this.nextFrame !== null || this.socket.bufferedBytes > MAX_OUTPUT_BYTES;
    if (this.nextFrame === null && this.memoryState === "none") this.reserveMemory();
    // A held connection is not read, because its end would discard the waiting requests with acks=0.
    this.setPaused(
      this.isHeld || this.memoryState === "waiting" || (isBlocked && this.reader.bufferedBytes > MAX_INPUT_BYTES),
    );
  }

  /** Reserves memory for the rest of a request, unless it is small. */
  private reserveMemory(): void {
    const { reader } = this;
    const { unfinishedBytes, unfinishedApiKey } = reader;
    if (unfinishedBytes <= UNCOUNTED_BYTES || unfinishedApiKey < 0) return;
    const isProduce = unfinishedApiKey === Apis.Produce.key;
    const mayRead = this.hasPriority || this.front.memory.reserve(this, unfinishedBytes, isProduce);
    if (mayRead) this.gather();
    else this.memoryState = "waiting";
  }

  private gather(): void {
    this.memoryState = "reserved";
    // The rest of the request may have arrived before the socket was paused.
    if (this.nextFrame !== null) return;
    this.requestBuffer = this.front.requestBuffers.take(this.reader.unfinishedBytes);
    this.reader.gather(this.requestBuffer.memory);
  }

  private get isOnControllerListener(): boolean {
    return this.listener.kind === "controller";
  }

  private cancelMemory(): void {
    if (this.memoryState === "none") return;
    this.memoryState = "none";
    this.front.memory.cancel(this);
  }

  get arrivedBytes(): number {
    return this.reader.arrivedBytes;
  }

  get isMuted(): boolean {
    return this.muteTimer.isRunning;
  }

  onMemoryReserved(): void {
    this.gather();
    this.advance();
  }

  onReleased(): void {
    this.isHeld = false;
    this.advance();
  }

  onMemoryRevoked(): void {
    this.reject("the client stopped in the middle of a request while others wait for memory");
  }

  /** Starts the next request. Returns false if there is none or it cannot start yet. */
  private startNext(): boolean {
    if (this.socket.bufferedBytes > MAX_OUTPUT_BYTES) return false;
    const frame = this.nextFrame ?? this.reader.next();
    if (frame === null) return false;
    if (this.onToken !== null) {
      this.requestBuffer = null;
      this.onToken(frame);
      return true;
    }
    const header = decodeRequestHeader(frame);
    if (!this.authentication.isComplete) this.earlyClientId = header.clientId;
    if (this.authentication.isExchanging === true) this.rejectDuringLogin(header, frame);
    const handler = this.getHandler(header);
    const isPipelined = this.isOnControllerListener || handler.pipelined === true;
    const isNotice = handler.takesNotices === true && header.stamp?.isNotice === true;
    const mayStart = isNotice ? this.inFlight.length < MAX_REQUESTS : this.mayStart(isPipelined);
    this.isHeld = mayStart && !this.isOnControllerListener && this.front.held.holds(this, handler.api);
    if (!mayStart || this.isHeld) {
      this.nextFrame = frame;
      return false;
    }
    this.nextFrame = null;
    this.cancelMemory();
    const { requestBuffer } = this;
    this.requestBuffer = null;
    if (this.start(handler, header, frame, isPipelined)) requestBuffer?.release();
    else if (requestBuffer === null) this.isDataInUse = true;
    return true;
  }

  private mayStart(isPipelined: boolean): boolean {
    const { length } = this.inFlight;
    if (length === 0) return true;
    if (!isPipelined || !this.allowsPipelining || length >= MAX_REQUESTS) return false;
    return this.inFlightBytes < MAX_REQUEST_BYTES && (this.hasPriority || this.front.memory.hasRoom);
  }

  /**
   * Responds to a request that interrupts a login, before `getHandler` rejects it. kafkajs takes a rejected token for an
   * accepted one, and without this error retries as if the network had failed.
   */
  private rejectDuringLogin(header: DecodedRequestHeader, frame: Uint8Array): void {
    const { apiKey, apiVersion, bodyAt } = header;
    const api = this.front.dispatcher.getHandler(this.listener.kind, apiKey)?.api;
    if (api === undefined || apiKey === Apis.SaslAuthenticate.key || this.inFlight.length > 0) return;
    if (frame.length > MAX_EARLY_REQUEST_BYTES || apiVersion < api.minVersion || apiVersion > api.maxVersion) return;
    const body = decode(api.request, apiVersion, frame, bodyAt);
    this.addRequest(api, header, body, frame.length).respondWithError(ErrorCode.ILLEGAL_SASL_STATE);
  }

  private getHandler(header: DecodedRequestHeader): Handler {
    const handler = this.front.dispatcher.getHandler(this.listener.kind, header.apiKey);
    if (handler === null) throw new ProtocolError(`API ${header.apiKey} is not supported on this listener`);
    if (!this.front.reserve.allows(this, header)) {
      this.earlyClientId = header.clientId;
      this.front.onLoginRefused(this, CONNECTION_LIMIT);
      throw new ProtocolError(CONNECTION_LIMIT);
    }
    if (!this.authentication.allows(header.apiKey, this.lastActiveMs)) {
      if (this.authentication.isComplete) this.front.metrics.expiredConnectionsKilled++;
      throw new ProtocolError(`${handler.api.name} requires authentication with SASL`);
    }
    return handler;
  }

  /** Starts a request. Returns whether the memory of its frame is no longer needed. */
  private start(handler: Handler, header: DecodedRequestHeader, frame: Uint8Array, isPipelined: boolean): boolean {
    const { api } = handler;
    const { apiVersion: version } = header;
    if (version < api.minVersion || version > api.maxVersion) {
      this.startUnknownVersion(api, header, frame);
      return true;
    }
    this.front.loop.beginWork("request", api.name, header.clientId);
    const body = decode(api.request, version, frame, header.bodyAt);
    const request = this.addRequest(api, header, body, frame.length);
    this.allowsPipelining = isPipelined;
    this.front.dispatcher.dispatch(handler, request);
    if (!request.isDone && !request.isReleased && this.isOpen) request.hold(this.front.memory);
    return request.isCopied;
  }

  /**
   * Handles a request with an unsupported version. Only ApiVersions gets a response, because the
   * client does not know the broker's versions yet (KIP-511).
   */
  private startUnknownVersion(api: Api, header: DecodedRequestHeader, frame: Uint8Array): void {
    if (api.key !== Apis.ApiVersions.key) {
      const request = `version ${header.apiVersion} of ${api.name}`;
      if (header.apiVersion >= 0 && header.apiVersion < api.minVersion)
        this.front.clientFailures.onOutdated({ caller: this.caller, clientId: header.clientId }, request);
      throw new ProtocolError(`unsupported ${request}`);
    }
    const body = { clientSoftwareName: "", clientSoftwareVersion: "" };
    this.addRequest(api, { ...header, apiVersion: 0 }, body, frame.length).respond(unknownVersionResponse());
  }

  private addRequest(api: Api, header: DecodedRequestHeader, body: Value<Api["request"]>, size: number): Request {
    const arrival = { connection: this, caller: this.caller, receivedMs: this.lastActiveMs, size };
    const request = new Request(api, header, body, arrival, this);
    this.inFlight.push(request);
    this.responses.push(null);
    this.inFlightBytes += size;
    this.front.metrics.requestsInFlight++;
    this.front.metrics.requestBytesInFlight += size;
    return request;
  }

  fail(reason: string): void {
    this.front.metrics.protocolErrors++;
    this.reject(reason);
  }

  reject(reason: string): void {
    if (!this.authentication.isComplete) this.front.onLoginRefused(this, reason);
    this.front.rateLimitedLogger.warn("Closing a client connection.", {
      listener: this.listener.name,
      remoteAddress: this.remoteAddress,
      remotePort: this.remotePort,
      reason,
    });
    this.close();
  }

  private setPaused(paused: boolean): void {
    if (paused === this.isPaused) return;
    this.isPaused = paused;
    if (paused) this.socket.pause();
    else this.socket.resume();
  }

  /** Drops all requests in progress without a response. */
  private dropRequests(): void {
    const { metrics } = this.front;
    metrics.requestsInFlight -= this.inFlight.length;
    metrics.requestBytesInFlight -= this.inFlightBytes;
    for (const request of this.inFlight) request.release();
    this.cancelMemory();
    const unfinished = this.reader.clear();
    this.requestBuffer = null;
    if (unfinished !== null) this.socket.free?.(unfinished);
    this.inFlight = [];
    this.responses = [];
    this.inFlightBytes = 0;
    this.nextFrame = null;
    this.muteTimer.cancel();
  }
}
