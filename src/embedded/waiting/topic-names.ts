import { findSimilarName } from "../../core/config/similar-name.ts";

/** Returns the topic whose name differs from `topic` as by a typing error; null if there is none. */
export function misspellingOf(topic: string, topics: readonly { readonly name: string | null }[]): string | null {
  const letters = (name: string): string => name.replace(/\d+/g, "");
  // Tests often number their topics, and short names are all similar.
  const candidates = topics
    .map(({ name }) => name ?? "")
    .filter((name) => letters(name) !== letters(topic) && Math.max(name.length, topic.length) > 4);
  return findSimilarName(topic, candidates);
}
