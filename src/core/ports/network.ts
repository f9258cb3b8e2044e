/**
 * Stream sockets for the core. Bytes arrive in order within a connection, but in chunks of any
 * size. Each handler method is called in its own turn of the event loop, never within a call to
 * this interface.
 */
export interface Network {
  /**
   * Starts listening, then calls `handler.onListening` or `handler.onListenError`. Port 0 chooses a
   * free port. `tls` is the name of the listener whose TLS configs apply, or undefined for a
   * plaintext listener.
   */
  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener;
  /**
   * Connects, then calls `handler.onOpen` or `handler.onClose`. `tls` has the same meaning as in
   * `listen`.
   */
  connect(host: string, port: number, handler: ConnectionHandler, tls?: string): Connection;
}

export interface NetworkListener {
  /** Stops accepting connections. Accepted connections stay open. */
  close(): void;
}

export interface ListenHandler {
  onListening(port: number): void;
  onListenError(error: NetworkError): void;
  /** Called when a client has connected to a TLS listener, before the handshake. */
  onHandshakeStarted?(handshake: Handshake): void;
  /**
   * Called once when a handshake ends, whatever the outcome. After a successful handshake, this
   * call comes before `onAccept`.
   */
  onHandshakeEnded?(handshake: Handshake): void;
  /** Called when a client fails the TLS handshake. The connection is closed. */
  onHandshakeFailed?(remoteAddress: string, error: NetworkError): void;
  /**
   * Called for a new connection. Returns the handler for its events. The handler's `onOpen` is not
   * called, because the connection is already open.
   */
  onAccept(connection: Connection): ConnectionHandler;
}

/** A client connection whose TLS handshake is still in progress. */
export interface Handshake {
  readonly remoteAddress: string;
  /** Closes the connection, unless the handshake has ended. */
  abort(): void;
}

export interface ConnectionHandler {
  onOpen(): void;
  /**
   * Called with received bytes. The receiver owns them until it releases them with
   * `Connection.recycle`.
   */
  onData(bytes: Uint8Array): void;
  /** Called when `bufferedBytes` has fallen back to 0 after exceeding the network's threshold. */
  onDrain(): void;
  /**
   * Called when the peer has closed the connection (`error` is null), or when the connection broke
   * or could not be established. This is always the last call.
   */
  onClose(error: NetworkError | null): void;
}

export interface Connection {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  /**
   * The client's verified TLS certificate in DER format; null or undefined if it presented none.
   */
  readonly peerCertificate?: Uint8Array | null;
  /**
   * Sends the chunks in order. They are not copied, so they must not change until they are sent.
   * All data of one turn is sent together.
   */
  send(chunks: readonly Uint8Array[]): void;
  /** Number of bytes that were passed to `send` but have not been sent yet. */
  readonly bufferedBytes: number;
  /** Whether those bytes wait for other connections' writes, rather than for the peer. */
  readonly isDeferred?: boolean;
  pause(): void;
  resume(): void;
  /**
   * Lets the network reuse the memory of received bytes. A receiver that supports this calls it
   * within `onData`, once per message. `isUnused` is true if no bytes received before this message
   * are still in use.
   */
  recycle?(isUnused: boolean): void;
  /**
   * Returns `headBytes` of new memory, directly behind which the next `restBytes` will be received; null if that is not
   * possible. The receiver of a large message moves its beginning there, and so need not copy the rest. It calls this
   * within `onData`, and never if it uses `recycle`. If the message fits into `memory`, that is used instead of new
   * memory, and nothing else is received there.
   */
  makeRoom?(headBytes: number, restBytes: number, memory?: Uint8Array): Uint8Array | null;
  /**
   * Frees the whole buffer of `bytes` immediately instead of leaving it to the garbage collector.
   * The buffer must not be used afterwards.
   */
  free?(bytes: Uint8Array): void;
  /** Lets the connection send at full speed, however many others share the memory for sending. */
  prioritize?(): void;
  /** Closes the connection once all data is sent, then calls `onClose(null)`. */
  end(): void;
  /**
   * Closes the connection immediately, then calls `onClose`. With `resets`, the operating system discards what it has
   * not delivered. Otherwise it keeps trying for minutes.
   */
  destroy(resets?: boolean): void;
}

/**
 * An error from a connection or listener. `code` is the operating system's error code, such as
 * `ECONNRESET`, `ETIMEDOUT` or `EADDRINUSE`. `ECONNREFUSED` means that nothing is listening on the
 * port, or that a firewall rejects the connection.
 */
export class NetworkError extends Error {
  readonly code: string;
  constructor(code: string, message: string) {
    // Skip the stack trace, because it would only show the event loop, and clients that keep
    // retrying cause many errors.
    const stacks = Error as { stackTraceLimit?: number };
    const { stackTraceLimit } = stacks;
    stacks.stackTraceLimit = 0;
    super(message);
    stacks.stackTraceLimit = stackTraceLimit;
    this.name = "NetworkError";
    this.code = code;
  }
}
