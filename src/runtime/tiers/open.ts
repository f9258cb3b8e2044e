import type { TierHost } from "../../core/tiers/tier-context.ts";
import { Tiers } from "../../core/tiers/tiers.ts";
import { storeOf } from "./store.ts";

// The entry point of tiered storage, which only the brokers that enable it load.

/** Implements `TieredStorage.open`. */
export function open(host: TierHost, done: (tiers: Tiers) => void): void {
  done(new Tiers(host, storeOf(host.replicas.options.config)));
}
