// Listens and connects on the loopback interface.

import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { takePorts } from "../cluster/port-blocks.ts";
import { ExitCode, Failure, messageOf } from "../runtime/failure.ts";
import type { LocalAddress } from "./plan/addresses.ts";

export const LOOPBACK = "127.0.0.1";

/** Throws a `Failure` that begins with `subject` if the port is taken. */
export async function listen(server: Server, port: number, subject: string): Promise<void> {
  await once(server.listen({ host: LOOPBACK, port, exclusive: true }), "listening").catch((error: unknown) => {
    throw new Failure(`${subject} cannot listen on port ${port}: ${messageOf(error)}.`, "", ExitCode.portTaken);
  });
}

/** Returns a port that stays free while nothing listens on it, until it is passed to `freePorts`. */
export async function reservePort(): Promise<number> {
  const isFree = (port: number): Promise<boolean> =>
    new Promise((resolve) => {
      const server = createServer().once("error", () => resolve(false));
      server.listen({ host: LOOPBACK, port, exclusive: true }, () => server.close(() => resolve(true)));
    });
  const [port] = (await takePorts(1, isFree)) ?? [];
  if (port === undefined) throw new Failure("No port is free.", "", ExitCode.portTaken);
  return port;
}

export function connectTo(host: string, port: number): Socket {
  return connect({ host, port, noDelay: true, allowHalfOpen: true });
}

/** Returns the first host that accepts a connection, or null if none does. */
export async function listeningHost({ hosts, port }: LocalAddress): Promise<string | null> {
  for (const host of hosts) {
    const socket = connectTo(host, port);
    const isOpen = await new Promise((resolve) => {
      socket.once("connect", () => resolve(true)).on("error", () => resolve(false));
    });
    socket.destroy();
    if (isOpen) return host;
  }
  return null;
}
