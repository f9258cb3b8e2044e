import { Apis } from "../core/protocol/apis.ts";
import { Failure, NoResponseFailure } from "../runtime/failure.ts";
import { onCluster } from "./access/rights.ts";
import { type Admin, throwIfError } from "./admin.ts";

/** A broker may have to finish another check first, and each step of a check has its own timeout. */
const TIMEOUT_MS = 20_000;

/**
 * Returns the reasons why it is not safe to stop any one node; none if it is. A broker decides,
 * because this user may not see all topics. Throws a `Failure` if no broker supports the check.
 */
export async function fetchStopObstacles(admin: Admin, allowsDowntime: boolean): Promise<readonly string[]> {
  const { brokers } = await admin.metadata([]);
  let silence = brokers.length === 0 ? "No broker is ready." : null;
  for (const { nodeId } of brokers) {
    try {
      const link = await admin.broker(nodeId);
      const request = { topics: [], stopCheck: { allowsDowntime } };
      const { errorCode, stopObstacles } = await link.call(Apis.DescribeLogDirs, request, TIMEOUT_MS);
      throwIfError(errorCode, null, "Could not check whether a node can stop", onCluster("describe"));
      if (stopObstacles !== null) return stopObstacles;
    } catch (error) {
      if (!(error instanceof NoResponseFailure)) throw error;
      silence = `Broker ${nodeId} does not respond.`;
    }
  }
  if (silence !== null) return [silence];
  // During a move from Apache Kafka, the only broker that can check may still be starting.
  const { topics } = await admin.metadata(null);
  const replicas = topics.flatMap(({ partitions }) => partitions.flatMap(({ replicaNodes }) => [...replicaNodes]));
  const missing = replicas.find((id) => !brokers.some(({ nodeId }) => nodeId === id));
  if (missing !== undefined) return [`Broker ${missing} is not in the cluster.`];
  throw new Failure(
    "No broker of this cluster can check whether a node is safe to stop.",
    "For Apache Kafka and earlier releases, wait until `holdfast status` reports the full ISR.",
  );
}
