import type { LogContext } from "../log-context.ts";
import type { LogDirectory } from "./log-directory.ts";

/**
 * Notes the broker's epoch in its directories, so that the next run can tell the controller that it has lost nothing.
 *
 * Apache Kafka sends the previous epoch (KIP-966) only after a clean stop, so a killed broker leaves the ISR and ELR
 * although the page cache has all its writes. We also send it if the machine has not rebooted, or if every write was
 * synced. A run that ends before it registers passes on the epoch that it found. Otherwise a broker that is started and
 * stopped during an outage would lose its place, and a partition could wait although a complete replica runs. The epoch
 * only keeps a replica eligible: after an unclean stop, it is still compared with another before it leads.
 */
export class BrokerEpochs {
  private readonly context: LogContext;
  private readonly directories: readonly LogDirectory[];
  /**
   * Whether the directories note that every write is followed by a sync. A run begins with the note of the previous
   * one, because it may yet learn that its cluster does not sync.
   */
  alwaysFlushed: boolean;
  private current = -1;

  constructor(context: LogContext, directories: readonly LogDirectory[]) {
    this.context = context;
    this.directories = directories;
    this.alwaysFlushed = context.flushAfterWrite && directories.every((each) => !each.online || each.hasAlwaysSynced);
  }

  /**
   * Broker epoch of the previous run, which is sent as PreviousBrokerEpoch; −1 if unknown.
   * See `DirectoryVerdict.keepsBrokerEpoch`.
   */
  get previous(): number {
    const opened = this.directories.filter(({ id }) => id !== "");
    const epochs = new Set(opened.map((directory) => directory.previousBrokerEpoch));
    return epochs.size === 1 ? opened[0].previousBrokerEpoch : -1;
  }

  /** Epoch that the controller associates with the data: the previous run's, until the broker registers. */
  get known(): number {
    return this.current >= 0 ? this.current : this.previous;
  }

  onRegistered(brokerEpoch: number): void {
    this.current = brokerEpoch;
    this.write(brokerEpoch);
  }

  /**
   * Records that this run syncs every write, if it has done so. After a power loss, the broker then knows that it has
   * lost nothing. Call this method once the node knows the cluster's setting.
   */
  recordIfAlwaysFlushed(): void {
    if (this.alwaysFlushed || !this.context.flushAfterWrite || this.context.hasUnflushedAppends) return;
    this.alwaysFlushed = true;
    if (this.current >= 0) this.write(this.current);
  }

  onSyncsEnded(): void {
    if (!this.alwaysFlushed) return;
    this.alwaysFlushed = false;
    if (this.known >= 0) this.write(this.known);
  }

  private write(brokerEpoch: number): void {
    for (const directory of this.directories)
      if (directory.online) directory.writeBrokerEpoch(brokerEpoch, this.alwaysFlushed);
  }
}
