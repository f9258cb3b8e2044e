import type { Admin } from "../../admin/admin.ts";
import type { OffsetRange } from "../../admin/reports.ts";
import { offsetsText } from "../../core/base/offset-ranges.ts";
import { Failure } from "../../runtime/failure.ts";
import { note } from "./output.ts";

/** Reports the offsets that a reader did not find, unless compaction explains them. */
export class GapNotes {
  private readonly admin: Admin;
  private readonly topic: string;
  /** The topic's config is requested at the first gap, because most topics have no gaps. */
  private isCompacted: Promise<boolean> | null = null;
  private hasReported = false;

  constructor(admin: Admin, topic: string) {
    this.admin = admin;
    this.topic = topic;
  }

  add(partition: number, range: OffsetRange, isDeleted = false): void {
    const report = (): void => {
      this.hasReported = true;
      note(`Skipped ${offsetsText([range])} of ${this.topic}-${partition}: no longer in the log.`);
    };
    if (isDeleted) report();
    else {
      this.isCompacted ??= this.fetchIsCompacted();
      void this.isCompacted.then((isCompacted) => isCompacted || report());
    }
  }

  /** Waits until all gaps have been reported. Returns whether there were any. */
  async flush(): Promise<boolean> {
    await this.isCompacted;
    return this.hasReported;
  }

  private async fetchIsCompacted(): Promise<boolean> {
    const { topicConfigs } = await import("../../admin/topics/topic-configs.ts");
    try {
      const policy = (await topicConfigs(this.admin, [this.topic], "cleanup.policy")).get(this.topic);
      return policy?.includes("compact") ?? true;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      // Without the config, a note for each gap could flood the terminal.
      return true;
    }
  }
}
