import { NO_LEADER, type TopicImage } from "../../metadata/image.ts";
import { OWN_SOFTWARE } from "../../protocol/messages/18-api-versions.ts";
import type { ClientConnection } from "./request.ts";
import type { BrokerScope } from "./scope.ts";

/** Time for which a client may keep asking an isolated leader for its successor, in ms. */
const STRANDED_MS = 2_000;

/**
 * Disconnects a client that keeps asking an isolated leader about `topics`. Clients request metadata
 * on a connection that is already open, so one that only talks to this broker would never learn of
 * the new leader.
 */
export function releaseIfStranded(connection: ClientConnection, scope: BrokerScope, topics: () => TopicImage[]): void {
  if (!scope.replicas.mayReportOtherLeaders) {
    connection.strandedSinceMs = null;
    return;
  }
  // Our own clients compare the views of all brokers.
  if (connection.clientSoftwareName === OWN_SOFTWARE || !topics().some((topic) => hasSteppedDown(topic, scope))) return;
  const now = scope.ports.clock.monotonicMs();
  connection.strandedSinceMs ??= now;
  if (now - connection.strandedSinceMs >= STRANDED_MS)
    connection.reject("this broker is isolated, so the client must ask another one for the leader");
}

function hasSteppedDown({ id, partitions }: TopicImage, { config, replicas }: BrokerScope): boolean {
  return partitions.some((each) => each.leader === config.nodeId && replicas.effectiveLeader(id, each) === NO_LEADER);
}
