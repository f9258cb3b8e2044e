import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { Failure, ListenFailure } from "../../runtime/failure.ts";
import { createTlsServer, type TlsFiles } from "./tls-server.ts";

export interface HttpListener {
  readonly port: number;
  close(): Promise<void>;
}

/** Answers HTTP requests on this address with `fetch`. Port 0 means any free port. */
export function listen(
  fetch: (request: Request) => Response | Promise<Response>,
  host: string,
  port: number,
  tls?: TlsFiles,
): Promise<HttpListener> {
  // The adapter loads Node's fetch implementation, which would slow down the start of a cluster.
  let adapter: Promise<RequestListener> | undefined;
  const listener: RequestListener = async (request, response) => {
    adapter ??= import("@hono/node-server").then((module) => module.getRequestListener(fetch, { hostname: host }));
    (await adapter)(request, response);
  };
  const server = tls === undefined ? createServer(listener) : createTlsServer(tls, listener);
  const close = (): Promise<void> =>
    new Promise((done) => {
      server.close(() => done());
      server.closeAllConnections();
    });
  return new Promise((resolve, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => {
      const text = `Cannot start the console: ${error.message}.`;
      reject(error.code === "EADDRINUSE" ? new ListenFailure(text) : new Failure(text));
    });
    server.listen(port, host, () => resolve({ port: (server.address() as AddressInfo).port, close }));
  });
}
