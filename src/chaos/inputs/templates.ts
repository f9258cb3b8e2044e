// Puts ids into input records, and finds them again in outputs.

import { PARTITIONERS } from "../../admin/records/partitioners.ts";

/** The first id. All ids have nine digits, so that they fit an int32 and stand out in any output. */
export const FIRST_ID = 731_000_001;
/** Number of partitions of the input and output topics. */
export const PARTITIONS = 2;
/** Number of values that `{{key}}` takes. */
export const KEYS = 4;
const MAX_KEY_NUMBER = 1000;

export function render(template: string, id: number, key: number): string {
  const values: Record<string, string> = { id: String(id), marker: `id-${id}-x`, key: String(key) };
  return template.replace(/\{\{(id|marker|key)\}\}/g, (_, name: string) => values[name]);
}

/** Returns the distinct ids in a text. Digits within a longer number, such as a timestamp, are not an id. */
export function idsIn(text: string): number[] {
  return [...new Set(Array.from(text.matchAll(/(?<!\d)0*(731\d{6})(?!\d)/g), ([, id]) => Number(id)))];
}

/**
 * Returns four values for `{{key}}`. The common partitioners send the first two keys to partition 0
 * and the others to partition 1, so that each input partition can reach both output partitions.
 */
export function chooseKeys(template: string): number[] {
  const byPartition: number[][] = [[], []];
  for (let key = 1; key <= MAX_KEY_NUMBER; key++) {
    const bytes = Buffer.from(render(template, FIRST_ID, key));
    const [partition, ...others] = Object.values(PARTITIONERS).map((hash) => hash(bytes, PARTITIONS));
    if (others.every((other) => other === partition) && byPartition[partition].length < 2)
      byPartition[partition].push(key);
    if (byPartition.flat().length === KEYS) return byPartition.flat();
  }
  return [1, 2, 3, 4];
}
