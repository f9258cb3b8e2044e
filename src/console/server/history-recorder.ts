import type { Admin } from "../../admin/admin.ts";
import type { ScheduledCall } from "../../admin/client/client-runtime.ts";
import { fetchProgress } from "../../admin/groups/group-lags.ts";
import { Failure } from "../../runtime/failure.ts";
import { LagHistory } from "../lag-history.ts";
import { HISTORY_MS, type Throughput } from "../shapes.ts";
import { MIN_SAMPLE_GAP_MS, ThroughputHistory } from "../throughput-history.ts";
import { sumEndOffsetsByTopic } from "./end-offsets.ts";
import { groupsToMeasure, listKnownGroups } from "./groups.ts";
import { LastKnown } from "./last-known.ts";
import type { Target } from "./target.ts";

const MIN_PAUSE_MS = 5_000;
/** Ratio of a pause to the duration of the preceding round, so that large clusters are sampled less often. */
const PAUSE_FACTOR = 20;
const MAX_PAUSE_MS = 60_000;

/** Samples a cluster's end offsets and lag in the background, so that charts and rates have a history. */
export class HistoryRecorder {
  readonly lags = new LagHistory();
  readonly lastKnown: LastKnown;
  private readonly rates = new ThroughputHistory();
  private readonly target: Target;
  private timer: ScheduledCall | null = null;
  private endsRead: { readonly at: number; readonly done: Promise<void> } | null = null;
  /** Unexpected error of a round. Throwing it there would end the process, and with it a local cluster. */
  private defect: unknown = null;
  private isClosed = false;

  constructor(target: Target) {
    this.target = target;
    this.lastKnown = new LastKnown(target);
    target.onClose.add(() => {
      this.isClosed = true;
      this.timer?.cancel();
    });
  }

  /** Starts sampling, unless it has started already. */
  start(): void {
    if (this.timer === null) this.schedule(MIN_PAUSE_MS);
  }

  /** Returns the throughput up to now. Throws a `Failure` if no broker responds. */
  async throughput(isShown = (_topic: string): boolean => true): Promise<Throughput> {
    const { defect } = this;
    this.defect = null;
    if (defect !== null) throw defect;
    await this.target.ask((admin) => this.sampleEnds(admin));
    return this.rates.reportOf(isShown);
  }

  private schedule(pauseMs: number): void {
    if (!this.isClosed) this.timer = this.target.runtime.later(pauseMs, () => void this.round(), false);
  }

  private async round(): Promise<void> {
    const { runtime } = this.target;
    const beganMs = runtime.wallMs();
    let sampledMs: number | undefined;
    try {
      await this.target.ask(async (admin) => {
        await this.sampleEnds(admin);
        const groups = await fetchProgress(admin, groupsToMeasure((await listKnownGroups(admin)).groups));
        for (const { group, partitions, problem } of groups)
          if (problem === null) this.lags.add(group, runtime.wallMs(), partitions);
      });
      sampledMs = runtime.wallMs();
      await this.lastKnown.refresh();
    } catch (error) {
      // The history has a gap then. Pages send the same requests, and show their errors.
      if (!(error instanceof Failure)) this.defect = error;
    }
    this.lags.expire(beganMs - HISTORY_MS);
    const tookMs = (sampledMs ?? runtime.wallMs()) - beganMs;
    this.schedule(Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, tookMs * PAUSE_FACTOR)));
  }

  /** Samples the end offsets. Callers that come at about the same time share one sample. */
  private sampleEnds(admin: Admin): Promise<void> {
    const at = admin.runtime.wallMs();
    if (this.endsRead === null || Math.abs(at - this.endsRead.at) >= MIN_SAMPLE_GAP_MS) {
      const done = sumEndOffsetsByTopic(admin).then((ends) => this.rates.add(admin.runtime.wallMs(), ends));
      this.endsRead = { at, done };
    }
    return this.endsRead.done;
  }
}
