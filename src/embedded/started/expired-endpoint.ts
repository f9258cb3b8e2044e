import { once } from "node:events";
import type { AddressInfo, Socket } from "node:net";
import { CertificateAuthority } from "../../cluster/security/certificates.ts";

/** A port that presents an expired certificate and serves no requests. */
export interface ExpiredEndpoint {
  /** Host and port. */
  readonly address: string;
  /** Certificate of the CA that issued the expired certificate, in PEM format. */
  readonly authority: string;
  close(): Promise<void>;
}

/**
 * Opens an `ExpiredEndpoint` on a free port. The brokers cannot present an expired certificate
 * themselves, because they replicate through the same listener that clients use.
 */
export async function openExpiredEndpoint(host: string): Promise<ExpiredEndpoint> {
  const authority = new CertificateAuthority("Holdfast throw-away CA");
  const { key, certificate } = authority.issue("broker", [host], -1);
  // The TLS module is loaded lazily, so that it does not slow down the startup of clusters without
  // TLS.
  const { createServer } = process.getBuiltinModule("node:tls");
  const server = createServer({ key, cert: certificate }, (socket) => socket.destroy());
  const sockets = new Set<Socket>();
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  await once(server.listen({ host, port: 0, exclusive: true }), "listening");
  return {
    address: `${host}:${(server.address() as AddressInfo).port}`,
    authority: authority.certificate,
    async close() {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), "close");
    },
  };
}
