// The memory of the metadata on one node, and of the records that would add to it.

import { ENTRY_BYTES, type Tally, textSize } from "../../config/memory/state-kinds.ts";
import { REMOTE_METADATA_TOPIC } from "../../config/tiered-storage.ts";
import { clientQuotaKey } from "../../metadata/client-quotas.ts";
import type { ControllerState } from "../../metadata/controller/state.ts";
import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import { ConfigResource, type MetadataImage, parseConfigKey } from "../../metadata/image.ts";
import type {
  AccessControlEntryRecord,
  DelegationTokenRecord,
  UserScramCredentialRecord,
} from "../../metadata/records.ts";
import { NOTE_RESOURCE } from "../../metadata/undo-notes.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";

export function* weighTopics({ topics, configs }: MetadataImage, nodeId: number, tally: Tally): Iterable<void> {
  for (const { name, partitions } of topics.byId.values())
    yield tally(
      name,
      partitions.reduce((sum, { replicas }) => sum + partitionBytes(replicas, nodeId), topicBytes(name)),
    );
  for (const [key, values] of configs.byResource) {
    const { type, name } = parseConfigKey(key);
    for (const value of values.values())
      yield tally(type === NOTE_RESOURCE ? "undo:notes" : name, configBytes(name, value));
  }
}

export function* weighAccess(
  { acls, scram, clientQuotas, delegationTokens }: MetadataImage,
  tally: Tally,
): Iterable<void> {
  for (const acl of acls.values()) yield tally(acl.principal, aclBytes(acl));
  for (const user of scram.values()) yield tally(`User:${user.name}`, userBytes(user));
  for (const [key, { entity }] of clientQuotas) yield tally(`quota:${entity[0]?.entityName ?? ""}`, accessBytes(key));
  for (const token of delegationTokens.values()) yield tally(token.owner, tokenBytes(token));
}

/**
 * Returns the memory that the records of a client's request add on a node, in bytes. Internal topics and the brokers'
 * configs do not count, because serving and cleaning up need them.
 */
export function weighRecords(
  nodeId: number,
  state: ControllerState,
  records: readonly MetadataRecord[],
): { topics: number; access: number; onlyConfiguresTopics: boolean } {
  let [topics, access] = [0, 0];
  let isInternal = false;
  let onlyConfiguresTopics = true;
  for (const { kind, value } of records) {
    if (kind === "TopicRecord") isInternal = isInternalTopic(value.name) || value.name === REMOTE_METADATA_TOPIC;
    // A topic's configs and partitions follow its own record.
    if (isInternal) continue;
    onlyConfiguresTopics &&= kind === "ConfigRecord" && value.resourceType === ConfigResource.topic;
    switch (kind) {
      case "TopicRecord":
        topics += topicBytes(value.name);
        break;
      case "PartitionRecord":
        topics += partitionBytes(value.replicas, nodeId);
        break;
      case "ConfigRecord": {
        const { resourceType: type, resourceName: name } = value;
        if (type === ConfigResource.broker && (name === "" || state.brokers.has(Number(name)))) break;
        topics +=
          configBytes(name, value.value) - configBytes(name, state.configsOf(type, name).get(value.name) ?? null);
        break;
      }
      case "AccessControlEntryRecord":
        access += aclBytes(value);
        break;
      case "UserScramCredentialRecord":
        if (!state.scramCredentials.has(`${value.mechanism}:${value.name}`)) access += userBytes(value);
        break;
      case "ClientQuotaRecord": {
        const key = clientQuotaKey(value.entity);
        if (!value.remove && !state.clientQuotas.has(key)) access += accessBytes(key);
        break;
      }
      case "DelegationTokenRecord":
        if (!state.delegationTokens.has(value.tokenId)) access += tokenBytes(value);
    }
  }
  return { topics, access, onlyConfiguresTopics };
}

function topicBytes(name: string): number {
  return ENTRY_BYTES.topic + textSize(name);
}

function partitionBytes(replicas: readonly number[], nodeId: number): number {
  return ENTRY_BYTES.partition + (replicas.includes(nodeId) ? ENTRY_BYTES.replica : 0);
}

function configBytes(resource: string, value: string | null): number {
  return value === null ? 0 : ENTRY_BYTES.config + textSize(resource) + textSize(value);
}

/** The active controller has a second copy of the texts. */
function accessBytes(...texts: string[]): number {
  return texts.reduce<number>((sum, text) => sum + 2 * textSize(text), ENTRY_BYTES.accessEntry);
}

function aclBytes({ principal, resourceName, host }: AccessControlEntryRecord): number {
  return accessBytes(principal, resourceName, host);
}

function userBytes({ name, salt }: UserScramCredentialRecord): number {
  return accessBytes(name) + salt.length;
}

function tokenBytes({ owner, requester, renewers }: DelegationTokenRecord): number {
  return accessBytes(owner, requester, renewers.join());
}
