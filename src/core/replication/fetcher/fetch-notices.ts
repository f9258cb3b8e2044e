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

interface DurablePart {
  readonly partition: number;
  readonly durableOffset: number;
}

/**
 * Tells a leader what cannot wait for the end of the current fetch: how far the records that were fetched ahead are
 * durable, or that the follower wants to fetch again. The next fetch repeats the offsets, so a notice may be lost.
 */
export class FetchNotices implements TurnTask {
  private readonly manager: ReplicaContext & { readonly fetchVersion: number };
  private readonly link: PeerLink;
  private readonly session: FollowerSession;
  private readonly changed = new Set<NoticedPart>();

  constructor(manager: FetchNotices["manager"], link: PeerLink, session: FollowerSession) {
    this.manager = manager;
    this.link = link;
    this.session = session;
  }

  add(part: NoticedPart): void {
    if (this.changed.size === 0) this.manager.ports.loop.atTurnEnd(this);
    this.changed.add(part);
  }

  /** Asks the leader to respond to the waiting fetch now. */
  endWait(): void {
    this.send([]);
  }

  onTurnEnd(): void {
    const topics = new Map<string, DurablePart[]>();
    for (const part of this.changed) {
      if (!hasNews(part)) continue;
      const { topicId, index, localEndOffset } = part.partition;
      const partitions = topics.get(topicId) ?? [];
      partitions.push({ partition: index, durableOffset: localEndOffset });
      topics.set(topicId, partitions);
    }
    this.changed.clear();
    if (topics.size === 0 || !this.session.takesNotices) return;
    this.send([...topics].map(([topicId, partitions]) => ({ topicId, partitions })));
  }

  private send(topics: { topicId: string; partitions: DurablePart[] }[]): void {
    const { manager, session } = this;
    this.link.notify(Apis.Fetch, manager.fetchVersion, {
      replicaState: { replicaId: manager.nodeId, replicaEpoch: manager.options.controller.brokerEpoch },
      sessionId: session.id,
      topics,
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
