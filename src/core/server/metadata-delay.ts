import type { Ports, Timer, TimerTask } from "../ports/index.ts";
import type { MetadataRecordKind } from "../protocol/metadata-records.ts";
import type { CommittedRecords } from "../raft/raft-listener.ts";

/** Shortest delay, in ms. Each broker adds a random part of the same length, so they disagree for a while. */
export const METADATA_DELAY_MS = 200;

/** The records that admin requests write. Elections and ISR changes wait only behind one of these. */
const DELAYED_KINDS: ReadonlySet<MetadataRecordKind> = new Set([
  "TopicRecord",
  "PartitionRecord",
  "RemoveTopicRecord",
  "ConfigRecord",
  "ClientQuotaRecord",
  "UserScramCredentialRecord",
  "RemoveUserScramCredentialRecord",
  "AccessControlEntryRecord",
  "RemoveAccessControlEntryRecord",
]);

/**
 * Makes a broker apply new metadata late, as a busy one would (`holdfast.strict`). Batches stay in
 * log order. Nothing is delayed until `start` is called.
 */
export class MetadataDelay implements TimerTask {
  private readonly ports: Ports;
  private readonly apply: (batch: CommittedRecords) => void;
  private readonly queue: { readonly batch: CommittedRecords; readonly dueMs: number }[] = [];
  private timer: Timer | null = null;
  private isStarted = false;

  constructor(ports: Ports, apply: (batch: CommittedRecords) => void) {
    this.ports = ports;
    this.apply = apply;
  }

  start(): void {
    this.isStarted = true;
  }

  onCommit(batch: CommittedRecords): void {
    const isDelayed = this.isStarted && batch.records.some(({ kind }) => DELAYED_KINDS.has(kind));
    if (!isDelayed && this.queue.length === 0) {
      this.apply(batch);
      return;
    }
    const { clock, random, timers } = this.ports;
    const delayMs = isDelayed ? METADATA_DELAY_MS + random.below(METADATA_DELAY_MS) : 0;
    this.queue.push({ batch, dueMs: clock.monotonicMs() + delayMs });
    this.timer ??= timers.schedule(delayMs, this);
  }

  /** Applies all delayed batches now. */
  flush(): void {
    this.applyUntil(Number.POSITIVE_INFINITY);
  }

  /** Drops the delayed batches, because the node no longer applies metadata. */
  abandon(): void {
    this.queue.length = 0;
    this.stop();
  }

  /** Applies the delayed batches, and delays no others. */
  stop(): void {
    this.isStarted = false;
    this.flush();
  }

  onTimer(): void {
    this.timer = null;
    this.applyUntil(this.ports.clock.monotonicMs());
  }

  private applyUntil(nowMs: number): void {
    const { queue } = this;
    const firstLate = queue.findIndex(({ dueMs }) => dueMs > nowMs);
    const due = queue.splice(0, firstLate < 0 ? queue.length : firstLate);
    this.timer?.cancel();
    this.timer = queue.length === 0 ? null : this.ports.timers.schedule(Math.ceil(queue[0].dueMs - nowMs), this);
    for (const { batch } of due) this.apply(batch);
  }
}
