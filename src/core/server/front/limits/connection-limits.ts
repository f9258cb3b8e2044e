import { INT_MAX } from "../../../config/definition.ts";
import type { ConfigValues } from "../../../config/node-config.ts";
import { Rate } from "../../quotas/rate.ts";
import type { HostAddresses } from "./host-addresses.ts";

type LimitName = "max.connections" | "max.connection.creation.rate";

/** The connections of one listener, and the limits that apply to it alone. */
export class ListenerLimits {
  connections = 0;
  /** Number of connections that wait because of any limit. */
  waiting = 0;
  readonly creations: Rate;
  private readonly find: (name: LimitName) => string | undefined;

  constructor(find: (name: LimitName) => string | undefined, creations: Rate) {
    this.find = find;
    this.creations = creations;
  }

  get hasRoom(): boolean {
    return this.connections < this.limit("max.connections");
  }

  limit(name: LimitName): number {
    return Number(this.find(name) ?? INT_MAX);
  }
}

/** As in Apache Kafka, a limit of 0 still admits a connection now and then. */
function admit(rate: Rate, limit: number, nowMs: number): boolean {
  return limit === INT_MAX || rate.admit(1, Math.max(1, limit), nowMs).isAdmitted;
}

/** Counts connections by address and enforces the connection limits (Kafka: ConnectionQuotas). */
export class ConnectionLimits {
  /** Returns the limits in effect, which can change while the node runs. */
  private readonly values: () => ConfigValues;
  private readonly byAddress = new Map<string, number>();
  private readonly creations: Rate;
  private readonly hosts: HostAddresses;
  private total = 0;
  private overridesText = "";
  /** Connection limits by address or host name (`max.connections.per.ip.overrides`). */
  private overrides: ReadonlyMap<string, number> = new Map();

  constructor(values: () => ConfigValues, hosts: HostAddresses) {
    this.hosts = hosts;
    this.values = values;
    this.creations = this.newRate();
  }

  /** `find` returns the value of a property for the listener alone, or undefined if it has none. */
  forListener(find: (name: LimitName) => string | undefined): ListenerLimits {
    return new ListenerLimits(find, this.newRate());
  }

  /**
   * Counts a new connection and returns true, unless it would exceed a `max.connection.creation.rate`.
   * For a protected listener, only its own limit applies.
   */
  tryCreate(listener: ListenerLimits, isProtected: boolean, nowMs: number): boolean {
    const name = "max.connection.creation.rate";
    if (!admit(listener.creations, listener.limit(name), nowMs)) return false;
    if (isProtected || admit(this.creations, this.values().number(name), nowMs)) return true;
    listener.creations.subtract(1);
    return false;
  }

  private newRate(): Rate {
    const values = this.values();
    return new Rate({
      count: values.number("quota.window.num"),
      ms: values.number("quota.window.size.seconds") * 1000,
    });
  }

  /** Whether `max.connections` allows another connection. */
  get hasRoom(): boolean {
    return this.total < this.values().number("max.connections");
  }

  /** Returns whether this address may open another connection. */
  admits(address: string): boolean {
    const values = this.values();
    const max = this.limitOf(address, values);
    return (this.byAddress.get(address) ?? 0) < max;
  }

  hasConnections(address: string): boolean {
    return this.byAddress.has(address);
  }

  /** Returns the configs that can make a broker reject a connection, for its log. */
  describe(): string {
    const values = this.values();
    const numbers = (["max.connections", "max.connections.per.ip"] as const).map(
      (name) => `${name}=${values.number(name)}`,
    );
    return `${numbers.join("; ")}; max.connections.per.ip.overrides=${values.text("max.connections.per.ip.overrides")}`;
  }

  add(address: string): void {
    this.total++;
    this.byAddress.set(address, (this.byAddress.get(address) ?? 0) + 1);
  }

  remove(address: string): void {
    this.total--;
    const left = (this.byAddress.get(address) ?? 0) - 1;
    if (left > 0) this.byAddress.set(address, left);
    else this.byAddress.delete(address);
  }

  private limitOf(address: string, values: ConfigValues): number {
    const text = values.text("max.connections.per.ip.overrides");
    if (text !== this.overridesText) {
      this.overridesText = text;
      this.overrides = parseOverrides(text);
    }
    let max = values.number("max.connections.per.ip");
    for (const [host, limit] of this.overrides) {
      const matches = this.hosts.matches(host, address);
      if (matches === true) return limit;
      // Until a name is resolved, any address may be the one that it allows.
      if (matches === null) max = Math.max(max, limit);
    }
    return max;
  }
}

/**
 * Parses `host:count,host:count`. The count follows the last colon, because an IPv6 address
 * contains colons.
 */
function parseOverrides(text: string): ReadonlyMap<string, number> {
  const overrides = new Map<string, number>();
  for (const entry of text.split(",")) {
    const colon = entry.lastIndexOf(":");
    if (colon > 0) overrides.set(entry.slice(0, colon).trim(), Number(entry.slice(colon + 1)));
  }
  return overrides;
}
