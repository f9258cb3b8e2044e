// What the stand-ins for the containers of Testcontainers share.
import { HoldfastError } from "../error.ts";

export type Ignored<T> = (...ignored: unknown[]) => T;
type Port = number | `${number}/${string}`;

export type Content = string | Uint8Array | AsyncIterable<string | Uint8Array>;

interface CopiedPath {
  readonly source: string;
  readonly target: string;
  readonly mode?: number | string;
}

export abstract class StandIn {
  static readonly fromDockerfile: Ignored<never> = needsContainer("fromDockerfile");

  /** The image that is replaced. It is not pulled. */
  readonly image: string;
  protected readonly environment: Record<string, string> = {};
  protected readonly exposedPorts: { container: number; host?: number }[] = [];
  protected readonly files: (CopiedPath | { readonly content: Content; readonly target: string })[] = [];
  protected network: string | undefined;
  /** The names by which a registry can refer to this container. */
  protected readonly names: string[] = [];

  // These settings make no difference without a container.
  readonly withLabels: Ignored<this> = () => this;
  readonly withReuse: Ignored<this> = () => this;
  readonly withPullPolicy: Ignored<this> = () => this;
  readonly withStartupTimeout: Ignored<this> = () => this;
  readonly withWaitStrategy: Ignored<this> = () => this;
  readonly withHealthCheck: Ignored<this> = () => this;
  readonly withLogConsumer: Ignored<this> = () => this;
  readonly withPlatform: Ignored<this> = () => this;
  readonly withUser: Ignored<this> = () => this;
  readonly withTmpFs: Ignored<this> = () => this;
  readonly withExtraHosts: Ignored<this> = () => this;
  readonly withAutoRemove: Ignored<this> = () => this;
  readonly withAutoCleanup: Ignored<this> = () => this;
  readonly withDefaultLogDriver: Ignored<this> = () => this;
  readonly withPrivilegedMode: Ignored<this> = () => this;
  readonly withSharedMemorySize: Ignored<this> = () => this;
  readonly withUlimits: Ignored<this> = () => this;
  readonly withResourcesQuota: Ignored<this> = () => this;
  readonly withAddedCapabilities: Ignored<this> = () => this;
  readonly withDroppedCapabilities: Ignored<this> = () => this;
  readonly withSecurityOpt: Ignored<this> = () => this;
  readonly withIpcMode: Ignored<this> = () => this;
  readonly withWorkingDir: Ignored<this> = () => this;
  readonly withCopyToContainerOptions: Ignored<this> = () => this;

  readonly withCommand: Ignored<this> = needsContainer("withCommand");
  readonly withEntrypoint: Ignored<this> = needsContainer("withEntrypoint");
  readonly withCopyArchivesToContainer: Ignored<this> = needsContainer("withCopyArchivesToContainer");

  constructor(image = "") {
    this.image = image;
  }

  /** Sets configs through variables such as `KAFKA_NUM_PARTITIONS`. */
  withEnvironment(variables: Readonly<Record<string, string>>): this {
    for (const [name, value] of Object.entries(variables)) this.environment[name] = String(value);
    return this;
  }

  /** Provides the key stores and JAAS files that the variables name. */
  withCopyFilesToContainer(files: readonly CopiedPath[]): this {
    this.files.push(...files);
    return this;
  }

  withCopyDirectoriesToContainer(directories: readonly CopiedPath[]): this {
    return this.withCopyFilesToContainer(directories);
  }

  withBindMounts(mounts: readonly CopiedPath[]): this {
    return this.withCopyFilesToContainer(mounts);
  }

  withCopyContentToContainer(contents: readonly { content: Content; target: string; mode?: number }[]): this {
    this.files.push(...contents);
    return this;
  }

  /** Joins a registry to its broker. Real containers in the network cannot reach either. */
  withNetwork(network: { getName(): string }): this {
    return this.withNetworkMode(network.getName());
  }

  withNetworkMode(name: string): this {
    this.network = name;
    return this;
  }

  withNetworkAliases(...names: string[]): this {
    this.names.push(...names);
    return this;
  }

  withName(name: string): this {
    return this.withNetworkAliases(name);
  }

  withHostname(name: string): this {
    return this.withNetworkAliases(name);
  }

  /** Opens further listeners, or fixes a port, as in `{ container: 9093, host: 19093 }`. */
  withExposedPorts(...ports: (Port | { container: number; host: number })[]): this {
    this.exposedPorts.push(...ports.map((port) => (typeof port === "object" ? port : { container: numberOf(port) })));
    return this;
  }

  /** Returns the host's port that is bound to one of the container's, or 0 if there is none. */
  protected fixedPort(...ports: number[]): number {
    return this.exposedPorts.findLast(({ container, host }) => host && ports.includes(container))?.host ?? 0;
  }
}

export abstract class StartedStandIn implements AsyncDisposable {
  readonly #ports: ReadonlyMap<number, number>;

  readonly exec: Ignored<never> = needsContainer("exec");
  readonly logs: Ignored<never> = needsContainer("logs");
  readonly getId: Ignored<never> = needsContainer("getId");
  readonly commit: Ignored<never> = needsContainer("commit");
  readonly copyArchiveFromContainer: Ignored<never> = needsContainer("copyArchiveFromContainer");
  readonly copyArchiveToContainer: Ignored<never> = needsContainer("copyArchiveToContainer");
  readonly copyDirectoriesToContainer: Ignored<never> = needsContainer("copyDirectoriesToContainer");
  readonly getNetworkId: Ignored<never> = needsContainer("getNetworkId");
  readonly getNetworkNames: Ignored<never> = needsContainer("getNetworkNames");
  readonly copyFilesToContainer: Ignored<never> = needsContainer("copyFilesToContainer");
  readonly copyContentToContainer: Ignored<never> = needsContainer("copyContentToContainer");

  /** `ports` has the host's ports by the container's, the main one first. */
  constructor(ports: ReadonlyMap<number, number>) {
    this.#ports = ports;
  }

  getHost(): string {
    return "localhost";
  }

  /** Returns a name for logs and for a registry's variables, which Docker does not know. */
  getName(): string {
    return `/holdfast-${this.getFirstMappedPort()}`;
  }

  getHostname(): string {
    return this.getHost();
  }

  getLabels(): Record<string, string> {
    return {};
  }

  getIpAddress(_network: string): string {
    return "127.0.0.1";
  }

  getFirstMappedPort(): number {
    return [...this.#ports.values()][0];
  }

  getMappedPort(port: Port, _protocol?: string): number {
    const mapped = this.#ports.get(numberOf(port));
    if (mapped !== undefined) return mapped;
    throw new HoldfastError(
      "INVALID_ARGUMENT",
      `Port ${port} is not mapped. Use ${[...this.#ports.keys()].join(" or ")}.`,
    );
  }

  abstract restart(options?: object): Promise<void>;

  /** The result has the type of a stopped container, and still fits where a `Promise<void>` is expected. */
  stop(_options?: object): Promise<Pick<StartedStandIn, "getId" | "copyArchiveFromContainer">> & Promise<void> {
    return this[Symbol.asyncDispose]().then(() => this) as Promise<never>;
  }

  abstract [Symbol.asyncDispose](): Promise<void>;
}

/** Returns the port at the end of an address. */
export function portOf(address: string): number {
  return Number.parseInt(address.replace(/.*:/, ""), 10);
}

function numberOf(port: Port): number {
  return Number.parseInt(String(port), 10);
}

export function needsContainer(method: string): Ignored<never> {
  return () => {
    const text = `${method}() needs a container, but Holdfast runs without one. Use \`cluster\` for topics, faults and the schema registry, or run Holdfast's image with @testcontainers/kafka.`;
    throw new HoldfastError("UNSUPPORTED", text);
  };
}
