import { createServer, type IncomingHttpHeaders, type RequestListener } from "node:http";
import { createServer as createTlsServer, type ServerOptions } from "node:https";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";

export interface MockRequest {
  /** Method and path, such as "GET /subjects". */
  readonly line: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface Reply {
  readonly status: number;
  readonly answer: unknown;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface MockService {
  readonly url: URL;
  close(): void;
}

export function ok(answer: unknown): Reply {
  return { status: 200, answer };
}

/** Starts a mock JSON service on a free port. */
export async function mockService(respond: (request: MockRequest) => Reply, tls?: ServerOptions): Promise<MockService> {
  const listener: RequestListener = async (request, response) => {
    const { method, url, headers } = request;
    const reply = respond({ line: `${method} ${url}`, headers, body: await text(request) });
    response.writeHead(reply.status, { "Content-Type": "application/json", ...reply.headers });
    response.end(JSON.stringify(reply.answer));
  };
  const server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return { url: new URL(`${tls === undefined ? "http" : "https"}://127.0.0.1:${port}`), close: () => server.close() };
}
