import type { SaslSettings } from "../../config/security/mechanisms/mechanism.ts";
import { type Clock, type Connection, type ConnectionHandler, NetworkError } from "../../ports/index.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import { decodeResponse, encodeRequest, FrameReader } from "../../protocol/frames.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import { type SaslClient, SaslFailure } from "../../protocol/sasl/exchange.ts";
import { ResponseSplitter } from "./response-splitter.ts";

const HANDSHAKE_VERSION = 1;
const AUTHENTICATE_VERSION = 1;
const MAX_RESPONSE_BYTES = 524_288;
/**
 * Fraction of the session lifetime after which this client reauthenticates, as Apache Kafka's
 * clients do.
 */
const RENEWAL_FRACTION = 0.85;

/**
 * A connection that authenticates first and then forwards all data. If the session has a limited
 * lifetime, a request sent shortly before it expires triggers reauthentication (KIP-368). Requests
 * wait until authentication is complete.
 */
export class LoginConnection implements Connection, ConnectionHandler {
  /** The underlying connection. It is set before any event arrives. */
  socket!: Connection;
  private readonly handler: ConnectionHandler;
  private readonly login: { readonly mechanism: string; readonly username: string };
  private readonly newClient: () => SaslClient;
  private readonly clock: Clock;
  private readonly clientId: string | null;
  private client: SaslClient;
  /** Reader for responses during authentication; null at other times. */
  private reader: FrameReader | null = new FrameReader(MAX_RESPONSE_BYTES);
  /**
   * Splitter that separates authentication responses from all other responses; null until a session
   * with a limited lifetime has begun.
   */
  private splitter: ResponseSplitter | null = null;
  private isOpen = false;
  private isHandshakeDone = false;
  /**
   * Correlation id of the authentication requests. It is negative, so it cannot collide with the
   * ids of other requests.
   */
  private correlationId = -1;
  private reauthenticationMs: number = Number.POSITIVE_INFINITY;
  /** Data that is queued until authentication is complete. */
  private queued: Uint8Array[] = [];
  private endsAfterLogin = false;
  private isClosed = false;
  /** Reason why authentication failed; null if it has not failed. */
  private error: NetworkError | null = null;

  constructor(
    handler: ConnectionHandler,
    { mechanism, options }: SaslSettings,
    newClient: () => SaslClient,
    clock: Clock,
    clientId: string | null = null,
  ) {
    this.handler = handler;
    this.login = { mechanism: mechanism.name, username: options.get(mechanism.loginOptions[0]) ?? "this client" };
    this.newClient = newClient;
    this.clock = clock;
    this.clientId = clientId;
    this.client = newClient();
  }

  get remoteAddress(): string {
    return this.socket.remoteAddress;
  }

  get remotePort(): number {
    return this.socket.remotePort;
  }

  get localAddress(): string {
    return this.socket.localAddress;
  }

  get localPort(): number {
    return this.socket.localPort;
  }

  get bufferedBytes(): number {
    let bytes = this.socket.bufferedBytes;
    for (const chunk of this.queued) bytes += chunk.length;
    return bytes;
  }

  send(chunks: readonly Uint8Array[]): void {
    if (this.splitter !== null && this.reader === null && this.clock.monotonicMs() >= this.reauthenticationMs)
      this.reauthenticate();
    if (this.reader === null) this.socket.send(chunks);
    else this.queued.push(...chunks);
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  makeRoom(headBytes: number, restBytes: number, memory?: Uint8Array): Uint8Array | null {
    return (this.splitter === null && this.socket.makeRoom?.(headBytes, restBytes, memory)) || null;
  }

  recycle(isUnused: boolean): void {
    // The splitter may still hold slices of the receive buffer without the receiver knowing, so the
    // buffer cannot be reused.
    if (this.splitter === null) this.socket.recycle?.(isUnused);
  }

  free(bytes: Uint8Array): void {
    this.socket.free?.(bytes);
  }

  end(): void {
    if (this.reader === null) this.socket.end();
    else this.endsAfterLogin = true;
  }

  destroy(resets?: boolean): void {
    this.isClosed = true;
    this.queued = [];
    this.socket.destroy(resets);
  }

  onOpen(): void {
    this.sendHandshake();
  }

  onData(bytes: Uint8Array): void {
    const { splitter, handler } = this;
    if (splitter !== null) {
      splitter.push(
        bytes,
        (own) => this.onLoginData(own),
        (other) => handler.onData(other),
      );
    } else if (this.reader === null) handler.onData(bytes);
    else this.onLoginData(bytes);
  }

  onDrain(): void {
    if (this.isOpen) this.handler.onDrain();
  }

  onClose(error: NetworkError | null): void {
    this.isClosed = true;
    this.handler.onClose(this.error ?? (this.isOpen ? error : (error ?? this.earlyCloseError())));
  }

  private reauthenticate(): void {
    this.client = this.newClient();
    this.reader = new FrameReader(MAX_RESPONSE_BYTES);
    this.isHandshakeDone = false;
    this.sendHandshake();
  }

  private sendHandshake(): void {
    const request = { mechanism: this.login.mechanism };
    this.socket.send(encodeRequest(Apis.SaslHandshake, HANDSHAKE_VERSION, this.correlationId, this.clientId, request));
  }

  private onLoginData(bytes: Uint8Array): void {
    const { reader } = this;
    if (reader === null || this.isClosed) return;
    try {
      reader.push(bytes);
      const frame = reader.next();
      if (frame !== null) this.onResponse(frame);
    } catch (error) {
      // The server may be using TLS or HTTP instead of Kafka's protocol.
      if (error instanceof ProtocolError) this.fail(`the server does not use Kafka's protocol: ${error.message}`);
      else if (error instanceof SaslFailure) this.fail(error.message);
      else throw error;
    }
  }

  private onResponse(frame: Uint8Array): void {
    if (this.isHandshakeDone) {
      this.onToken(decodeResponse(Apis.SaslAuthenticate, AUTHENTICATE_VERSION, frame).body);
      return;
    }
    const { errorCode, mechanisms } = decodeResponse(Apis.SaslHandshake, HANDSHAKE_VERSION, frame).body;
    if (errorCode !== ErrorCode.NONE) {
      const { mechanism } = this.login;
      this.fail(`the server does not offer ${mechanism} (offered: ${mechanisms.join(", ") || "none"})`);
      return;
    }
    this.isHandshakeDone = true;
    this.client.start(
      (token) => this.sendToken(token),
      (reason) => this.fail(reason),
    );
  }

  private onToken(response: ResponseOf<typeof Apis.SaslAuthenticate>): void {
    const { errorCode, errorMessage: text, authBytes, sessionLifetimeMs } = response;
    if (errorCode !== ErrorCode.NONE) {
      this.fail(text ?? errorMessage(errorCode));
      return;
    }
    if (sessionLifetimeMs > 0)
      this.reauthenticationMs = this.clock.monotonicMs() + RENEWAL_FRACTION * sessionLifetimeMs;
    this.client.evaluate(authBytes, (token) => this.sendToken(token));
  }

  private sendToken(authBytes: Uint8Array | null): void {
    if (this.isClosed) return;
    if (authBytes === null) {
      this.onLoggedIn();
      return;
    }
    this.correlationId--;
    const { correlationId, clientId } = this;
    this.socket.send(
      encodeRequest(Apis.SaslAuthenticate, AUTHENTICATE_VERSION, correlationId, clientId, { authBytes }),
    );
  }

  private onLoggedIn(): void {
    const { queued } = this;
    this.reader = null;
    this.queued = [];
    if (this.reauthenticationMs !== Number.POSITIVE_INFINITY) this.splitter ??= new ResponseSplitter();
    if (queued.length > 0) this.socket.send(queued);
    if (this.endsAfterLogin) this.socket.end();
    if (this.isOpen) return;
    this.isOpen = true;
    this.handler.onOpen();
  }

  private earlyCloseError(): NetworkError {
    return new NetworkError(
      "ECONNRESET",
      `the server closed the connection during the login of ${this.login.username}`,
    );
  }

  private fail(reason: string): void {
    if (this.isClosed) return;
    const { username, mechanism } = this.login;
    const message = `the login of ${username} with ${mechanism} failed: ${reason.replace(/\.$/, "")}`;
    this.error = new NetworkError("EACCES", message);
    this.destroy();
  }
}
