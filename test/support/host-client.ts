import { connect, type Socket } from "node:net";
import type { Api } from "../../src/core/protocol/apis.ts";
import { decodeResponse, encodeRequest, FrameReader } from "../../src/core/protocol/frames.ts";
import type { Input } from "../../src/core/protocol/schema.ts";

/**
 * Timeout for a response, in ms. A broker that does not respond in time is treated as having closed
 * the connection.
 */
const TIMEOUT_MS = 30_000;

/**
 * A client that connects from a given loopback address, so that clients appear to the broker to be
 * on different hosts.
 */
export class HostClient {
  private readonly socket: Socket;
  private readonly reader = new FrameReader(100_000_000);
  private nextId = 0;
  private onFrame: (frame: Uint8Array | null) => void = () => undefined;

  private constructor(socket: Socket) {
    this.socket = socket;
    socket.on("data", (bytes: Buffer) => {
      this.reader.push(new Uint8Array(bytes));
      const frame = this.reader.next();
      if (frame !== null) this.onFrame(frame);
    });
    // A reset also means that the broker closed the connection.
    socket.on("error", () => undefined);
    socket.on("close", () => this.onFrame(null));
  }

  static async open(port: number, localAddress: string): Promise<HostClient> {
    const socket = connect({ host: "127.0.0.1", port, localAddress });
    await new Promise((resolve, reject) => socket.once("connect", resolve).once("error", reject));
    return new HostClient(socket);
  }

  /**
   * Sends a request. Only one request may be pending. Resolves with null if the broker closes the
   * connection.
   */
  async call<A extends Api>(api: A, version: number, body: Input<A["request"]>): Promise<object | null> {
    if (this.socket.closed) return null;
    const response = new Promise<Uint8Array | null>((resolve) => {
      this.onFrame = resolve;
    });
    for (const chunk of encodeRequest(api, version, this.nextId++, "tester", body)) this.socket.write(chunk);
    const timer = setTimeout(() => this.socket.destroy(new Error("no response")), TIMEOUT_MS);
    const frame = await response;
    clearTimeout(timer);
    return frame === null ? null : (decodeResponse(api, version, frame).body as object);
  }

  close(): void {
    this.socket.destroy();
  }
}
