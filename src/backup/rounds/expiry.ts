import { deletionText, type Kept, type RotationScope } from "../rotation.ts";
import { type Chain, ROUNDS_PER_FOLDER, roundFolder, roundNumberOf, type Span } from "./round.ts";
import { isOutage, type Timeline } from "./timeline.ts";

/** The limit of `--keep-for`, and the time at which it applies. */
export interface Expiry {
  readonly keepMs: number;
  readonly nowMs: number;
  /** Present if one clock has dated the moments: how long the writer has been running, on its monotonic clock. */
  readonly witnessedMs?: number;
}

/**
 * Returns which bases `--keep-for` gives up. The last chain with a complete moment before that time replaces them, so
 * an outage of any length removes nothing that is newer.
 */
export function expiryScope(timeline: Timeline, { keepMs, nowMs, witnessedMs }: Expiry): RotationScope {
  const { head } = timeline;
  const live = witnessedMs === undefined ? timeline.live : withoutOutages(timeline, nowMs, witnessedMs);
  const horizonMs = nowMs - keepMs;
  const isIntact = head.damage === null && head.mark === null;
  const covering = live.findLast(({ spans }) => spans.some(({ from, isComplete }) => isComplete && from <= horizonMs));
  const anchor = isIntact ? (covering?.base ?? 0) : 0;
  const chains = new Map(live.map((chain) => [chain.base, chain]));
  const isOld = (id: number): boolean => (chains.get(id)?.spans ?? []).every(({ to }) => to <= horizonMs);
  // If one clock has dated a base, that date proves nothing. The base is older than its moments, and than the anchor.
  const isDue = (takenAt: number): boolean => witnessedMs !== undefined || takenAt <= horizonMs;
  return {
    mayGo: ({ id, isBase, takenAt }) => isBase === true && id < anchor && isDue(takenAt) && isOld(id),
    mayReplace: ({ id }) => id === anchor,
    held(id): Kept | null {
      const hold = chains.get(id)?.hold ?? null;
      if (hold === null || (hold.until !== null && hold.until <= nowMs)) return null;
      return { id, reason: "deleted", detail: deletionText({ id, ...hold }) };
    },
  };
}

/**
 * Returns the live chains, with their times moved so that they age only while rounds were written, or while this writer
 * has waited for the next. With one clock, an outage cannot be told from a step of that clock.
 */
function withoutOutages({ live, head }: Timeline, nowMs: number, witnessedMs: number): Chain[] {
  let [laterMs, shiftMs] = [nowMs, 0];
  let counted = (pauseMs: number): number => Math.min(pauseMs, witnessedMs);
  const move = (span: Span): Span => {
    const pauseMs = laterMs - span.to;
    shiftMs += pauseMs - counted(Math.max(0, pauseMs));
    [laterMs, counted] = [span.from, (ms) => (isOutage(ms, head.round?.intervalMs ?? 0) ? 0 : ms)];
    return { ...span, from: span.from + shiftMs, to: span.to + shiftMs };
  };
  const chains = live.toReversed().map((chain) => {
    const { hold } = chain;
    const spans = chain.spans.toReversed().map(move).reverse();
    return { ...chain, spans, hold: hold?.until ? { ...hold, until: hold.until + Math.max(0, shiftMs) } : hold };
  });
  return chains.reverse();
}

/** Returns the sizes of the objects that no other chain needs, in the folders of the chains of the `swept` bases. */
export async function unusedRounds(
  { chains, rounds }: Timeline,
  swept: readonly number[],
): Promise<Map<string, number>> {
  const others = chains.filter(({ base }) => !swept.includes(base));
  const isUnused = (number: number): boolean =>
    number < (chains.at(-1)?.first ?? 0) && !others.some(({ first, last }) => first <= number && number <= last);
  const unused = new Map<string, number>();
  for (const { first, last } of chains.filter(({ base }) => swept.includes(base))) {
    for (let at = first - (first % ROUNDS_PER_FOLDER); at <= last; at += ROUNDS_PER_FOLDER) {
      for (const [name, size] of await rounds.repository.store.list(roundFolder(at)))
        if (isUnused(roundNumberOf(name))) unused.set(name, size);
    }
  }
  return unused;
}
