import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { onCluster } from "./access/rights.ts";
import { throwIfError } from "./admin.ts";
import type { BrokerLink } from "./client/broker-link.ts";

const TIMEOUT_MS = 3_000;

/** A log directory of a broker. */
export interface LogDirectory {
  readonly path: string;
  readonly errorCode: number;
  /** Size of the directory's disk, in bytes; −1 if unknown. */
  readonly totalBytes: number;
  readonly usableBytes: number;
  /** Whether the directory gets no new replicas. */
  readonly isCordoned: boolean;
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

/** Returns the log directories of a broker, with all logs in them. Throws a `DeniedFailure` if they are hidden. */
export async function describeLogDirectories(link: BrokerLink): Promise<LogDirectory[]> {
  const { errorCode: error, results } = await link.call(Apis.DescribeLogDirs, { topics: null }, TIMEOUT_MS);
  // Before version 3, the only sign of a denial is that the broker seems to have no directory.
  const isDenied = error === ErrorCode.NONE && results.length === 0;
  throwIfError(
    isDenied ? ErrorCode.CLUSTER_AUTHORIZATION_FAILED : error,
    null,
    "Could not describe the log directories",
    onCluster("describe"),
  );
  return results.map(({ logDir: path, errorCode, totalBytes, usableBytes, isCordoned, topics }) => {
    const logs = topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((each) => ({
        topic,
        partition: each.partitionIndex,
        bytes: each.partitionSize,
        isFuture: each.isFutureKey,
      })),
    );
    return { path, errorCode, totalBytes, usableBytes, isCordoned, logs };
  });
}
