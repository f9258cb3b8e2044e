import { describeWork } from "../../base/containment.ts";
import type { Clock, FailureSink, Logger, Work } from "../../ports/index.ts";
import { durationText, type Finding, finding } from "./findings.ts";

export const RUNBOOK = "docs/guide/crashes.md";
/** Number of jobs that are remembered, and of those that are reported at a time. One bug can affect every partition. */
const MAX_JOBS = 1000;
const MAX_REPORTED = 10;
/** A job that fails twice within this time is still failing, and is logged only once. In ms. */
const REPEAT_MS = 60_000;
/** Maximum length of a text that may contain a client's input. */
const MAX_TEXT = 400;

interface FailedJob {
  readonly description: string;
  readonly error: string;
  readonly lastMs: number;
  readonly isRepeated: boolean;
}

/** Logs the errors that a node has contained, and turns them into findings. */
export class FailedJobs implements FailureSink {
  private readonly clock: Clock;
  private readonly logger: Logger;
  private readonly formatStack: (stack: string) => string;
  /** The jobs, in the order of their last failures. */
  private readonly jobs = new Map<string, FailedJob>();
  /** Keys of the jobs that were logged since `sinceMs`. */
  private logged = { keys: new Set<string>(), sinceMs: Number.NEGATIVE_INFINITY };

  constructor({ clock, logger }: { clock: Clock; logger: Logger }, formatStack = (stack: string): string => stack) {
    this.clock = clock;
    this.logger = logger;
    this.formatStack = formatStack;
  }

  add(work: Work, thrown: unknown): void {
    const { job, topic, partition, offset } = work;
    const key = `${job} ${topic} ${partition}`;
    const nowMs = this.clock.monotonicMs();
    const known = this.jobs.get(key);
    const [description, error] = [describeWork(work), String(thrown)].map((text) => text.slice(0, MAX_TEXT));
    const isRepeated = known !== undefined && nowMs - known.lastMs < REPEAT_MS;
    this.jobs.delete(key);
    this.jobs.set(key, { description, error, isRepeated, lastMs: nowMs });
    const [oldest] = this.jobs.keys();
    if (this.jobs.size > MAX_JOBS) this.jobs.delete(oldest);
    if (nowMs - this.logged.sinceMs >= REPEAT_MS) this.logged = { keys: new Set(), sinceMs: nowMs };
    if (this.logged.keys.has(key) || this.logged.keys.size >= MAX_REPORTED) return;
    this.logged.keys.add(key);
    const stack = thrown instanceof Error ? this.formatStack(thrown.stack ?? "") : "";
    const fields = { processing: description, topic, partition, offset, error, runbook: RUNBOOK, stack };
    this.logger.error("A job failed because of a bug in Holdfast, but the node continues. Please report it.", fields);
  }

  /** Yields a finding for the latest jobs that are failing, or have failed within `windowMs`. */
  *findings(id: number, windowMs: number): Iterable<Finding> {
    for (const { description, error, lastMs, isRepeated } of [...this.jobs.values()].slice(-MAX_REPORTED)) {
      const ageMs = this.clock.monotonicMs() - lastMs;
      const subject = `On node ${id}, the ${description}`;
      if (isRepeated && ageMs < REPEAT_MS)
        yield finding("job-failing", id, `${subject} keeps failing because of a bug: ${error}. See ${RUNBOOK}.`);
      else if (ageMs < windowMs)
        yield finding(
          "job-failed",
          id,
          `${subject} failed ${durationText(ageMs)} ago because of a bug: ${error}. See ${RUNBOOK}.`,
        );
    }
  }
}
