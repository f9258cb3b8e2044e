import type { Server } from "node:http";
import type { Socket } from "node:net";
import type { TlsOptions } from "node:tls";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { httpTlsListener } from "../../core/config/security/http-security.ts";
import type { TlsContexts } from "../network/tls-contexts.ts";

const TLS_HANDSHAKE = 0x16;
const FIRST_BYTE_TIMEOUT_MS = 60_000;

/** If the node has a certificate, makes `server` accept TLS next to the plain HTTP of health checks. */
export function acceptTls(server: Server, config: NodeConfig, tls: TlsContexts | undefined, own?: TlsOptions): void {
  const name = httpTlsListener(config);
  if (tls === undefined || name === undefined) return;
  const serveHttp = (server.listeners("connection")[0] as (socket: Socket) => void).bind(server);
  const options = { ...tls.server(name), ...own };
  // Node has closed other untrusted connections itself, but not those that violate name constraints.
  const secured = process
    .getBuiltinModule("node:tls")
    .createServer(options, (socket) =>
      options.rejectUnauthorized && !socket.authorized ? socket.destroy() : serveHttp(socket),
    );
  tls.keepCurrent(name, secured);
  secured.on("tlsClientError", (_, socket) => socket.destroy());
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const close = (): void => void socket.destroy();
    socket.on("error", close).setTimeout(FIRST_BYTE_TIMEOUT_MS, close);
    socket.once("readable", () => {
      const first = socket.setTimeout(0, close).read() as Buffer | null;
      if (first === null) return close();
      socket.unshift(first);
      if (first[0] === TLS_HANDSHAKE) secured.emit("connection", socket);
      else serveHttp(socket);
    });
  });
}
