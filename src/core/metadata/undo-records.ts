// The controller's part of `holdfast undo`. It notes what a request destroys, so that all brokers keep the same data,
// including those that were down, and none erases it on its own word.

import type { Uuid } from "../base/uuid.ts";
import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { aclChangeNote } from "./access/acl-history.ts";
import type { HandlerScope } from "./controller/handler.ts";
import type { ControllerState, TopicState } from "./controller/state.ts";
import { isInternalTopic } from "./coordinator-types.ts";
import { ConfigResource, configKey } from "./image.ts";
import type { ConfigRecord } from "./records.ts";
import { RETENTION_HOLD } from "./retention-hold.ts";
import {
  type Deed,
  defaultsSubject,
  LIMIT_CONFIGS,
  type NoteKind,
  noteNames,
  noteRecords,
  readNote,
  readNotes,
  UNDO_WINDOW,
} from "./undo-notes.ts";

const MAX_EXPIRED_PER_BATCH = 1000;
/** Number of purges of deleted topics that stay noted, because an old disk may return at any time. */
const LASTING_PURGES = 1000;

export function undoWindowMs({ state, options }: HandlerScope): number {
  return Number(state.configsOf(ConfigResource.broker, "").get(UNDO_WINDOW) ?? options.undo?.windowMs ?? 0);
}

/** Returns the notes for the records of a client's request, which must not have been replayed yet. */
export function notesFor(scope: HandlerScope, records: readonly MetadataRecord[], by: string): MetadataRecord[] {
  const { state, options } = scope;
  const windowMs = undoWindowMs(scope);
  const deed = (): Deed => ({ timeMs: options.undo?.timeMs() ?? scope.ports.clock.wallMs(), by });
  const changed = new Set<string>();
  const notes = records.flatMap(({ kind, value }) => {
    if (kind === "RemoveTopicRecord") {
      // An unfinished restore has nothing that its source lacks.
      const unfinished = noteRecords(state.configs, "restoring", value.topicId, null);
      const topic = state.topics.get(value.topicId);
      return unfinished.length > 0 || windowMs <= 0 || !isKept(topic) ? unfinished : deletionNote(state, topic, deed());
    }
    if (kind !== "ConfigRecord" || windowMs <= 0 || !limitConfigsOf(value).includes(value.name)) return [];
    const key = configKey(value.resourceType, value.resourceName);
    if (changed.has(key)) return [];
    changed.add(key);
    return limitsNote(state, value, deed(), windowMs);
  });
  return windowMs <= 0 ? notes : [...notes, ...aclChangeNote(state, records, () => deed().timeMs)];
}

/** The coordinators would not load their topics from a restore. */
function isKept(topic: TopicState | undefined): topic is TopicState {
  return topic !== undefined && !isInternalTopic(topic.name) && topic.name !== REMOTE_METADATA_TOPIC;
}

function limitConfigsOf({ resourceType }: ConfigRecord): readonly string[] {
  if (resourceType === ConfigResource.topic) return LIMIT_CONFIGS.topic;
  return resourceType === ConfigResource.broker ? LIMIT_CONFIGS.broker : [];
}

function deletionNote(state: ControllerState, { id, name, partitions }: TopicState, deed: Deed): MetadataRecord[] {
  const [{ replicas, addingReplicas }] = partitions;
  return noteRecords(state.configs, "deleted", id, {
    ...deed,
    topic: name,
    replicationFactor: replicas.length - addingReplicas.length,
    configs: Object.fromEntries(state.configsOf(ConfigResource.topic, name)),
    partitions: partitions.map(({ leaderEpoch, isr, elr }) => ({ leaderEpoch, eligible: [...isr, ...elr] })),
  });
}

function limitsNote(state: ControllerState, config: ConfigRecord, deed: Deed, windowMs: number): MetadataRecord[] {
  const { resourceType, resourceName } = config;
  const topic = state.topicsByName.get(resourceName);
  const isTopic = resourceType === ConfigResource.topic;
  if (isTopic && !isKept(topic)) return [];
  const subject = isTopic ? (topic as TopicState).id : defaultsSubject(resourceName);
  const names = limitConfigsOf(config);
  const values = Object.fromEntries(
    [...state.configsOf(resourceType, resourceName)].filter(([name]) => names.includes(name)),
  );
  // A tool that switches between the same values must not make the note grow.
  const earlier = (readNote(state.configs, "limits", subject)?.changes ?? []).filter(
    (change) => change.timeMs + windowMs > deed.timeMs && names.some((name) => change.values[name] !== values[name]),
  );
  const changes = [...earlier, { ...deed, values }];
  return noteRecords(state.configs, "limits", subject, { timeMs: deed.timeMs, changes });
}

/** Returns the records that make all brokers erase what they keep of a topic. */
export function purgeRecords({ state, options, ports }: HandlerScope, topicId: Uuid): MetadataRecord[] {
  const { configs } = state;
  const nowMs = options.undo?.timeMs() ?? ports.clock.wallMs();
  const last = readNote(configs, "purged", topicId);
  const timeMs = Math.max(nowMs, (last?.timeMs ?? 0) + 1);
  const topic = state.topics.get(topicId)?.name ?? (readNote(configs, "deleted", topicId) ?? last)?.topic;
  return [
    ...noteRecords(configs, "deleted", topicId, null),
    ...noteRecords(configs, "limits", topicId, null),
    ...noteRecords(configs, "purged", topicId, { timeMs, topic }),
  ];
}

/**
 * Returns the records that remove the notes whose window has ended at `nowMs`; null if there are no notes. With
 * `awaitsBroker`, a broker may have yet to learn what it must erase.
 */
export function expiryRecords(scope: HandlerScope, nowMs: number, awaitsBroker: boolean): MetadataRecord[] | null {
  const { state } = scope;
  const names = noteNames(state.configs);
  if (names.length === 0) return null;
  if (state.configsOf(ConfigResource.broker, "").get(RETENTION_HOLD)?.trim().toLowerCase() === "true") return [];
  const dueMs = nowMs - undoWindowMs(scope);
  const { configs, topics } = state;
  const purges = [...readNotes(configs, "purged")].flatMap(([id, { timeMs }]) => (topics.has(id) ? [] : timeMs));
  const forgottenMs = purges.sort((a, b) => b - a)[LASTING_PURGES] ?? 0;
  const isDue = (kind: NoteKind, subject: string): boolean => {
    if (kind === "restoring") return !topics.has(subject);
    const timeMs = readNote(configs, kind, subject)?.timeMs ?? 0;
    if (kind === "purged" && (awaitsBroker || (timeMs > forgottenMs && !topics.has(subject)))) return false;
    return timeMs <= dueMs;
  };
  return names
    .filter(({ kind, subject }) => isDue(kind, subject))
    .slice(0, MAX_EXPIRED_PER_BATCH)
    .flatMap(({ kind, subject }) => {
      const isLastTrace = kind === "deleted" && readNote(configs, "purged", subject) === null;
      const erased = isLastTrace ? noteRecords(configs, "purged", subject, { timeMs: 0 }) : [];
      return [...erased, ...noteRecords(configs, kind, subject, null)];
    });
}
