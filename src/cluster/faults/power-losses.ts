import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { replaceFileDurably } from "../../runtime/disk/durable-files.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import type { Discarded } from "../../runtime/faults/volatile-disk.ts";
import type { RunningBroker } from "../running-cluster.ts";

/** The result of a power loss on one broker. */
export interface PowerLoss {
  /** Id of the broker. */
  readonly broker: number;
  /** Number of files that were removed, shortened or reverted, because they were not synced. */
  readonly discardedFiles: number;
  /** Number of unsynced bytes in these files. */
  readonly discardedBytes: number;
}

const FILE = "power-losses.json";

/** Returns the report for a broker. `discarded` is null if the broker was down. */
export function powerLossOf(broker: number, discarded: Discarded | null): PowerLoss {
  return { broker, discardedFiles: discarded?.files ?? 0, discardedBytes: discarded?.bytes ?? 0 };
}

/**
 * Counts each broker's injected power losses. The count is part of the broker's boot id, so a
 * persistent cluster keeps it in its data directory.
 */
export class PowerLosses {
  private readonly path: string | null;
  private counts: Record<number, number>;
  /** Brokers that have not started since they lost power. */
  private readonly unstarted = new Set<number>();
  private saving: Promise<void> = Promise.resolve();

  /** `directory` is null if the cluster's data is temporary. */
  constructor(directory: string | null, brokers: readonly RunningBroker[]) {
    for (const { stateListeners } of brokers) {
      stateListeners.add(({ isUp, plan }) => {
        if (isUp) this.unstarted.delete(plan.id);
      });
    }
    this.path = directory === null ? null : join(directory, FILE);
    this.counts = this.path !== null && existsSync(this.path) ? parseCounts(readFileSync(this.path, "utf8")) : {};
  }

  countOf(broker: number): number {
    return this.counts[broker] ?? 0;
  }

  /** Records a power loss of these brokers. Call this before their data is discarded. */
  add(brokers: readonly number[]): Promise<void> {
    for (const id of brokers) this.counts[id] = this.countOf(id) + 1;
    const { path } = this;
    if (path === null) return Promise.resolve();
    // The writes use the same temporary name, so they must not overlap.
    const save = (): Promise<void> => replaceFileDurably(path, `${JSON.stringify(this.counts)}\n`);
    this.saving = this.saving.then(save, save);
    return this.saving;
  }

  /** Called once the brokers that lost power are down. */
  onDown(brokers: readonly number[]): void {
    for (const id of brokers) this.unstarted.add(id);
  }

  /** Forgets all power losses, because the disks of a temporary cluster were replaced. */
  clear(): void {
    this.counts = {};
    this.unstarted.clear();
  }

  /**
   * Throws a `Failure` if a broker has not started since its power loss. A snapshot does not keep
   * boot ids, so the restored broker would not know that it may have lost data.
   */
  requireAllStarted(): void {
    const [id] = this.unstarted;
    if (id === undefined) return;
    const text = `A snapshot cannot be taken while broker ${id} is down after a power loss.`;
    throw new Failure(text, "Restart the broker first.", ExitCode.notReady);
  }
}

/** Parses the file. If it is damaged, the brokers at worst see one more change of their boot ids. */
function parseCounts(text: string): Record<number, number> {
  return Object.fromEntries(Array.from(text.matchAll(/"(\d+)":(\d+)/g), ([, id, count]) => [id, Number(count)]));
}
