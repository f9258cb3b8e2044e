import type { LookupAddress } from "node:dns";
import { isIP } from "node:net";
import type { Logger, Timers } from "../../core/ports/index.ts";

/** Receives all addresses of a host, or an error and none. */
export type OnAddresses = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;
type Resolver = (host: string, done: OnAddresses) => void;
type Watcher = (addresses: readonly LookupAddress[]) => void;

/** Time after which a slow lookup gives way to the last good addresses, in ms. It is far below any probe's timeout. */
const LOOKUP_WAIT_MS = 50;
/** Number of names above which unused ones are forgotten. */
const MAX_NAMES = 10_000;

const systemResolver: Resolver = (host, done) => {
  const dns = process.getBuiltinModule("node:dns");
  // Node's sockets use the same hints.
  const hints = process.platform === "win32" ? 0 : dns.ADDRCONFIG;
  dns.lookup(host, { all: true, hints }, (error, found) => done(error, found ?? []));
};

/** Implements `Ports.resolveHost`. */
export function resolveHost(host: string, done: (addresses: readonly string[]) => void): void {
  process
    .getBuiltinModule("node:dns")
    .lookup(host, { all: true }, (error, found) => done(error === null ? found.map(({ address }) => address) : []));
}

interface Name {
  /** Result of the last successful lookup; null if there was none. */
  addresses: LookupAddress[] | null;
  /** Those of `addresses` at which another node has responded, the latest last. */
  wrong: readonly string[];
  lookup: "none" | "running" | "overdue";
  hasFailed: boolean;
  readonly waiting: OnAddresses[];
  readonly watchers: Set<Watcher>;
}

/**
 * Resolves host names. Each connection asks the system again, so that it finds a host that has moved, but gets the
 * last good addresses if the lookup fails or is slow.
 *
 * A name has at most one lookup at a time, because a lookup cannot be cancelled. If the name server does not respond,
 * the lookup holds one of the disk's threads for 10 s or more, and the process cannot exit meanwhile.
 */
export class HostNames {
  private readonly timers: Timers;
  private readonly logger: Logger | undefined;
  private readonly resolver: Resolver;
  private readonly names = new Map<string, Name>();
  private isFrozen = false;

  constructor(timers: Timers, logger?: Logger, resolver: Resolver = systemResolver) {
    this.timers = timers;
    this.logger = logger;
    this.resolver = resolver;
  }

  /** Calls `done` later, with an error only if the name has never been resolved. */
  lookUp(host: string, done: OnAddresses): void {
    const name = this.nameOf(host);
    if (name.addresses !== null && (this.isFrozen || name.lookup === "overdue")) {
      process.nextTick(done, null, name.addresses);
      return;
    }
    name.waiting.push(done);
    if (name.lookup === "none") this.startLookup(host, name);
  }

  /** Looks up `host` for its watchers and for later connections, which try `wrongAddress` last. */
  readonly refresh = (host: string, wrongAddress?: string): void => {
    if (isIP(host) !== 0) return;
    const name = this.nameOf(host);
    if (wrongAddress !== undefined && name.addresses !== null) {
      name.wrong = [...name.wrong.filter((each) => each !== wrongAddress), wrongAddress];
      setAddresses(name, name.addresses);
    }
    if (!this.isFrozen) this.lookUp(host, () => {});
  };

  /** Passes the result of each successful lookup of `host` to `watcher`. Returns a function that stops doing so. */
  watch(host: string, watcher: Watcher): () => void {
    const { watchers } = this.nameOf(host);
    watchers.add(watcher);
    return () => void watchers.delete(watcher);
  }

  /** Keeps the addresses that are known from now on, because the process is about to exit. */
  freeze(): void {
    this.isFrozen = true;
  }

  private nameOf(host: string): Name {
    const known = this.names.get(host);
    if (known !== undefined) return known;
    if (this.names.size >= MAX_NAMES)
      for (const [each, { watchers }] of this.names) if (watchers.size === 0) this.names.delete(each);
    const name: Name = {
      addresses: null,
      wrong: [],
      lookup: "none",
      hasFailed: false,
      waiting: [],
      watchers: new Set(),
    };
    this.names.set(host, name);
    return name;
  }

  private startLookup(host: string, name: Name): void {
    const respond = (error: Error | null): void => {
      for (const done of name.waiting.splice(0)) done(name.addresses === null ? error : null, name.addresses ?? []);
    };
    const onTimer = (): void => {
      name.lookup = "overdue";
      respond(null);
    };
    name.lookup = "running";
    const timer = name.addresses === null ? null : this.timers.schedule(LOOKUP_WAIT_MS, { onTimer });
    this.resolver(host, (error, addresses) => {
      timer?.cancel();
      name.lookup = "none";
      this.report(host, name, error);
      if (error === null) {
        setAddresses(name, addresses);
        for (const watcher of name.watchers) watcher(addresses);
      }
      respond(error);
    });
  }

  /** Logs the start and the end of a series of failures. */
  private report(host: string, name: Name, error: NodeJS.ErrnoException | null): void {
    if (name.hasFailed === (error !== null)) return;
    name.hasFailed = error !== null;
    const fields = { component: "network", host, error: error?.code };
    if (error === null) this.logger?.info("A host name can be resolved again.", fields);
    else if (name.addresses === null) this.logger?.warn("A host name cannot be resolved.", fields);
    else {
      const address = name.addresses.map((each) => each.address).join();
      this.logger?.warn("A host name cannot be resolved, so its last address is used.", { ...fields, address });
    }
  }
}

/** A name may have a node's former address next to its new one. A socket uses the first that accepts it. */
function setAddresses(name: Name, addresses: readonly LookupAddress[]): void {
  name.wrong = name.wrong.filter((each) => addresses.some(({ address }) => address === each));
  name.addresses = addresses.toSorted((a, b) => name.wrong.indexOf(a.address) - name.wrong.indexOf(b.address));
}
