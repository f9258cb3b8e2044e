import { randomBytes } from "node:crypto";
import type { Cut, CutSource } from "../admin/backup/cut.ts";
import { counted, formatBytes } from "../core/base/text.ts";
import { durationText } from "../core/server/health/findings.ts";
import { Failure } from "../runtime/failure.ts";
import { type Removal, RepositoryWriter, removeReserve } from "./repository-writer.ts";
import type { Expiry } from "./rounds/expiry.ts";
import type { Service } from "./service.ts";
import { type BackupStore, PlaceFull, RESERVE } from "./store.ts";

/** The reserve's bytes are random, so that they do not compress. */
const RESERVE_BYTES = 64 * 1024;
/** Time between two attempts to free a full place, in ms. */
const FREEING_MS = 10_000;
/** Delay of the removals by a slow clock that is worth a warning, in ms. */
const MAX_LAG_MS = 300_000;

export interface RoomOptions {
  readonly source: CutSource;
  readonly store: BackupStore;
  readonly service: Service;
  /** Infinite to remove no moment. */
  readonly keepMs: number;
}

/** Keeps space free in the place of a continuous backup. */
export class Room {
  private readonly options: RoomOptions;
  private readonly clusterId: string;
  private readonly startMs: number;
  private hasReserve = false;
  private freeingDueMs = Number.NEGATIVE_INFINITY;
  /** The bases whose removal the place was too full to record. */
  private unrecorded: readonly number[] = [];

  constructor(options: RoomOptions, clusterId: string) {
    this.options = options;
    this.clusterId = clusterId;
    this.startMs = options.service.monotonicMs();
  }

  /** Stores the reserve, unless it has done so before. */
  async reserve(): Promise<void> {
    try {
      if (!this.hasReserve) await this.options.store.put(RESERVE, randomBytes(RESERVE_BYTES));
      this.hasReserve = true;
    } catch (error) {
      // The rounds report a place that fails, and the next removal tries again.
      if (!(error instanceof Failure)) throw error;
    }
  }

  /** Removes the moments that `--keep-for` gives up at a cut, and the objects that nothing needs. */
  async removeExpired({ earliestMs: nowMs, takenAt }: Cut, isFull = false): Promise<void> {
    const { store, keepMs, service } = this.options;
    if (Number.isFinite(keepMs) && takenAt - nowMs > MAX_LAG_MS)
      service.warn(
        "clock",
        `The clock of this machine or of a broker is ${durationText(Math.round((takenAt - nowMs) / 60_000) * 60_000)} behind. --keep-for goes by that clock, so restore points stay that much longer.`,
      );
    const times = { keepMs, nowMs, takenAt, ...this.doubtOfClock() };
    const reason = { kind: "expiry", ...times, isFull, unrecorded: this.unrecorded } as const;
    const removal = await RepositoryWriter.locked(store, this.clusterId, (writer) => writer.remove(reason));
    const { backups, kept, bytes } = removal;
    this.unrecorded = removal.isUnrecorded ? [...this.unrecorded, ...backups] : [];
    if (backups.length > 0)
      service.say(`Removed the restore points of ${counted(backups.length, "full backup")} (${backups.join(", ")}).`);
    if (isFull && bytes > 0) service.say(`Freed ${formatBytes(bytes)}, because ${store.location} was full.`);
    if (kept.length > 0) service.warn("kept", [...new Set(kept.map(({ detail }) => detail))].join(" "));
    await this.reserve();
  }

  /** Removes what it may after a write has found the place full. No base will be made before that has helped. */
  async free(): Promise<void> {
    const { source, service } = this.options;
    if (service.monotonicMs() < this.freeingDueMs) return;
    this.freeingDueMs = service.monotonicMs() + FREEING_MS;
    try {
      const cut = await source.take();
      if (cut.clusterId === this.clusterId) await this.removeExpired(cut, true);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      service.warn("room", error);
    }
  }

  /** Another Kafka does not tell its time, so only this machine's clock says how old a moment is. */
  private doubtOfClock(): Pick<Expiry, "witnessedMs"> {
    const { source, service } = this.options;
    return source.isForeign ? { witnessedMs: service.monotonicMs() - this.startMs } : {};
  }
}

/** Runs a small write, and repeats it in the space of the reserve if the place is full. Throws `PlaceFull`. */
export async function withReserve<R>(store: BackupStore, write: () => Promise<R>): Promise<R> {
  try {
    return await write();
  } catch (error) {
    if (!(error instanceof PlaceFull)) throw error;
    await removeReserve(store).catch((refusal: unknown) => {
      throw refusal instanceof Failure ? new PlaceFull(error.message, `${refusal.message} ${refusal.advice}`) : refusal;
    });
    return write();
  }
}

/** Explains a removal that `isUnrecorded`. */
export function unrecordedText({ backups }: Pick<Removal, "backups">): string {
  return `The backup location is still too full to record the removal, so the manifest of backup ${backups.join(", ")} counts as missing, and no rotation removes anything. When there is space, run \`holdfast backup remove\` with each such --id.`;
}
