import { ENTRY_BYTES, type Tally } from "../../config/memory/state-kinds.ts";
import { type CoordinatorType, GROUP_COORDINATOR, TRANSACTION_COORDINATOR } from "../../metadata/coordinator-types.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import { transactionBytes } from "../../transactions/transaction.ts";
import type { BrokerService } from "../broker/broker-service.ts";
import { weighAccess, weighTopics } from "./metadata-weights.ts";
import type { StateGuard, StateSource } from "./state-guard.ts";

interface Holders {
  readonly nodeId: number;
  readonly loader: { readonly image: MetadataImage };
  readonly logs: LogManager;
  readonly broker: BrokerService | null;
}

/** Tells the guard where a node's state is. The schema registry adds itself when it is loaded. */
export function connectSources({ accounts }: StateGuard, { nodeId, loader, logs, broker }: Holders): void {
  accounts.access.source = { weigh: (tally) => weighAccess(loader.image, tally) };
  accounts.topics.source = {
    *weigh(tally) {
      yield* weighTopics(loader.image, nodeId, tally);
      for (const { topic } of logs.context.kept.copies) yield tally(topic, ENTRY_BYTES.keptCopy);
    },
  };
  if (broker === null) return;
  accounts.producers.source = {
    *weigh(tally) {
      for (const { topic, producers } of logs.logs()) yield tally(topic, producers.size * ENTRY_BYTES.producer);
    },
  };
  accounts.aborted.source = {
    *weigh(tally) {
      for (const { topic, segments } of logs.logs())
        yield tally(topic, segments.abortedCount * ENTRY_BYTES.abortedTransaction);
    },
  };
  accounts.shareSessions.source = broker.shares.leader;

  const sharded = <S>(
    type: CoordinatorType,
    coordinator: { shards(): (S | null)[] },
    weigh: (shard: S, tally: Tally) => void,
  ): StateSource => ({
    *weigh(tally) {
      for (const shard of coordinator.shards()) if (shard !== null) yield weigh(shard, tally);
    },
    inheritance() {
      const partitions = loader.image.topics.byName.get(type.topic)?.partitions ?? [];
      const own = partitions.filter(({ replicas }) => replicas.includes(nodeId));
      if (own.length === 0) return 1;
      // Keys are spread by their hash, so the other shards are about as large. But a few are a poor sample.
      return Math.min(own.length / coordinator.shards().filter(Boolean).length, own[0].replicas.length + 1);
    },
  });
  accounts.groups.source = sharded(GROUP_COORDINATOR, broker.groups, (shard, tally) => {
    shard.weighGroups(tally);
    // Tiered storage keeps a copy of the offsets, which it saves for a recovery.
    if (broker.replicas.tiers !== null) shard.offsets.weigh(tally);
  });
  accounts.members.source = sharded(GROUP_COORDINATOR, broker.groups, (shard, tally) => shard.weighMembers(tally));
  accounts.transactions.source = sharded(TRANSACTION_COORDINATOR, broker.transactions.coordinator, (shard, tally) => {
    for (const id of shard.transactions.keys()) tally(id, transactionBytes(id));
  });
}
