import { timingSafeEqual } from "node:crypto";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { EventFeed } from "../../core/base/events.ts";
import { isLoopback } from "../../core/base/network-address.ts";
import { CatchUpCheck } from "../../core/server/health/catch-up.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import { type NodeFaults, parseFaultState } from "../faults/node-faults.ts";
import { cutPower } from "../faults/power-cut.ts";
import type { VolatileDisk } from "../faults/volatile-disk.ts";
import { SharedRuns } from "../metrics/shared-runs.ts";
import type { NodePorts } from "../process/ports.ts";
import { RELEASE } from "../release.ts";
import { type EventClock, machineClock } from "./event-clock.ts";
import { EventStream, TRAFFIC_CHOICES } from "./event-stream.ts";
import { LOOPBACK_ADVICE, namesLoopback } from "./host-header.ts";
import { type LazyRegistry, SERVER_OPTIONS } from "./lazy-registry.ts";

/** The objects through which a supervisor injects faults, and the token that it must send. */
interface FaultControl {
  readonly faults: NodeFaults;
  readonly disk: VolatileDisk;
  readonly token: string;
}

/**
 * Serves health, readiness, metrics, events and the event clock for one node. On a loopback
 * address, only requests for a loopback host name are accepted, so that a website whose name
 * resolves to 127.0.0.1 has no access.
 */
export class HttpServer {
  private readonly ports: NodePorts;
  private readonly node: HoldfastNode;
  private readonly catchUp: CatchUpCheck;
  private readonly stream: EventStream;
  private readonly clock: EventClock;
  private readonly host: string;
  private readonly server: Server;
  private faults: FaultControl | null = null;
  private registry: LazyRegistry | null = null;
  private metrics: Promise<SharedRuns<readonly Uint8Array[]>> | null = null;

  constructor(
    ports: NodePorts,
    node: HoldfastNode,
    events: EventFeed,
    host: string,
    clock = machineClock,
    eventScale = 1,
  ) {
    this.ports = ports;
    this.node = node;
    this.catchUp = new CatchUpCheck(node);
    this.clock = clock;
    this.stream = new EventStream(events, ports.timers, clock, eventScale);
    this.host = host;
    this.server = createServer(SERVER_OPTIONS, (request, response) => {
      try {
        this.handle(request, response);
      } catch (error) {
        ports.logger.error("An HTTP request failed, which is a bug in Holdfast. Closing the connection.", {
          component: "http",
          error: error instanceof Error ? (error.stack ?? error.message) : String(error),
        });
        response.destroy();
      }
    });
  }

  /** The bound port; 0 before listening. */
  get port(): number {
    const address = this.server.address();
    return address !== null && typeof address === "object" ? address.port : 0;
  }

  listen(port: number, onError: (error: NodeJS.ErrnoException) => void, onListening: () => void = () => {}): void {
    this.server.once("error", onError);
    this.server.listen({ host: this.host === "" ? undefined : this.host, port, exclusive: true }, onListening);
  }

  /**
   * Enables `PUT /faults`, which sets the injected faults, and `PUT /faults/power-loss`. The routes
   * require the token, work only on a loopback address, and do not exist unless this method is called.
   */
  allowFaults(control: FaultControl): void {
    if (isLoopback(this.host)) this.faults = control;
  }

  serveRegistry(registry: LazyRegistry): void {
    this.registry = registry;
    registry.secure(this.server);
  }

  close(): void {
    this.stream.close();
    this.server.close();
    this.server.closeAllConnections();
  }

  private handle(request: IncomingMessage, response: ServerResponse): void {
    this.ports.loop.beginWork("HTTP request", request.url ?? "", null);
    response.setHeader("Server", `Holdfast/${RELEASE}`);
    if (isLoopback(this.host) && !namesLoopback(request)) {
      send(response, 403, LOOPBACK_ADVICE);
      return;
    }
    if (this.faults !== null && (request.url === "/faults" || request.url === "/faults/power-loss")) {
      handleFaultsRequest(this.faults, request, response);
      return;
    }
    if (this.registry?.serves(request)) {
      this.registry.handle(request, response);
      return;
    }
    if (request.method !== "GET" && request.method !== "HEAD") {
      send(response.setHeader("Allow", "GET, HEAD"), 405, "Use GET or HEAD.\n");
      return;
    }
    switch (request.url?.split("?")[0]) {
      case "/healthz":
        // Any response shows that the event loop is running.
        send(response, 200, "ok\n");
        break;
      case "/readyz":
        this.sendReadiness(response, "ready", this.node.unreadiness);
        break;
      case "/caught-up":
        this.sendReadiness(response, "caught up", this.catchUp.obstacle());
        break;
      case "/safe-to-stop":
        this.sendStopCheck(request.url.split("?")[1] ?? "", response);
        break;
      case "/metrics":
        this.sendMetrics(response);
        break;
      case "/events":
        this.sendEvents(request, response);
        break;
      case "/clock":
        this.sendClock(response);
        break;
      default:
        this.sendNotFound(
          response,
          "Unknown path. Use /healthz, /readyz, /caught-up, /safe-to-stop, /metrics, /events or /clock.\n",
        );
    }
  }

  private sendReadiness(response: ServerResponse, state: string, obstacle: string | null): void {
    if (obstacle === null) send(response, 200, `${state}\n`);
    else {
      const wait = this.node.health?.quorumWait() ?? null;
      send(response, 503, `not ${state}: ${obstacle}\n${wait === null ? "" : `${wait}\n`}`);
    }
  }

  private sendEvents(request: IncomingMessage, response: ServerResponse): void {
    const given = new URLSearchParams(request.url?.split("?")[1]).get("traffic") ?? "all";
    const traffic = TRAFFIC_CHOICES.find((each) => each === given);
    if (traffic === undefined)
      send(response, 400, `Invalid traffic: ${JSON.stringify(given)}. Use one of ${TRAFFIC_CHOICES.join(", ")}.\n`);
    else this.stream.serve(request, response, this.clock.id(this.node.status.clusterId), traffic);
  }

  private sendStopCheck(query: string, response: ServerResponse): void {
    if (query !== "" && query !== "allow-downtime") {
      send(response, 400, "Unknown query. Use /safe-to-stop or /safe-to-stop?allow-downtime.\n");
      return;
    }
    this.node.checkStop(query !== "", (obstacles) => {
      if (obstacles.length === 0) send(response, 200, "safe to stop\n");
      else send(response, 503, `not safe to stop\n${obstacles.join("\n")}\n`);
    });
  }

  /** Responds with 404. Clients of a schema registry probe for features, and need that response as JSON. */
  private sendNotFound(response: ServerResponse, text: string): void {
    if (this.registry === null) send(response, 404, text);
    else
      response
        .writeHead(404, { "Content-Type": "application/json" })
        .end(JSON.stringify({ error_code: 404, message: text.trim() }));
  }

  /**
   * Sends the current time of the event clock, for clients that compare event times across brokers.
   * The clients measure the round trip themselves.
   */
  private sendClock(response: ServerResponse): void {
    const { nodeId, clusterId } = this.node.status;
    const clock = this.clock.id(clusterId);
    response.writeHead(200, { "Content-Type": "application/json", "Cache-Control": "no-store" });
    response.end(`${JSON.stringify({ node: nodeId, clock, tNs: this.clock.nowNs() })}\n`);
  }

  private sendMetrics(response: ServerResponse): void {
    // The library is loaded on the first scrape, because most test clusters are never scraped.
    this.metrics ??= import("../metrics/metrics.ts").then(({ NodeMetrics }) => {
      const metrics = new NodeMetrics(this.node, this.ports);
      return new SharedRuns(() => metrics.gather());
    });
    this.metrics
      .then((metrics) => metrics.run())
      .then(
        (chunks) => {
          response.setHeader("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
          response.setHeader(
            "Content-Length",
            chunks.reduce((sum, { length }) => sum + length, 0),
          );
          for (const chunk of chunks) response.write(chunk);
          response.end();
        },
        (error: Error) => {
          this.ports.logger.error("Metrics collection failed.", { component: "http", error: error.message });
          send(response, 500, "Metrics collection failed. See the broker's log for the reason.\n");
        },
      );
  }
}

const MAX_FAULTS_BYTES = 65_536;

function handleFaultsRequest(
  { faults, disk, token }: FaultControl,
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const given = Buffer.from(request.headers.authorization ?? "");
  const wanted = Buffer.from(`Bearer ${token}`);
  if (given.length !== wanted.length || !timingSafeEqual(given, wanted)) {
    send(response, 401, "Only the supervisor of this cluster may set faults.\n");
    return;
  }
  if (request.method !== "PUT") {
    send(response.setHeader("Allow", "PUT"), 405, "Use PUT.\n");
    return;
  }
  if (request.url === "/faults/power-loss") {
    void cutPower(disk, (status, text, onSent) =>
      send(response.once("finish", onSent).once("close", onSent), status, text),
    );
    return;
  }
  let text = "";
  request.setEncoding("utf8");
  request.on("data", (chunk: string) => {
    text += chunk;
    if (text.length > MAX_FAULTS_BYTES) request.destroy();
  });
  request.on("end", () => {
    try {
      faults.set(parseFaultState(text));
    } catch (error) {
      send(response, 400, `${(error as Error).message}\n`);
      return;
    }
    send(response, 200, "ok\n");
  });
}

function send(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { "Content-Type": "text/plain; charset=utf-8", "Cache-Control": "no-store" });
  response.end(text);
}
