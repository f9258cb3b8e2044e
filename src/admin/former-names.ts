/**
 * Returns `report` with some fields duplicated under their former names, because programs written
 * for earlier releases expect those names in the JSON output. `names` maps each former name to the
 * current one.
 */
export function withFormerNames<T extends object>(report: T, names: Readonly<Record<string, keyof T>>): T {
  const former = Object.entries(names).map(([name, current]) => [name, report[current]]);
  return { ...report, ...Object.fromEntries(former) };
}
