import type { ClientRuntime } from "../admin/client/client-runtime.ts";
import type { Failure } from "../runtime/failure.ts";

/** Time after which a lasting problem is reported again, in ms. */
const REPEAT_MS = 300_000;

export type Time = Pick<ClientRuntime, "wallMs" | "monotonicNs" | "later">;

/** What the commands that run until they are stopped have in common. */
export class Service {
  readonly time: Time;
  readonly say: (text: string) => void;
  isStopping = false;
  private readonly sleepers = new Set<() => void>();
  private readonly problems = new Map<string, { readonly text: string; readonly atMs: number }>();

  constructor(time: Time, say: (text: string) => void) {
    this.time = time;
    this.say = say;
  }

  stop(): void {
    this.isStopping = true;
    for (const wake of this.sleepers) wake();
  }

  monotonicMs(): number {
    return this.time.monotonicNs() / 1e6;
  }

  /** Waits for `ms`, or until the service is stopped. */
  async pause(ms: number): Promise<void> {
    if (this.isStopping) return;
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        timer.cancel();
        this.sleepers.delete(wake);
        resolve();
      };
      const timer = this.time.later(Math.max(0, ms), wake);
      this.sleepers.add(wake);
    });
  }

  /** Reports a problem with `subject`, unless it has just been reported. */
  warn(subject: string, problem: Failure | string): void {
    const text = typeof problem === "string" ? problem : `${problem.message} ${problem.advice}`.trim();
    const known = this.problems.get(subject);
    if (known?.text === text && this.monotonicMs() < known.atMs + REPEAT_MS) return;
    this.problems.set(subject, { text, atMs: this.monotonicMs() });
    this.say(text);
  }

  /** Says `text` if `subject` has had a problem. */
  resolve(subject: string, text: string): void {
    if (this.problems.delete(subject)) this.say(text);
  }
}
