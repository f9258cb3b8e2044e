import type { Admin } from "../../admin/admin.ts";
import type { Cut, CutLog } from "../../admin/backup/cut.ts";
import { instantOf } from "../../admin/backup/log-copy.ts";
import { type LogReader, OutdatedCut } from "../../admin/backup/log-reader.ts";
import { keyOf, type LogName } from "../../admin/backup/manifest.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import { inParallel } from "../parallel.ts";
import type { LogTail } from "./log-tail.ts";
import type { Parts } from "./parts.ts";

const MAX_PASSES = 8;
const PASS_PAUSE_MS = 100;
const PARALLEL_LEADERS = 4;
/** A leader responds without records while it loads them from a remote store. */
const EMPTY_RESPONSES = { limit: 40, pauseMs: 50 } as const;

export interface RoundReading {
  readonly cut: Cut;
  /** The tails of the cut's logs, followed by those of its offline partitions. */
  readonly tails: readonly LogTail[];
  readonly flaw: string | null;
}

/** Reads the new batches of all logs, with a few requests to each leader. */
export class RoundReader {
  /** Whether the cluster has been out of sight, so that even the logs that seem unchanged must be compared. */
  isInDoubt = true;
  private readonly admin: Admin;
  private readonly reader: LogReader;
  private readonly takeCut: () => Promise<Cut>;
  /** The logs that the previous round could not read. They do not delay the next one. */
  private unreadable = new Set<string>();

  constructor(admin: Admin, reader: LogReader, takeCut: () => Promise<Cut>) {
    this.admin = admin;
    this.reader = reader;
    this.takeCut = takeCut;
  }

  /** Takes cuts until the logs match one. A removed record may have been replaced by one beyond a cut, but not the next. */
  async read(newTail: (name: LogName) => LogTail, parts: Parts): Promise<RoundReading> {
    const { runtime } = this.admin;
    const started = new Map<string, LogTail>();
    const tailOf = (name: LogName): LogTail => {
      const tail = started.get(keyOf(name)) ?? newTail(name);
      started.set(keyOf(name), tail);
      return tail;
    };
    for (let pass = 1; ; await runtime.pause((pass++ - 1) * PASS_PAUSE_MS)) {
      const cut = await this.takeCut();
      const jobs = cut.logs.map((log) => ({ log, tail: tailOf(log) }));
      for (const { log, tail } of jobs)
        if (log.batches !== undefined) tail.replace(log, log.batches, parts);
        else
          tail.aim(
            log,
            instantOf(this.admin),
            this.isInDoubt || tail.problem !== null || this.unreadable.has(keyOf(log)),
          );
      this.isInDoubt = false;
      const byLeader = [...Map.groupBy(jobs, ({ log }) => log.leader).values()];
      await inParallel(byLeader, PARALLEL_LEADERS, (own) => this.readFromLeader(own, parts));
      const open = jobs.filter(({ tail }) => tail.needsAnotherCut);
      const isHopeless = open.every(({ log, tail }) => tail.problem !== null && this.unreadable.has(keyOf(log)));
      if (!isHopeless && pass < MAX_PASSES) continue;
      this.unreadable = new Set(open.map(({ log }) => keyOf(log)));
      const tails = [...cut.logs, ...cut.offline].map(tailOf);
      for (const tail of tails) tail.settle();
      const flaws = open.map(({ log, tail }) => tail.problem ?? `${nameOf(log)} was compacted faster than it was read`);
      return { cut, tails, flaw: cut.flaw ?? flaws.at(0) ?? null };
    }
  }

  private async readFromLeader(jobs: readonly { log: CutLog; tail: LogTail }[], parts: Parts): Promise<void> {
    const { runtime } = this.admin;
    const fetch = this.reader.fetcherFrom(jobs[0].log.leader);
    for (let empty = 0; ; await parts.drain()) {
      const open = jobs.flatMap((job) =>
        job.tail.fetchOffset === null ? [] : { ...job, offset: job.tail.fetchOffset },
      );
      if (open.length === 0) return;
      const batchesOf = await fetch(open);
      let hasProgress = false;
      for (const { log, tail, offset } of open) {
        try {
          if (tail.take(log, batchesOf(log), parts, instantOf(this.admin))) hasProgress = true;
          else if (empty >= EMPTY_RESPONSES.limit) tail.problem = `${nameOf(log)} had no records at offset ${offset}`;
        } catch (error) {
          if (!(error instanceof Failure || error instanceof OutdatedCut)) throw error;
          tail.problem = error.message.replace(/\.$/, "");
        }
      }
      empty = hasProgress ? 0 : empty + 1;
      if (!hasProgress) await runtime.pause(EMPTY_RESPONSES.pauseMs);
    }
  }
}
