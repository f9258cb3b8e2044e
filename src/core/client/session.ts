import { readInt32 } from "../base/bytes.ts";
import type { Connection, ConnectionHandler, Network, NetworkError } from "../ports/index.ts";
import type { Api, Apis, ResponseOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { decodeResponse, encodeRequest, FrameReader } from "../protocol/frames.ts";
import type { Stamp } from "../protocol/header/request-header.ts";
import { ProtocolError } from "../protocol/protocol-error.ts";
import type { Input } from "../protocol/schema.ts";

/**
 * A request in flight. The session's owner extends this type with its own data, such as the
 * deadline and the caller.
 */
export interface SentRequest {
  readonly api: Api;
  readonly version: number;
  /** Memory in which a large response is received if it fits. Only for a peer with `keepsResponses`. */
  readonly memory?: Uint8Array | undefined;
}

/**
 * The owner of a session. The session never calls these methods synchronously from one of its own
 * methods.
 */
export interface SessionOwner<R extends SentRequest> {
  onSessionOpen(session: Session<R>): void;
  /** Called when some bytes have arrived, whether or not they complete a response. */
  onSessionData?(session: Session<R>): void;
  onResponse(session: Session<R>, request: R, body: unknown): void;
  /**
   * Called when the received data is not a response to any request. The session stays open until
   * its owner closes it.
   */
  onMalformed(session: Session<R>, reason: string): void;
  /**
   * Called when the connection has closed, even if the owner called `close`. This is always the
   * last callback. `error` is null if the connection was closed cleanly.
   */
  onSessionClosed(session: Session<R>, error: NetworkError | null): void;
}

export interface Peer {
  readonly host: string;
  readonly port: number;
  readonly clientId: string;
  /** Maximum size of a response, in bytes. */
  readonly maxResponseBytes: number;
  /** Whether large responses get memory of their own. The owner must then not call `recycle`. */
  readonly keepsResponses?: boolean;
}

/**
 * One connection to a broker or controller. Handles frames, correlation ids and API versions. A
 * session never reconnects, because its owner decides what a broken connection means. Requests are
 * pipelined. They can be made before the connection is established, and are sent once it is.
 */
export class Session<R extends SentRequest> implements ConnectionHandler {
  /**
   * Whether the connection was ever established. Stays true after the connection breaks;
   * `onSessionClosed` reports the break.
   */
  isOpen = false;
  /** Requests in flight by correlation id, in the order in which they were sent. */
  readonly pending = new Map<number, R>();
  private readonly owner: SessionOwner<R>;
  private readonly clientId: string;
  private readonly keepsResponses: boolean;
  private readonly reader: FrameReader;
  private readonly connection: Connection;
  private versions: Map<number, { min: number; max: number }> | null = null;
  private nextCorrelationId = 0;
  private isClosed = false;

  constructor(network: Network, peer: Peer, owner: SessionOwner<R>) {
    this.owner = owner;
    this.clientId = peer.clientId;
    this.keepsResponses = peer.keepsResponses === true;
    this.reader = new FrameReader(peer.maxResponseBytes);
    this.connection = network.connect(peer.host, peer.port, this);
  }

  /** Sends a request. `body` must match `request.api` in `request.version`. */
  send(request: R, body: unknown, stamp: Stamp | null = null): void {
    const id = this.write(request.api, request.version, body, stamp);
    this.pending.set(id, request);
  }

  /** Sends a request that gets no response, such as a Produce with acks=0. */
  write(api: Api, version: number, body: unknown, stamp: Stamp | null = null): number {
    const id = this.nextCorrelationId;
    this.nextCorrelationId = (id + 1) & 0x7fffffff;
    this.connection.send(encodeRequest(api, version, id, this.clientId, body as Input<Api["request"]>, stamp));
    return id;
  }

  get remoteAddress(): string {
    return this.connection.remoteAddress;
  }

  /** Number of bytes received so far for an incomplete response. */
  get partialBytes(): number {
    return this.reader.bufferedBytes;
  }

  /**
   * Stores the versions from an ApiVersions response. Returns false if the peer does not support
   * that `version` of ApiVersions, in which case the request must be resent with version 0.
   */
  learnVersions(response: ResponseOf<typeof Apis.ApiVersions>, version: number): boolean {
    if (response.errorCode === ErrorCode.UNSUPPORTED_VERSION && version > 0) return false;
    this.versions = new Map(
      response.apiKeys.map(({ apiKey, minVersion: min, maxVersion: max }) => [apiKey, { min, max }]),
    );
    return true;
  }

  get knowsVersions(): boolean {
    return this.versions !== null;
  }

  /**
   * Returns the newest common version, or −1 if there is none or the peer's versions are not known
   * yet.
   */
  versionOf(api: Api): number {
    const supported = this.versions?.get(api.key);
    if (supported === undefined) return -1;
    const version = Math.min(supported.max, api.maxVersion);
    return version >= Math.max(supported.min, api.minVersion) ? version : -1;
  }

  /** Calls `Connection.recycle`. Must be called once per response. */
  recycle(isUnused: boolean): void {
    this.connection.recycle?.(isUnused);
  }

  /** Closes the connection immediately, as `Connection.destroy` does. `onSessionClosed` is called afterwards. */
  close(resets = false): void {
    this.isClosed = true;
    this.connection.destroy(resets);
  }

  onOpen(): void {
    this.isOpen = true;
    this.owner.onSessionOpen(this);
  }

  onData(bytes: Uint8Array): void {
    this.owner.onSessionData?.(this);
    this.reader.push(bytes);
    while (!this.isClosed) {
      let request: R | undefined;
      let body: unknown;
      try {
        const frame = this.reader.next();
        if (frame === null) break;
        const id = frame.length >= 4 ? readInt32(frame, 0) : -1;
        request = this.pending.get(id);
        if (request === undefined) throw new ProtocolError("the response matches no request");
        body = decodeResponse(request.api, request.version, frame).body;
        this.pending.delete(id);
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
        this.owner.onMalformed(this, error.message);
        return;
      }
      this.owner.onResponse(this, request, body);
    }
    const { bufferedBytes, unfinishedBytes } = this.reader;
    if (!this.keepsResponses || this.isClosed || unfinishedBytes === 0) return;
    // Responses arrive in the order of their requests.
    const [oldest] = this.pending.values();
    const memory = this.connection.makeRoom?.(bufferedBytes, unfinishedBytes - bufferedBytes, oldest?.memory);
    if (memory) this.reader.moveTo(memory);
  }

  onDrain(): void {}

  onClose(error: NetworkError | null): void {
    this.owner.onSessionClosed(this, error);
  }
}
