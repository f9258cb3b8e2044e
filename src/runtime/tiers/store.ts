import type { NodeConfig } from "../../core/config/node-config.ts";
import { s3Settings, storeProperty } from "../../core/config/tiered-storage.ts";
import type { RemoteStore } from "../../core/ports/remote-store.ts";
import { DirectoryStore } from "./directory-store.ts";
import { S3Store } from "./s3-store.ts";

/** Returns the store that a broker's configs name. */
export function storeOf(config: NodeConfig): RemoteStore {
  const s3 = s3Settings(config);
  const directory = storeProperty(config, "dir");
  return s3 === null ? new DirectoryStore(directory.value, directory.name) : new S3Store(s3);
}
