import type { MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import { describeTieredTopics } from "../../metadata/tiered-topics.ts";
import { DiskError, type Ports } from "../../ports/index.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import type { TierManager } from "../../replication/tiers/tier-manager.ts";
import type { LogManager } from "../../storage/log-manager.ts";

// Without tiered storage, loading a log raises its start offset to the first local segment. A tiered
// topic would lose its remote records that way, so the broker refuses it before any log is loaded.

/** Like Apache Kafka, a broker that runs with tiered storage creates this folder in its log directories. */
export const INDEX_CACHE = "remote-log-index-cache";

/**
 * Loads tiered storage and gives it to `replicas`. Call this function before the logs are loaded.
 * `done` is called in a later turn, with the reason why the broker cannot start, or null. A reason may follow a null.
 */
export function openTiers(
  ports: Ports,
  replicas: ReplicaManager,
  createInternalTopic: (name: string) => void,
  done: (problem: string | null) => void,
): void {
  const { config, logs } = replicas.options;
  logs.context.hasTiers = true;
  if (ports.tieredStorage === undefined) {
    const problem = "remote.log.storage.system.enable=true requires brokers that run as processes of their own.";
    ports.timers.schedule(0, { onTimer: () => done(problem) });
    return;
  }
  const isFirstUse = findRemoteIndexCache(ports, logs) === null;
  const host = { ports, replicas, configs: new ImageConfigs(config), createInternalTopic, isFirstUse };
  ports.tieredStorage.open(host, (opened) => {
    const tiers = opened as TierManager;
    replicas.tiers = tiers;
    tiers.start((problem) => {
      if (problem === null && !logs.isClosed) markDirectories(ports, logs);
      done(problem);
    });
  });
}

function markDirectories({ disk }: Ports, logs: LogManager): void {
  for (const directory of logs.openDirectories) {
    try {
      const path = `${directory.path}/${INDEX_CACHE}`;
      if (!directory.online || disk.exists(path)) continue;
      disk.makeDirectory(path);
      disk.syncDirectorySync(directory.path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logs.fail(directory, error, false);
    }
  }
}

/** Returns the path of the folder which shows that these logs may have remote segments, or null. */
export function findRemoteIndexCache({ disk }: Ports, logs: LogManager): string | null {
  const paths = logs.directories().flatMap(({ online, path }) => (online ? [`${path}/${INDEX_CACHE}`] : []));
  return paths.find((path) => disk.exists(path)) ?? null;
}

/** Returns why a broker that has `indexCache` must not load its logs, or null if no topic is tiered. */
export function tieredTopicsProblem(image: MetadataImage, indexCache: string): string | null {
  const topics = describeTieredTopics(image);
  if (topics === null) return null;
  return (
    `These topics have remote.storage.enable=true, but this broker does not have tiered storage: ${topics}. ` +
    "Their logs are unchanged. Set remote.log.storage.system.enable=true and the configs of their store. " +
    `To start with only the local records and lose the remote ones, remove ${indexCache}.`
  );
}
