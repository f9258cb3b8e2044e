import { Admin } from "../../admin/admin.ts";
import type { Address, HttpAddress } from "../../admin/client/broker-link.ts";
import type { ClientRuntime, RecordPorts } from "../../admin/client/client-runtime.ts";
import { THIS_PROCESS } from "../../admin/client/this-process.ts";
import { type HttpEndpoint, withLogin } from "../../admin/http-endpoint.ts";
import type { RunningCluster } from "../../cluster/running-cluster.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";

const RETRY_PAUSE_MS = 50;
/** Timeout of a request, in ms. */
const REQUEST_TIMEOUT_MS = 30_000;
/**
 * Maximum time to wait for a missing coordinator or leader when a page sends a request, in ms. It
 * is short because the page repeats the request.
 */
const PAGE_RETRY_LIMIT_MS = 4_000;
/**
 * Maximum time to wait for a missing coordinator or leader in an operation that is not repeated, in
 * ms.
 */
const OPERATION_RETRY_LIMIT_MS = 15_000;

/**
 * A set of shared connections. Only the cluster's status uses "status", because a broker responds in order, and so any
 * other request could delay it.
 */
export type Channel = "pages" | "status";

/** The cluster that a console shows. */
export class Target {
  readonly bootstrapServers: string;
  /**
   * The cluster, if this program runs it; null for a remote cluster, which is reachable only
   * through the Kafka protocol.
   */
  readonly local: RunningCluster | null;
  readonly readOnly: boolean;
  /**
   * HTTP addresses of remote brokers. Empty if the addresses are unknown or the brokers publish no
   * events.
   */
  readonly http: readonly HttpAddress[];
  /** Runtime that provides the connections to the brokers and the clock. */
  readonly runtime: ClientRuntime;
  /** Value of --command-config for the commands that pages show; null if they need none. */
  readonly commandConfig: string | null;
  /** Functions that are called when this target is closed. */
  readonly onClose = new Set<() => void>();
  /** Another target for the same cluster, whose brokers this one tries too; null if there is none. */
  guide: Target | null = null;
  private ports: Promise<RecordPorts> | null = null;
  private readonly shared = new Map<Channel, { readonly opening: Promise<Admin>; readonly addresses: string }>();
  /** The latest shared client that has connected, even if it is closed. */
  private latest: Admin | null = null;
  private isClosed = false;

  constructor(
    bootstrapServers: string,
    local: RunningCluster | null,
    readOnly: boolean,
    http: readonly HttpAddress[] = [],
    runtime = THIS_PROCESS,
    commandConfig: string | null = null,
  ) {
    this.commandConfig = commandConfig;
    this.runtime = runtime;
    this.bootstrapServers = bootstrapServers;
    this.local = local;
    this.readOnly = readOnly;
    this.http = http;
  }

  /** Ids of the local cluster's brokers, including stopped ones. */
  get localIds(): readonly number[] {
    return this.local?.brokers.map((broker) => broker.plan.id) ?? [];
  }

  /** The brokers of a remote cluster, with which new connections do not depend on the bootstrap servers. */
  get knownBrokers(): ReadonlyMap<number, Address> {
    if (this.local !== null) return new Map();
    return new Map([...(this.latest?.knownBrokers ?? []), ...(this.guide?.knownBrokers ?? [])]);
  }

  /** Adds this target's login to the address of a broker's HTTP port. */
  endpointAt(address: Address): HttpEndpoint {
    return withLogin(address, this.runtime, this.local?.httpToken);
  }

  recordPorts(): Promise<RecordPorts> {
    this.ports ??= this.runtime.recordPorts();
    return this.ports;
  }

  /**
   * Runs `work` with connections that all pages share. Brokers that are known to be down are not
   * contacted.
   */
  async ask<R>(work: (admin: Admin) => Promise<R>, channel: Channel = "pages"): Promise<R> {
    return work(await this.connection(channel));
  }

  /**
   * Runs `work` with dedicated connections that use `clientId`, which then appears in the brokers'
   * events. Waits up to `retryLimitMs` for brokers that are running but not yet responding.
   */
  async as<R>(clientId: string, work: (admin: Admin) => Promise<R>, retryLimitMs = 0): Promise<R> {
    const admin = await this.connect(clientId, this.runtime.wallMs() + retryLimitMs);
    try {
      return await work(admin);
    } finally {
      admin.close();
    }
  }

  private async connect(clientId: string, deadline: number): Promise<Admin> {
    for (;;) {
      const reachable = this.reachable();
      try {
        return await this.open(reachable, clientId, OPERATION_RETRY_LIMIT_MS);
      } catch (error) {
        if (!(error instanceof Failure) || this.runtime.wallMs() >= deadline) throw error;
        await this.runtime.pause(RETRY_PAUSE_MS);
      }
    }
  }

  /** Makes later requests use new connections. The old ones are closed later, so that pending requests can complete. */
  disconnect(): void {
    for (const channel of this.shared.keys()) this.retire(channel);
  }

  private retire(channel: Channel): void {
    const previous = this.shared.get(channel)?.opening;
    if (previous === undefined) return;
    this.shared.delete(channel);
    const close = (): void => {
      this.onClose.delete(close);
      closeWhenOpen(previous);
    };
    this.onClose.add(close);
    this.runtime.later(REQUEST_TIMEOUT_MS, close, false);
  }

  close(): void {
    for (const end of this.onClose) end();
    this.isClosed = true;
    for (const { opening } of this.shared.values()) closeWhenOpen(opening);
    this.shared.clear();
  }

  /**
   * Returns the shared connections. They are replaced whenever a broker starts, stops or is paused,
   * because requests would otherwise wait for a paused broker.
   */
  private async connection(channel: Channel): Promise<Admin> {
    if (this.isClosed) throw new Failure("The console is closed.");
    const reachable = this.reachable();
    const known = this.shared.get(channel);
    if (known?.addresses === reachable) return known.opening;
    this.retire(channel);
    const opening = this.open(reachable, undefined, PAGE_RETRY_LIMIT_MS).then((admin) => {
      admin.isShared = true;
      this.latest = admin;
      return admin;
    });
    this.shared.set(channel, { opening, addresses: reachable });
    try {
      return await opening;
    } catch (error) {
      if (this.shared.get(channel)?.opening === opening) this.shared.delete(channel);
      throw error;
    }
  }

  private open(addresses: string, clientId: string | undefined, retryLimitMs: number): Promise<Admin> {
    return Admin.connect(addresses, clientId, retryLimitMs, this.runtime, undefined, this.knownBrokers);
  }

  private reachable(): string {
    const { local } = this;
    if (local === null) return this.bootstrapServers;
    const up = local.brokers.filter((broker) => broker.state === "running");
    if (up.length === 0) throw new NoResponseFailure("No broker is running.", "Start a broker.");
    return up.map(({ plan }) => `${plan.host ?? local.plan.host}:${plan.port}`).join(",");
  }
}

/** Closes a client once it has connected. If connecting fails, `connection` reports the error. */
function closeWhenOpen(opening: Promise<Admin>): void {
  opening.then(
    (admin) => admin.close(),
    () => undefined,
  );
}

export function brokerAddresses({ plan, brokers }: RunningCluster): string {
  return brokers.map((broker) => `${broker.plan.host ?? plan.host}:${broker.plan.port}`).join(",");
}
