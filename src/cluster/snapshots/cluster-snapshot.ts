import type { MetadataImage } from "../../core/metadata/image.ts";
import type { MetadataFloors } from "../../core/metadata/restored-metadata.ts";
import type { Clock, Compression, Digest } from "../../core/ports/index.ts";
import { BOOTSTRAP_FILE, encodeBootstrap } from "../../core/server/bootstrap-file.ts";
import { METADATA_TOPIC, partitionDirectoryName } from "../../core/storage/files/file-names.ts";
import type { MemoryTree } from "../../core/storage/files/memory-tree.ts";
import type { TimeSkip } from "../../runtime/time/skipping-clock.ts";
import type { ClusterSecurity } from "../security/cluster-security.ts";

/** The state of a cluster at one point in time. */
export interface ClusterSnapshot {
  readonly clusterId: string;
  /** Broker properties that the user set. */
  readonly properties: Readonly<Record<string, string>>;
  /** Certificates and passwords that the data refers to; null if clients need no login. */
  readonly security: ClusterSecurity | null;
  /** Time on the brokers' clocks, in ms since 1970. */
  readonly takenAt: number;
  readonly skips: readonly TimeSkip[];
  /** Files of each broker, in the directory that `memoryDirectoryOf` returns. */
  readonly disks: readonly MemoryTree[];
  /** The id of each disk's broker. By default, they count from 1. */
  readonly brokerIds?: readonly number[] | undefined;
  readonly image: MetadataImage;
}

/** Directory on an in-memory disk that contains the directories of all brokers. */
export const MEMORY_DIRECTORY = "/holdfast";

/** Returns the directory of a broker on an in-memory disk. `position` counts from 1, whatever the ids are. */
export function memoryDirectoryOf(position: number): string {
  return `${MEMORY_DIRECTORY}/broker-${position}`;
}

export interface RestorePorts {
  readonly clock: Clock;
  readonly digest: Digest;
  readonly compression: Compression;
}

/**
 * Returns the files that the restored brokers start with. The brokers get a new metadata log,
 * because the snapshot may come from a cluster with the same id but different broker addresses.
 */
export function restoredDisks(snapshot: ClusterSnapshot, floors: MetadataFloors, ports: RestorePorts): MemoryTree[] {
  const now = ports.clock.wallMs();
  const bootstrap = encodeBootstrap([...floors.restore(snapshot.image)], now, ports);
  return snapshot.disks.map((disk, index) => {
    const tree = disk.fork();
    const directory = memoryDirectoryOf(index + 1);
    tree.makeDirectory(directory);
    tree.removeTree(`${directory}/${partitionDirectoryName(METADATA_TOPIC, 0)}`);
    tree.replace(`${directory}/${BOOTSTRAP_FILE}`, bootstrap, now);
    return tree;
  });
}
