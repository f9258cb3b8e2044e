import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { idsIn } from "../inputs/templates.ts";
import type { Written } from "../ledger.ts";
import { LOOPBACK, listen } from "../local-sockets.ts";
import type { HeldWrite, Output } from "./output.ts";

const MAX_BODY_LENGTH = 16 * 1024 * 1024;

/** An endpoint that accepts any call. A call counts as output once it is answered with 200. */
export class HttpOutput implements Output {
  readonly label = "the HTTP endpoint";
  readonly variables: Record<string, string> = {};
  private readonly server: Server = createServer((request, response) => this.receive(request, response));
  private written: readonly Written[] = [];
  private onHeld: ((write: HeldWrite) => void) | null = null;

  /** Listens on `port`, or on any free port if it is 0. */
  static async open(port: number): Promise<HttpOutput> {
    const output = new HttpOutput();
    await listen(output.server, port, "The HTTP endpoint");
    output.variables["HOLDFAST_OUTPUT_URL"] = `http://${LOOPBACK}:${(output.server.address() as AddressInfo).port}`;
    return output;
  }

  async read(): Promise<readonly Written[]> {
    return this.written;
  }

  hold(onHeld: (write: HeldWrite) => void): () => void {
    this.onHeld = onHeld;
    return () => {
      this.onHeld = null;
    };
  }

  async close(): Promise<void> {
    this.server.closeAllConnections();
    await once(this.server.close(), "close");
  }

  private receive(request: IncomingMessage, response: ServerResponse): void {
    let text = `${request.url?.replace(/%[\da-f]{2}/gi, " ")}\n`;
    request.setEncoding("utf8").on("data", (chunk: string) => {
      text += chunk;
      if (text.length > MAX_BODY_LENGTH) request.destroy();
    });
    request.on("end", () => {
      const ids = idsIn(text);
      const respond = (status: number): void => {
        if (response.headersSent || request.socket.destroyed) return;
        if (status === 200) this.written = [...this.written, { ids, key: null, text, partition: 0 }];
        response.writeHead(status, { "Content-Type": "application/json" }).end("{}");
      };
      const write: HeldWrite = {
        broker: 0,
        connection: request.socket.remotePort ?? 0,
        contents: () => [Buffer.from(text)],
        release: () => respond(200),
        fail: () => respond(500),
        drop: () => request.socket.destroy(),
      };
      // Calls without a record, such as health checks, are never held.
      if (this.onHeld === null || ids.length === 0) write.release();
      else this.onHeld(write);
    });
  }
}
