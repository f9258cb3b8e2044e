import type { Server } from "node:http";
import type { Socket } from "node:net";
import type { HoldfastNode } from "../../core/server/node.ts";
import type { IssuedSchemas } from "../../registry/issued-schemas.ts";
import { LOOPBACK_ADVICE, namesLoopback } from "../../runtime/http/host-header.ts";
import { LazyRegistry } from "../../runtime/http/lazy-registry.ts";
import { nodeHttp } from "../../runtime/http/node-http.ts";
import type { TlsContexts } from "../../runtime/network/tls-contexts.ts";
import type { ProcessGate } from "./process-gate.ts";

/** The schema registry of an in-process broker. It pauses and dies with the broker. */
export class GatedRegistry {
  private readonly gate: ProcessGate;
  private readonly registry: LazyRegistry | null;
  private server: Server | null = null;

  constructor(node: HoldfastNode, gate: ProcessGate, tls: TlsContexts | undefined, issued: IssuedSchemas) {
    this.gate = gate;
    this.registry = LazyRegistry.attach(node, {
      tls,
      issued,
      load: () => import("../../registry/server.ts"),
      run: (turn) => gate.run(turn),
    });
  }

  accept(socket: Socket): void {
    const { gate, registry } = this;
    if (registry === null) {
      socket.destroy();
      return;
    }
    const resource = { onProcessKilled: () => socket.destroy() };
    gate.addResource(resource);
    socket.once("close", () => gate.removeResource(resource));
    this.server ??= serverFor(registry);
    this.server.emit("connection", socket);
  }
}

function serverFor(registry: LazyRegistry): Server {
  const server = nodeHttp().createServer((request, response) => {
    if (namesLoopback(request)) registry.handle(request, response);
    else response.writeHead(403).end(LOOPBACK_ADVICE);
  });
  registry.secure(server);
  return server;
}
