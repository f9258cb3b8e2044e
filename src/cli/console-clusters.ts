import { runtimeFromProperties } from "../admin/client/client-security.ts";
import { registryAccess } from "../admin/registry/registry-access.ts";
import { COMMAND_CONFIG_PLACEHOLDER } from "../console/command-line.ts";
import type { NamedCluster } from "../console/server/serve.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { type ClusterEntry, EXAMPLE, readClusters } from "./clusters-file.ts";
import { listenersAt } from "./launch/broker-listeners.ts";

/** Returns the clusters in a file, for a console. Throws a usage `Failure` that names the file and the invalid line. */
export async function clustersFromFile(path: string): Promise<NamedCluster[]> {
  const entries = readClusters(path, "--clusters file");
  if (entries.length === 0)
    throw new Failure(`${path}: the file contains no clusters.`, `Add one, such as ${EXAMPLE}.`, ExitCode.usage);
  return Promise.all(entries.map(forConsole));
}

async function forConsole(entry: ClusterEntry): Promise<NamedCluster> {
  const { name, bootstrapServers, readOnly, registryUrls, connect, http, properties } = entry;
  const runtime = runtimeFromProperties(properties);
  return {
    name,
    bootstrapServers,
    readOnly,
    schemaRegistry: registryUrls && {
      ...registryAccess(registryUrls, properties, properties.locate()),
      takesClusterLogin: entry.forwardsLogin,
    },
    connect,
    http: http === undefined ? [] : await listenersAt(http, runtime),
    runtime,
    // The people who use the console may not have this file, so its pages show a placeholder.
    commandConfig: runtime.httpLogin === undefined ? undefined : COMMAND_CONFIG_PLACEHOLDER,
  };
}
