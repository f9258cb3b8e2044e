import { s3Settings, storeProperty } from "../../core/config/tiered-storage.js";
import type { TierHost } from "../../core/tiers/tier-context.js";
import { Tiers } from "../../core/tiers/tiers.js";
import { DirectoryStore } from "./directory-store.js";
import { S3Store } from "./s3-store.js";

// The entry point of tiered storage, which only the brokers that enable it load.

/** Implements `TieredStorage.open`. */
export function open(host: TierHost, done: (tiers: Tiers) => void): void {
  const { config } = host.replicas.options;
  const s3 = s3Settings(config);
  const directory = storeProperty(config, "dir");
  done(new Tiers(host, s3 === null ? new DirectoryStore(directory.value, directory.name) : new S3Store(s3)));
}
