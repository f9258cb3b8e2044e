import type { ConfigValues } from "../../config/node-config.js";

/** Counts connections by address and enforces the connection limits (Kafka: ConnectionQuotas). */
export class ConnectionLimits {
  /** Returns the limits in effect, which can change while the node runs. */
  private readonly values: () => ConfigValues;
  private readonly byAddress = new Map<string, number>();
  private total = 0;
  private overridesText = "";
  /** Connection limits for individual addresses (`max.connections.per.ip.overrides`). */
  private overrides: ReadonlyMap<string, number> = new Map();

  constructor(values: () => ConfigValues) {
    this.values = values;
  }

  /** Whether `max.connections` allows another connection. */
  get hasRoom(): boolean {
    return this.total < this.values().number("max.connections");
  }

  /** Returns whether this address may open another connection. */
  admits(address: string): boolean {
    const values = this.values();
    const max = this.findOverride(address, values) ?? values.number("max.connections.per.ip");
    return (this.byAddress.get(address) ?? 0) < max;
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

  private findOverride(address: string, values: ConfigValues): number | undefined {
    const text = values.text("max.connections.per.ip.overrides");
    if (text !== this.overridesText) {
      this.overridesText = text;
      this.overrides = parseOverrides(text);
    }
    return this.overrides.get(address);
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
