import type { Uuid } from "../base/uuid.ts";
import { ENTRY_BYTES, textSize } from "../config/memory/state-kinds.ts";

/** Session epochs that open and close a share session. */
export const OPEN_EPOCH = 0;
export const CLOSE_EPOCH = -1;
const LAST_EPOCH = 2 ** 31 - 1;

export interface SessionPartition {
  readonly topicId: Uuid;
  readonly index: number;
  /** Error in the last response for the partition; null if no response has listed it yet. */
  lastError: number | null;
}

/** The partitions that one member fetches from this broker (Kafka: ShareSession). */
export class ShareSession {
  readonly groupId: string;
  readonly memberId: string;
  /** Epoch that the next request must have. */
  epoch = 1;
  isEnded = false;
  /** Called when the session ends or is replaced. */
  readonly endListeners = new Set<() => void>();
  private readonly partitions = new Map<string, SessionPartition>();
  private fetchCount = 0;

  constructor(groupId: string, memberId: string) {
    this.groupId = groupId;
    this.memberId = memberId;
  }

  /** Memory of the session, without the state that it shares with its group. */
  get bytes(): number {
    return ENTRY_BYTES.shareSession + textSize(this.groupId) + this.partitions.size * ENTRY_BYTES.sessionPartition;
  }

  advanceEpoch(): void {
    this.epoch = this.epoch === LAST_EPOCH ? 1 : this.epoch + 1;
  }

  add(topicId: Uuid, index: number): void {
    const key = `${topicId} ${index}`;
    if (!this.partitions.has(key)) this.partitions.set(key, { topicId, index, lastError: null });
  }

  forget(topicId: Uuid, index: number): void {
    this.partitions.delete(`${topicId} ${index}`);
  }

  /** Returns the partitions for the next fetch. Each fetch begins with another one, so that none starves. */
  rotate(): SessionPartition[] {
    const all = [...this.partitions.values()];
    const first = all.length === 0 ? 0 : this.fetchCount++ % all.length;
    return [...all.slice(first), ...all.slice(0, first)];
  }

  end(): void {
    this.isEnded = true;
    for (const listener of [...this.endListeners]) listener();
  }
}
