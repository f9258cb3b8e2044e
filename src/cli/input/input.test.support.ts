import type { SeededRandom } from "../../core/base/random.ts";

/** Reads an input to its end, and returns the elements of all batches. */
export async function allOf<T>(batches: AsyncIterable<readonly T[]>): Promise<T[]> {
  const all: T[] = [];
  for await (const batch of batches) all.push(...batch);
  return all;
}

/** Yields the given chunks as an input stream. */
export async function* inputOf(...chunks: readonly (string | Uint8Array)[]): AsyncGenerator<Uint8Array> {
  for (const chunk of chunks) yield typeof chunk === "string" ? new TextEncoder().encode(chunk) : chunk;
}

/** Splits bytes into chunks of random length. */
export function cut(bytes: Uint8Array, random: SeededRandom, longest = 5): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const next = at + 1 + random.below(longest);
    chunks.push(bytes.subarray(at, next));
    at = next;
  }
  return chunks;
}
