import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { Engine } from "./engine.ts";
import type { BrokerPlan, ClusterPlan } from "./plan.ts";

/**
 * Formats the empty log directories of a cluster's brokers. Formatting runs never overlap, even if
 * several brokers are wiped at the same time.
 */
export class BrokerDirectories {
  private readonly plan: ClusterPlan;
  private readonly engine: Pick<Engine, "format">;
  private readonly removals = new Set<Promise<void>>();
  private lastRun: Promise<void> = Promise.resolve();

  constructor(plan: ClusterPlan, engine: Pick<Engine, "format">) {
    this.plan = plan;
    this.engine = engine;
  }

  /** Formats empty directories. Call this before starting a wiped broker. */
  format(): Promise<void> {
    // The runs must not overlap, because an engine rejects a directory that another run has just
    // formatted.
    const run = this.lastRun.then(() => this.formatMissing());
    this.lastRun = run.catch(() => undefined);
    return run;
  }

  /** Deletes a broker's data. The broker must not be running. */
  async deleteData({ dataDir }: BrokerPlan): Promise<void> {
    const removal = rm(dataDir, { recursive: true, force: true, maxRetries: 5 });
    this.removals.add(removal);
    try {
      await removal;
    } finally {
      this.removals.delete(removal);
    }
    await this.format();
  }

  private async formatMissing(): Promise<void> {
    // A directory that is being deleted may already look empty.
    await Promise.allSettled(this.removals);
    const empty = this.plan.brokers.filter((broker) => !existsSync(join(broker.dataDir, "meta.properties")));
    await this.engine.format(this.plan, empty);
  }
}
