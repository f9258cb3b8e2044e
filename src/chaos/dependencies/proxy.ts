import { createServer, type Server, type Socket } from "node:net";
import { freePorts } from "../../cluster/port-blocks.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { connectTo, listen, listeningHost, reservePort } from "../local-sockets.ts";
import type { HeldWrite } from "../outputs/output.ts";
import type { Dependency } from "../plan/addresses.ts";
import { Link } from "./link.ts";
import { asksForEncryption, idsCarried, resemblesCommit, resemblesWrite } from "./writes.ts";

/** A request that may be a part of handling a record. */
interface Step {
  readonly isWrite: boolean;
  readonly isCommit: boolean;
}

/** A TCP proxy on the loopback interface between the program and one of its dependencies. */
export class DependencyProxy {
  readonly label: string;
  readonly dependency: Dependency;
  readonly variables: Readonly<Record<string, string>>;
  readonly links = new Set<Link>();
  /** Whether the program has sent anything through the proxy. */
  isUsed = false;
  /** Number of requests so far that were writes, looked like writes, or ended a transaction. */
  steps = 0;
  /** The ids that any request has carried. */
  readonly seenIds = new Set<number>();
  private readonly server: Server = createServer({ noDelay: true, allowHalfOpen: true }, (client) => this.link(client));
  private readonly host: string;
  private readonly port: number;
  /** The ids of the current scenario's records. */
  private readonly ids: ReadonlySet<number>;
  private onStep: ((link: Link, step: Step) => void) | null = null;
  private holdsResponses = false;

  private constructor(dependency: Dependency, host: string, port: number, ids: ReadonlySet<number>) {
    const { label, variable } = dependency;
    this.label = label;
    this.dependency = dependency;
    this.variables = variable === null ? {} : { [variable]: dependency.through(port) };
    this.host = host;
    this.port = port;
    this.ids = ids;
  }

  /** Throws a `Failure` if the dependency is not running, or the proxy's port is taken. */
  static async open(dependency: Dependency, ids: ReadonlySet<number>): Promise<DependencyProxy> {
    const { label, port, proxyPort } = dependency;
    const host = await listeningHost(dependency);
    if (host === null)
      throw new Failure(`The dependency ${label} does not listen on port ${port}.`, "Start it first.", ExitCode.usage);
    const proxy = new DependencyProxy(dependency, host, proxyPort ?? (await reservePort()), ids);
    await proxy.accept();
    return proxy;
  }

  accept(): Promise<void> {
    return listen(this.server, this.port, `The proxy for ${this.label}`);
  }

  /** Cuts all connections, and refuses new ones until `accept` is called. */
  refuse(): void {
    this.server.close();
    for (const link of this.links) link.cut();
  }

  /** Calls `onWrite` before each write is passed on, until the returned function is called. */
  watchWrites(onWrite: (link: Link) => void): () => void {
    return this.watchSteps((link, { isWrite }) => isWrite && onWrite(link));
  }

  /** Like `watchWrites`, but also for the requests without an id that may belong to a record, such as COMMIT. */
  watchSteps(onStep: (link: Link, step: Step) => void): () => void {
    this.onStep = onStep;
    return () => {
      this.onStep = null;
    };
  }

  /** Holds each write, with all that follows it on its connection, until the returned function is called. */
  hold(onHeld: (write: HeldWrite) => void): () => void {
    return this.watchWrites((link) => {
      link.requests.isHeld = true;
      const cut = (): void => link.cut();
      onHeld({ broker: 0, connection: 0, release: () => link.requests.release(), fail: cut, drop: cut });
    });
  }

  /** Holds the responses on all connections, until the returned function is called. */
  holdResponses(): () => void {
    this.holdsResponses = true;
    for (const { responses } of this.links) responses.isHeld = true;
    return () => {
      this.holdsResponses = false;
      for (const { responses } of this.links) responses.release();
    };
  }

  close(): void {
    this.refuse();
    if (this.dependency.proxyPort === null) freePorts([this.port]);
  }

  private link(client: Socket): void {
    const server = connectTo(this.host, this.dependency.port);
    const link = new Link(client, server);
    link.responses.isHeld = this.holdsResponses;
    this.links.add(link);
    client.once("close", () => {
      this.links.delete(link);
      server.destroySoon();
    });
    client.on("data", (bytes: Buffer) => {
      // Encryption would hide the writes. PostgreSQL's clients ask for it by default, but also work without it.
      if (asksForEncryption(bytes)) return void client.write("N");
      this.isUsed = true;
      const [isWrite, isCommit] = [this.isWrite(bytes), resemblesCommit(bytes)];
      if (isWrite || isCommit || resemblesWrite(bytes)) {
        this.steps++;
        this.onStep?.(link, { isWrite, isCommit });
      }
      link.requests.push(bytes);
    });
  }

  /** The id of a record marks a request best, because health checks and polling do not have one. */
  private isWrite(bytes: Buffer): boolean {
    const carried = idsCarried(bytes, this.ids);
    for (const id of carried) this.seenIds.add(id);
    return this.seenIds.size > 0 ? carried.length > 0 : resemblesWrite(bytes);
  }
}
