// Sorts the rows of a table. The sort order is a string, because pages store it in their URL.

/**
 * Name of the sorted column, with a leading `-` for descending order; undefined for the original
 * order.
 */
export type Sort = string | undefined;

/**
 * Sorts rows by `keyOf`. Rows with a null key come last, and rows with equal keys keep their order.
 */
export function sortRows<T>(rows: readonly T[], keyOf: (row: T) => string | number | null, isDescending: boolean): T[] {
  const sign = isDescending ? -1 : 1;
  const keyed = rows.map((row) => ({ row, key: keyOf(row) }));
  keyed.sort((a, b) => {
    if (a.key === b.key) return 0;
    if (a.key === null) return 1;
    if (b.key === null) return -1;
    return a.key < b.key ? -sign : sign;
  });
  return keyed.map(({ row }) => row);
}

/**
 * Returns the sort order after a click on the header of `column`. The first click sorts numbers in
 * descending order and names in ascending order. The second click reverses the order, and the third
 * restores the original order.
 */
export function nextSort(sort: Sort, column: string, isNumber: boolean): Sort {
  const [first, second] = isNumber ? [`-${column}`, column] : [column, `-${column}`];
  if (sort === first) return second;
  return sort === second ? undefined : first;
}

/** Returns the groups that have members, and then the others. */
export function liveFirst<T extends { readonly state: string }>(groups: readonly T[]): T[] {
  return groups.toSorted((a, b) => Number(a.state === "Empty") - Number(b.state === "Empty"));
}

/** Returns whether `text` contains every word of `query`, in any order and case. */
export function hasWords(text: string, query: string): boolean {
  const lower = text.toLowerCase();
  return query
    .toLowerCase()
    .split(/\s+/)
    .every((word) => lower.includes(word));
}
