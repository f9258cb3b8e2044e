const MAX_DISTANCE = 2;

/** Returns the known name that the user probably meant, or null if none is similar. */
export function findSimilarName(name: string, known: Iterable<string>, maxDistance = MAX_DISTANCE): string | null {
  let best: string | null = null;
  let bestDistance = maxDistance + 1;
  for (const candidate of known) {
    if (Math.abs(candidate.length - name.length) >= bestDistance || !sharesPart(name, candidate, bestDistance))
      continue;
    const distance = editDistance(name, candidate, bestDistance);
    if (distance < bestDistance) {
      best = candidate;
      bestDistance = distance;
    }
  }
  return best;
}

/** Returns whether `name` contains one of `count` parts of `candidate`, as it must after fewer edits than that. */
function sharesPart(name: string, candidate: string, count: number): boolean {
  const size = candidate.length / count;
  for (let i = 0; i < count; i++)
    if (name.includes(candidate.slice(Math.floor(i * size), Math.floor((i + 1) * size)))) return true;
  return false;
}

/**
 * Returns the Levenshtein distance: the minimum number of characters to insert, delete or replace.
 * May return `limit` instead of a larger distance.
 */
function editDistance(from: string, to: string, limit: number): number {
  let previous = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let i = 1; i <= from.length; i++) {
    const row = [i];
    for (let j = 1; j <= to.length; j++) {
      const replaced = previous[j - 1] + (from[i - 1] === to[j - 1] ? 0 : 1);
      row.push(Math.min(replaced, previous[j] + 1, row[j - 1] + 1));
    }
    if (row.every((distance) => distance >= limit)) return limit;
    previous = row;
  }
  return previous[to.length];
}

/** Returns why a misspelling of `name` stops the start. */
export function misspellingReason(name: string, risk: "lose" | "expose"): string {
  return `unknown config, and ignoring it could ${risk} data; use ${name} instead, or remove it`;
}
