import type { PeerLink } from "../../client/peer-link.ts";
import type { TurnTask } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import type { Partition } from "../partition.ts";
import type { ReplicaContext } from "../replica-context.ts";
import type { FollowerSession, SessionEntry } from "./follower-session.ts";

/** The part of `PartitionFetchState` that notices use. */
interface NoticedPart {
  readonly partition: Partition;
  readonly sent: SessionEntry;
}

/**
 * Tells a leader how far the records that were fetched ahead are durable, without waiting for the end of the current
 * fetch. The next fetch repeats that, so a notice may be lost.
 */
export class DurableNotices implements TurnTask {
  private readonly manager: ReplicaContext & { readonly fetchVersion: number };
  private readonly link: PeerLink;
  private readonly session: FollowerSession;
  private readonly changed = new Set<NoticedPart>();

  constructor(manager: DurableNotices["manager"], link: PeerLink, session: FollowerSession) {
    this.manager = manager;
    this.link = link;
    this.session = session;
  }

  add(part: NoticedPart): void {
    if (this.changed.size === 0) this.manager.ports.loop.atTurnEnd(this);
    this.changed.add(part);
  }

  onTurnEnd(): void {
    const { manager, session } = this;
    const topics = new Map<string, { partition: number; durableOffset: number }[]>();
    for (const part of this.changed) {
      if (!hasNews(part)) continue;
      const { topicId, index, localEndOffset } = part.partition;
      const partitions = topics.get(topicId) ?? [];
      partitions.push({ partition: index, durableOffset: localEndOffset });
      topics.set(topicId, partitions);
    }
    this.changed.clear();
    if (topics.size === 0 || !session.allowsFetchingAhead) return;
    this.link.notify(Apis.Fetch, manager.fetchVersion, {
      replicaState: { replicaId: manager.nodeId, replicaEpoch: manager.options.controller.brokerEpoch },
      sessionId: session.id,
      topics: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
    });
  }
}

/** Returns whether the log still has the records that the last fetch has named, and more of them are durable. */
function hasNews({ partition, sent }: NoticedPart): boolean {
  const { log } = partition;
  if (log === null || log.damage !== null || log.isTruncating) return false;
  if (!sent.isInSession || partition.fetchState?.sent !== sent) return false;
  return sent.durableOffset < Math.min(sent.offset, partition.localEndOffset);
}
