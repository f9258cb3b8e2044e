import { dropOldest } from "../feed/committed-changes.ts";

const FREE_FAILURES = { user: 3, address: 20 } as const;
const FIRST_DELAY_MS = 1_000;
const MAX_DELAY_MS = 60_000;
const FORGET_MS = 900_000;
const MAX_ENTRIES = 10_000;

type Kind = keyof typeof FREE_FAILURES;
type Source = Readonly<Record<Kind, string>>;

const KINDS: readonly Kind[] = ["user", "address"];

/** Slows down the guessing of passwords, both for one user and from one address. */
export class LoginThrottle {
  private readonly failures = new Map<string, { count: number; atMs: number; readonly previousMs: number }>();

  /**
   * Returns how long the attempt must wait, in ms. If it need not, it counts as a failure until `forgive` is called,
   * so that parallel attempts gain nothing.
   */
  admit(source: Source, nowMs: number): number {
    const entries = KINDS.map((kind) => {
      const key = `${kind} ${source[kind]}`;
      const known = this.failures.get(key);
      const { count, atMs } = known !== undefined && nowMs - known.atMs < FORGET_MS ? known : { count: 0, atMs: 0 };
      const excess = count - FREE_FAILURES[kind];
      return {
        key,
        count,
        atMs,
        waitMs: excess < 0 ? 0 : atMs + Math.min(MAX_DELAY_MS, FIRST_DELAY_MS * 2 ** excess) - nowMs,
      };
    });
    const waitMs = Math.max(...entries.map((each) => each.waitMs));
    if (waitMs > 0) return waitMs;
    for (const { key, count, atMs } of entries) {
      this.failures.delete(key);
      this.failures.set(key, { count: count + 1, atMs: nowMs, previousMs: atMs });
      dropOldest(this.failures, MAX_ENTRIES);
    }
    return 0;
  }

  /** Takes back an attempt that was not a wrong password. */
  forgive(source: Source): void {
    for (const kind of KINDS) {
      const known = this.failures.get(`${kind} ${source[kind]}`);
      if (known === undefined) continue;
      known.count--;
      known.atMs = known.previousMs;
    }
  }
}
