import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { EventFeed } from "../../core/base/events.ts";
import { isLoopback } from "../../core/base/network-address.ts";
import { CatchUpCheck } from "../../core/server/health/catch-up.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import { type NodeFaults, parseFaultState } from "../faults/node-faults.ts";
import { cutPower } from "../faults/power-cut.ts";
import type { VolatileDisk } from "../faults/volatile-disk.ts";
import { SharedRuns } from "../metrics/shared-runs.ts";
import { visibleSeries } from "../metrics/visible-series.ts";
import type { NodePorts } from "../process/ports.ts";
import { RELEASE } from "../release.ts";
import { type EventClock, machineClock } from "./event-clock.ts";
import { EventStream, TRAFFIC_CHOICES } from "./event-stream.ts";
import { LOOPBACK_ADVICE, namesLoopback } from "./host-header.ts";
import { type HttpAccess, hasBearerToken, type Refusal } from "./http-access.ts";
import { type LazyRegistry, SERVER_OPTIONS } from "./lazy-registry.ts";
import { UNRESTRICTED, type Viewer } from "./viewer.ts";

const HEALTH_PATHS = ["/healthz", "/readyz", "/caught-up", "/safe-to-stop"];
const PATHS = [...HEALTH_PATHS, "/metrics", "/events", "/clock"];

export type Access = Pick<HttpAccess, "secure" | "identify" | "lacksCertificate">;

/** The objects through which a supervisor injects faults, and the token that it must send. */
interface FaultControl {
  readonly faults: NodeFaults;
  readonly disk: VolatileDisk;
  readonly token: string;
}

/**
 * Serves health, readiness, metrics, events and the event clock for one node. A stranger to a cluster with logins
 * gets only the verdicts of the health checks. On a loopback address, only requests for a loopback host name are
 * accepted, so that a website whose name resolves to 127.0.0.1 has no access.
 */
export class HttpServer {
  private readonly ports: NodePorts;
  private readonly node: HoldfastNode;
  private readonly catchUp: CatchUpCheck;
  private readonly stream: EventStream;
  private readonly clock: EventClock;
  private readonly host: string;
  private readonly access: Access;
  private readonly server: Server;
  private faults: FaultControl | null = null;
  private registry: LazyRegistry | null = null;
  private metrics: Promise<SharedRuns<readonly Uint8Array[]>> | null = null;

  constructor(
    ports: NodePorts,
    node: HoldfastNode,
    events: EventFeed,
    host: string,
    access: Access,
    clock = machineClock,
    eventScale = 1,
  ) {
    this.ports = ports;
    this.node = node;
    this.catchUp = new CatchUpCheck(node);
    this.clock = clock;
    this.stream = new EventStream(events, ports.timers, clock, eventScale);
    this.host = host;
    this.access = access;
    this.server = createServer(SERVER_OPTIONS, (request, response) =>
      this.contain(response, () => this.handle(request, response)),
    );
    access.secure(this.server);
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
  }

  close(): void {
    this.stream.close();
    this.server.close();
    this.server.closeAllConnections();
  }

  private contain(response: ServerResponse, work: () => void): void {
    try {
      work();
    } catch (error) {
      this.ports.logger.error("An HTTP request failed, which is a bug in Holdfast. Closing the connection.", {
        component: "http",
        error: error instanceof Error ? (error.stack ?? error.message) : String(error),
      });
      response.destroy();
    }
  }

  private handle(request: IncomingMessage, response: ServerResponse): void {
    this.ports.loop.beginWork("HTTP request", request.url ?? "", null);
    if (isLoopback(this.host) && !namesLoopback(request)) {
      send(response, 403, LOOPBACK_ADVICE);
      return;
    }
    if (this.faults !== null && (request.url === "/faults" || request.url === "/faults/power-loss")) {
      handleFaultsRequest(this.faults, request, response);
      return;
    }
    if (this.registry?.serves(request)) {
      if (this.access.lacksCertificate(request)) response.destroy();
      else this.registry.handle(request, response);
      return;
    }
    if (request.method !== "GET" && request.method !== "HEAD") {
      send(response.setHeader("Allow", "GET, HEAD"), 405, "Use GET or HEAD.\n");
      return;
    }
    const [path, query = ""] = (request.url ?? "").split("?");
    if (!PATHS.includes(path)) {
      this.sendNotFound(response, `Unknown path. Use ${PATHS.slice(0, -1).join(", ")} or ${PATHS.at(-1)}.\n`);
      return;
    }
    this.access.identify(request, path !== "/events", (result) =>
      this.contain(response, () => this.serve(path, query, request, response, result)),
    );
  }

  private serve(
    path: string,
    query: string,
    request: IncomingMessage,
    response: ServerResponse,
    viewer: Viewer | Refusal,
  ): void {
    // The client may have left while its password was checked.
    if (response.destroyed) return;
    const isKnown = !("status" in viewer);
    if (isKnown) response.setHeader("Server", `Holdfast/${RELEASE}`);
    if (HEALTH_PATHS.includes(path)) this.sendHealth(path, query, response, () => isKnown && viewer.seesAllTopics());
    else if (!isKnown) {
      if (viewer.status === 401) response.setHeader("WWW-Authenticate", 'Basic realm="Holdfast"');
      send(response, viewer.status, `${viewer.text}\n`);
    } else if (path === "/metrics") this.sendMetrics(response, viewer);
    else if (path === "/events") this.sendEvents(request, response, query, viewer);
    else this.sendClock(response);
  }

  /** Sends the verdict of a health check. Its reasons name nodes and partitions, so not everybody gets them. */
  private sendHealth(path: string, query: string, response: ServerResponse, seesReasons: () => boolean): void {
    if (path === "/healthz") {
      // Any response shows that the event loop is running.
      send(response, 200, "ok\n");
    } else if (path !== "/safe-to-stop") {
      const [state, obstacle] =
        path === "/readyz" ? ["ready", this.node.unreadiness] : ["caught up", this.catchUp.obstacle()];
      const wait = obstacle === null ? null : (this.node.health?.quorumWait() ?? null);
      if (obstacle === null) send(response, 200, `${state}\n`);
      else
        send(response, 503, `not ${state}${seesReasons() ? `: ${obstacle}${wait === null ? "" : `\n${wait}`}` : ""}\n`);
    } else if (query !== "" && query !== "allow-downtime")
      send(response, 400, "Unknown query. Use /safe-to-stop or /safe-to-stop?allow-downtime.\n");
    else
      this.node.checkStop(query !== "", (obstacles) => {
        if (obstacles.length === 0) send(response, 200, "safe to stop\n");
        else send(response, 503, `${["not safe to stop", ...(seesReasons() ? obstacles : [])].join("\n")}\n`);
      });
  }

  private sendEvents(request: IncomingMessage, response: ServerResponse, query: string, viewer: Viewer): void {
    const given = new URLSearchParams(query).get("traffic") ?? "all";
    const traffic = TRAFFIC_CHOICES.find((each) => each === given);
    if (traffic === undefined)
      send(response, 400, `Invalid traffic: ${JSON.stringify(given)}. Use one of ${TRAFFIC_CHOICES.join(", ")}.\n`);
    else this.stream.serve(request, response, this.clock.id(this.node.status.clusterId), traffic, viewer);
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

  private sendMetrics(response: ServerResponse, viewer: Viewer): void {
    // The library is loaded on the first scrape, because most test clusters are never scraped.
    this.metrics ??= import("../metrics/metrics.ts").then(({ NodeMetrics }) => {
      const metrics = new NodeMetrics(this.node, this.ports);
      return new SharedRuns(() => metrics.gather());
    });
    this.metrics
      .then((metrics) => metrics.run())
      .then((chunks) => (viewer === UNRESTRICTED ? chunks : visibleSeries(chunks, viewer.allows)))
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
  if (!hasBearerToken(request, token)) {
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
