import { addressToBytes, javaAddress } from "../../../base/network-address.ts";
import type { Ports } from "../../../ports/index.ts";

/** Time after which a name is resolved again, in ms. */
const REFRESH_MS = 30_000;
const MAX_NAMES = 1000;

interface Resolution {
  addresses: readonly string[] | null;
  dueMs: number;
}

/** Matches addresses against host names, which it resolves in the background. */
export class HostAddresses {
  private readonly ports: Ports;
  private readonly names = new Map<string, Resolution>();

  constructor(ports: Ports) {
    this.ports = ports;
  }

  /** Returns whether `host`, a name or an address, stands for `address`; null until its first lookup has ended. */
  matches(host: string, address: string): boolean | null {
    const addresses = addressToBytes(host) === null ? this.resolve(host) : [javaAddress(host)];
    return addresses?.includes(javaAddress(address)) ?? null;
  }

  private resolve(host: string): readonly string[] | null {
    const { resolveHost, clock, logger } = this.ports;
    if (resolveHost === undefined || host === "") return [];
    const known = this.names.get(host) ?? { addresses: null, dueMs: Number.NEGATIVE_INFINITY };
    if (clock.monotonicMs() < known.dueMs) return known.addresses;
    if (this.names.size >= MAX_NAMES && !this.names.has(host)) this.names.clear();
    this.names.set(host, known);
    known.dueMs = Number.POSITIVE_INFINITY;
    resolveHost(host, (found) => {
      if (found.length === 0) logger.warn("A host name cannot be resolved for the connection limits.", { host });
      // A name server that is down must not lock out the hosts that it has named before.
      if (found.length > 0 || known.addresses === null) known.addresses = found.map(javaAddress);
      known.dueMs = clock.monotonicMs() + REFRESH_MS;
    });
    return known.addresses;
  }
}
