import { backend } from "../../../console/web/ui/backend";
import type { SentMessage } from "../../story/play";
import type { StoryStore } from "./store";

/** Name of the page's own topic with three replicas. */
export const REPLICATED_TOPIC = "breakdown";
/** Name of the page's own topic with a single replica. */
export const SINGLE_REPLICA_TOPIC = "breakdown-single";

export type Acks = -1 | 0 | 1;

export interface SendResult {
  /** Offset of the message; null with acks=0, because the broker sends no response. */
  readonly offset: number | null;
  readonly leader: number;
  readonly attempts: number;
  readonly ms: number;
  readonly crc: number;
}

export interface ReadResult {
  readonly broker: number;
  readonly crc: number;
  readonly equal: boolean | null;
  readonly hw: number;
  readonly value: string | null;
  readonly commit: string | null;
}

export interface ReplicaReadResult {
  readonly broker: number;
  readonly error: string | null;
  readonly crc: number | null;
  readonly equal: boolean | null;
  readonly hw: number | null;
}

/**
 * Sends a message with a real producer, which runs on the console's server. The page learns what
 * happens to the message only from events.
 */
export async function send(store: StoryStore, value: string, acks: Acks): Promise<SendResult> {
  const { topic, partition } = store;
  if (store.feed === "file") {
    await store.open(store.place);
    await store.waitUntilLive();
  } else if (store.feed === "connecting") {
    // The store may still have the state of the previous topic.
    await store.waitUntilLive();
  }
  if (store.base === null || store.base.view === null || store.story?.isClusterWiped === true) {
    await store.command("/api/story/topic", { topic, replicas: topic === SINGLE_REPLICA_TOPIC ? 1 : 3 });
    await store.open(store.place);
    await store.waitUntilLive();
  }
  if (store.cursor !== null) store.scrub(null);
  return store.command<SendResult>("/api/run", { run: backend.nameRun(), topic, partition, value, key: null, acks });
}

/** Reads a message back: by default, the last one. */
export function read(store: StoryStore, message?: SentMessage): Promise<ReadResult> {
  store.hasRead = true;
  return store.command<ReadResult>("/api/read", readRequest(store, message));
}

export function readFromEach(store: StoryStore): Promise<{ copies: readonly ReplicaReadResult[] }> {
  return store.command("/api/read-each", readRequest(store));
}

export function injectFault(store: StoryStore, verb: string, broker: number | null): Promise<unknown> {
  if (broker === null) store.killedHere.clear();
  else if (verb === "kill") store.killedHere.add(broker);
  else store.killedHere.delete(broker);
  return store.command("/api/fault", { verb, broker });
}

function readRequest(store: StoryStore, message?: SentMessage): object {
  const run = message === undefined ? store.story?.run : { ...message, id: message.run };
  if (run === null || run === undefined || run.offset === null) throw new Error("Send a message first.");
  return { run: run.id, topic: store.topic, partition: store.partition, offset: run.offset, sentCrc: run.crc };
}
