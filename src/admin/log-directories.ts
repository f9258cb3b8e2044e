import { Apis } from "../core/protocol/apis.js";
import type { BrokerLink } from "./broker-link.js";

const TIMEOUT_MS = 3_000;

/** A log directory of a broker. */
export interface LogDirectory {
  readonly path: string;
  readonly errorCode: number;
  /** Size of the directory's disk, in bytes; −1 if unknown. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  readonly logs: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly bytes: number;
    /**
     * Whether this is a future replica. Once it has caught up, a future replica replaces the
     * current log in another of the broker's directories.
     */
    readonly isFuture: boolean;
  }[];
}

/** Returns the log directories of a broker, with all logs in them. */
export async function describeLogDirectories(link: BrokerLink): Promise<LogDirectory[]> {
  const { results } = await link.call(Apis.DescribeLogDirs, { topics: null }, TIMEOUT_MS);
  return results.map(({ logDir: path, errorCode, totalBytes, usableBytes, topics }) => {
    const logs = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((each) => ({
        topic,
        partition: each.partitionIndex,
        bytes: each.partitionSize,
        isFuture: each.isFutureKey,
      })),
    );
    return { path, errorCode, totalBytes, usableBytes, logs };
  });
}
