// Chooses the groups whose lag is requested next. The server enforces the same limit on groups per
// request as the page.

/** Maximum number of groups per request. */
export const MAX_GROUPS_PER_ROUND = 40;
/** Age at which the lag of a visible group is refreshed, in ms. */
export const LAG_REFRESH_MS = 3_000;
/**
 * Age at which the lag of a hidden group is refreshed, in ms. The lag of hidden groups is needed
 * only for sorting.
 */
export const HIDDEN_LAG_REFRESH_MS = 30_000;

/**
 * Returns up to `MAX_GROUPS_PER_ROUND` groups whose lag is missing or out of date. Visible groups
 * come before those in `others`; within each list, the least recently refreshed group comes first.
 * `requestedAt` contains the time of each group's last request, in ms.
 */
export function nextRound<T extends { readonly group: string }>(
  now: number,
  requestedAt: ReadonlyMap<string, number>,
  visible: readonly T[],
  others: readonly T[],
): T[] {
  const lastRequestOf = ({ group }: T): number => requestedAt.get(group) ?? Number.NEGATIVE_INFINITY;
  const dueOf = (groups: readonly T[], maxAgeMs: number): T[] =>
    groups
      .filter((each) => now - lastRequestOf(each) >= maxAgeMs)
      .sort((a, b) => lastRequestOf(a) - lastRequestOf(b) || 0);
  const round = dueOf(visible, LAG_REFRESH_MS).slice(0, MAX_GROUPS_PER_ROUND);
  if (others.length === 0 || round.length === MAX_GROUPS_PER_ROUND) return round;
  const seen = new Set(visible.map(({ group }) => group));
  const rest = dueOf(
    others.filter(({ group }) => !seen.has(group)),
    HIDDEN_LAG_REFRESH_MS,
  );
  return [...round, ...rest.slice(0, MAX_GROUPS_PER_ROUND - round.length)];
}
