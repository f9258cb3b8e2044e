/** Number of records that must agree before they count as a rule. */
export const REPEATS = 3;
/** Largest share of the records that may have more outputs than the rule gives them. */
const MAX_SURPLUS_SHARE = 0.4;

/**
 * Finds the rule by which a program filters or splits its records. Keys, templates and topics take turns by id, so any
 * rule that depends on them, or on a remainder of the id, repeats with some period. Returns the number of outputs for
 * each remainder of the id, or null if no period explains the counts. Duplicates are allowed, but gaps are not.
 */
export function learnPattern(counts: ReadonlyMap<number, number>): number[] | null {
  let best: number[] | null = null;
  let leastSurplus = counts.size * MAX_SURPLUS_SHARE;
  for (let period = 1; period * REPEATS <= counts.size; period++) {
    const classes = Array.from({ length: period }, (): number[] => []);
    for (const [id, count] of counts) classes[id % period].push(count);
    const pattern = classes.map((each) => Math.min(...each));
    const surplus = [...counts].filter(([id, count]) => count > pattern[id % period]);
    if (surplus.length >= leastSurplus || surplus.some(([id]) => pattern[id % period] === 0)) continue;
    [best, leastSurplus] = [pattern, surplus.length];
  }
  return best;
}
