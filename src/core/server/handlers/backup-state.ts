import { parseSuperUsers } from "../../config/security/super-users.ts";
import { accessRulesOf } from "../../metadata/access/access-rules.ts";
import { comparableTimeMs } from "../../metadata/controller/broker-clocks.ts";
import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import type { RecordInput } from "../../protocol/records/builder.ts";
import { principalTexts } from "../../security/principal.ts";
import { portableBatch, portableRecords } from "../../tiers/saved/portable-metadata.ts";
import type { TransactionShard } from "../../transactions/transaction-shard.ts";
import type { BrokerCall } from "../front/private-call.ts";
import { respondInSlices } from "../front/sliced-response.ts";

/** Responds to a DescribeCluster request of `holdfast backup`. */
export function respondToBackup(call: BrokerCall<"backup">): void {
  const { request, scope } = call;
  const { holdCommits, includeMetadata, onlyInternal } = call.order;
  const { coordinator } = scope.transactions;
  const showsUsers = maySeeCredentials(call);
  const partitions = scope.replicas.partitions().flatMap((each) => {
    if (onlyInternal && !isInternalTopic(each.topic)) return [];
    const { log, topicId, index: partition, leaderEpoch } = each;
    // A new leader's high watermark may be below records that its predecessor acknowledged.
    if (!each.isLeader || log === null || log.failure !== null || each.epochStartOffset > log.highWatermark) return [];
    const { retentionMs, retentionBytes } = log.context.retention.widestLimitsOf(log);
    return {
      topicId,
      partition,
      leaderEpoch,
      logStartOffset: log.logStartOffset,
      highWatermark: log.highWatermark,
      cleanedOffset: log.offsets.cleanedOffset,
      cleanBelow: log.offsets.gaps.state.cleanBelow,
      forgottenBelow: log.offsets.gaps.state.forgottenBelow,
      refills: log.offsets.gaps.refills,
      deleteRetentionMs: Math.min(log.config.deleteRetentionMs, Number.MAX_SAFE_INTEGER),
      sizeBytes: log.sizeInBytes,
      retentionMs: retentionMs <= Number.MAX_SAFE_INTEGER ? retentionMs : -1,
      retentionBytes: retentionBytes <= Number.MAX_SAFE_INTEGER ? retentionBytes : -1,
    };
  });
  const backup = {
    metadataOffset: scope.image.offset,
    lacksUsers: !showsUsers && scope.image.scram.size > 0,
    commits: coordinator.commits.count,
    isCommitting: coordinator.shards().some(mayBeCommitting),
    timeMs: Math.floor(comparableTimeMs(scope.ports.clock)),
    partitions,
  };
  if (holdCommits) coordinator.commits.hold();
  else coordinator.commits.release();
  respondInSlices(request, scope.ports.timers, function* (slices) {
    const records: RecordInput[] = [];
    const rules = accessRulesOf(scope.config);
    yield* slices.forEach(includeMetadata ? portableRecords(scope.image, { showsUsers, rules }) : [], (record) => {
      records.push(record);
      return 1;
    });
    return { clusterId: scope.clusterId, backup: { ...backup, metadata: portableBatch(records, scope.ports) } };
  });
}

/** `shard` is null while it is being loaded. */
function mayBeCommitting(shard: TransactionShard | null): boolean {
  return shard === null || [...shard.transactions.values()].some(({ fields }) => fields.state === "PrepareCommit");
}

/** Returns whether an operator has chosen this client. A right that everyone has by default is not enough. */
function maySeeCredentials({ request: { caller }, scope: { authorizer, config } }: BrokerCall<"backup">): boolean {
  if (authorizer !== null && !config.boolean("allow.everyone.if.no.acl.found")) return true;
  return parseSuperUsers(config.text("super.users")).some((each) => principalTexts(caller.principal).includes(each));
}
