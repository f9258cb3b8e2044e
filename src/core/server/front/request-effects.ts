import type { EffectTest } from "../../client/forwarder.ts";
import { type Api, Apis } from "../../protocol/apis.ts";
import type { MetadataRecordKind } from "../../protocol/metadata-records.ts";

function writes(...kinds: readonly MetadataRecordKind[]): EffectTest {
  return (records) => records.some(({ kind }) => kinds.includes(kind));
}

const isControlBatch: EffectTest = (records) => records.length === 0;
const isAnyBatch: EffectTest = () => true;

/** What each forwarded API writes to the metadata log; null if it only reads. */
const EFFECTS: ReadonlyMap<Api, EffectTest | null> = new Map<Api, EffectTest | null>([
  [Apis.DeleteTopics, writes("RemoveTopicRecord")],
  [Apis.CreatePartitions, writes("PartitionRecord")],
  [Apis.CreateAcls, writes("AccessControlEntryRecord")],
  [Apis.DeleteAcls, writes("RemoveAccessControlEntryRecord")],
  [Apis.AlterConfigs, writes("ConfigRecord")],
  [Apis.IncrementalAlterConfigs, writes("ConfigRecord")],
  [Apis.CreateDelegationToken, writes("DelegationTokenRecord")],
  [Apis.RenewDelegationToken, writes("DelegationTokenRecord")],
  [Apis.ExpireDelegationToken, writes("DelegationTokenRecord", "RemoveDelegationTokenRecord")],
  [Apis.ElectLeaders, writes("PartitionChangeRecord")],
  [Apis.AlterPartitionReassignments, writes("PartitionChangeRecord")],
  [Apis.AlterClientQuotas, writes("ClientQuotaRecord")],
  [Apis.AlterUserScramCredentials, writes("UserScramCredentialRecord", "RemoveUserScramCredentialRecord")],
  [Apis.UpdateFeatures, (records) => isControlBatch(records) || writes("FeatureLevelRecord")(records)],
  [Apis.UnregisterBroker, writes("UnregisterBrokerRecord")],
  [Apis.UnregisterController, writes("UnregisterControllerRecord")],
  [Apis.AddRaftVoter, isControlBatch],
  [Apis.RemoveRaftVoter, isControlBatch],
  [Apis.ListPartitionReassignments, null],
  [Apis.DescribeQuorum, null],
]);

/** Returns the test for the batches that a forwarded request may write, or null if it changes nothing. */
export function effectOf(api: Api, body: unknown): EffectTest | null {
  if (api !== Apis.CreateTopics) return EFFECTS.has(api) ? (EFFECTS.get(api) ?? null) : isAnyBatch;
  const names = new Set(
    (body as { readonly topics: readonly { readonly name: string }[] }).topics.map(({ name }) => name),
  );
  return (records) => records.some((record) => record.kind === "TopicRecord" && names.has(record.value.name));
}
