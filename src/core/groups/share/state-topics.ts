import type { Uuid } from "../../base/uuid.ts";

export interface StateTopic {
  readonly topicId: Uuid;
  readonly topicName: string;
  readonly partitions: readonly number[];
}

export type TopicsById = ReadonlyMap<Uuid, StateTopic>;

/**
 * The group coordinator's list of a share group's state in the share coordinator (Kafka:
 * ShareGroupStatePartitionMetadata). Each change of that state is listed here first, so that it can
 * be completed after a failure.
 */
export interface StateTopics {
  readonly initializing: TopicsById;
  /** Partitions that have state. Only these are assigned to members. */
  readonly initialized: TopicsById;
  /** Topics whose state is being deleted, without their partitions. */
  readonly deleting: TopicsById;
}

export const NO_STATE: StateTopics = { initializing: new Map(), initialized: new Map(), deleting: new Map() };

/** Returns the list with `added` as initializing. */
export function withInitializing(state: StateTopics, added: readonly StateTopic[]): StateTopics {
  const ids = added.map(({ topicId }) => topicId);
  return { ...state, initializing: plus(state.initializing, added), deleting: withoutIds(state.deleting, ids) };
}

/** Returns the list with those of `done` that are still initializing as initialized. */
export function withInitialized(state: StateTopics, done: readonly StateTopic[]): StateTopics {
  const initializing = new Map(state.initializing);
  const moved: StateTopic[] = [];
  for (const topic of done) {
    const finished = new Set(topic.partitions);
    const listed = initializing.get(topic.topicId)?.partitions ?? [];
    moved.push({ ...topic, partitions: listed.filter((index) => finished.has(index)) });
    const partitions = listed.filter((index) => !finished.has(index));
    if (partitions.length === 0) initializing.delete(topic.topicId);
    else initializing.set(topic.topicId, { ...topic, partitions });
  }
  return { ...state, initializing, initialized: plus(state.initialized, moved) };
}

export function withDeleting(state: StateTopics, topics: readonly StateTopic[]): StateTopics {
  const rest = withoutTopics(
    state,
    topics.map(({ topicId }) => topicId),
  );
  const deleting = new Map(rest.deleting);
  for (const topic of topics) deleting.set(topic.topicId, { ...topic, partitions: [] });
  return { ...rest, deleting };
}

export function withDeleted(state: StateTopics, ids: readonly Uuid[]): StateTopics {
  return { ...state, deleting: withoutIds(state.deleting, ids) };
}

export function withoutTopics({ initializing, initialized, deleting }: StateTopics, ids: readonly Uuid[]): StateTopics {
  return {
    initializing: withoutIds(initializing, ids),
    initialized: withoutIds(initialized, ids),
    deleting: withoutIds(deleting, ids),
  };
}

export function listedTopicIds({ initializing, initialized, deleting }: StateTopics): Set<Uuid> {
  return new Set([...initializing.keys(), ...initialized.keys(), ...deleting.keys()]);
}

/** Returns the partitions from 0 to `count` − 1 that are not among `listed`. */
export function otherPartitions(count: number, listed: readonly number[]): number[] {
  const known = new Set(listed);
  return Array.from({ length: count }, (_, index) => index).filter((index) => !known.has(index));
}

function plus(topics: TopicsById, added: readonly StateTopic[]): TopicsById {
  const all = new Map(topics);
  for (const { topicId, topicName, partitions } of added) {
    const indexes = new Set([...(all.get(topicId)?.partitions ?? []), ...partitions]);
    if (indexes.size > 0) all.set(topicId, { topicId, topicName, partitions: [...indexes].sort((a, b) => a - b) });
  }
  return all;
}

function withoutIds(topics: TopicsById, ids: readonly Uuid[]): TopicsById {
  const rest = new Map(topics);
  for (const id of ids) rest.delete(id);
  return rest;
}
