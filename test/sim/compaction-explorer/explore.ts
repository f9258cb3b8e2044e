import { range, read, tableOf } from "./history.ts";
import { type Copy, firstWorld, type Rules, type Search, Steps, type World } from "./steps.ts";

export interface Outcome {
  readonly states: number;
  /** The shortest path to a violation, and the violation; null if there is none. */
  readonly violation: string | null;
}

/** Offsets have three bits, so a history has at most seven records. */
function codeOf({ records, end, state }: Copy): number {
  return (
    (records << 12) | (end << 9) | (state.cleanBelow << 6) | (state.forgottenBelow << 3) | state.markersForgottenBelow
  );
}

/** Followers are interchangeable. */
function keyOf({ replicas, reader, faultsLeft }: World): string {
  const [leader, ...followers] = replicas.map(
    (each) => codeOf(each) * 16 + each.releasedBelow * 2 + Number(each.hasOneSource),
  );
  return `${leader} ${followers.sort((a, b) => a - b)} ${codeOf(reader)} ${faultsLeft}`;
}

function checkerFor({ history, faults, reader: kind }: Search): (world: World) => string | null {
  const { length } = history;
  const tables = Array.from({ length: 1 << length }, (_, records) => tableOf(history, records));
  const views = tables.map((table, records) =>
    read(history, records).open.length > 0 ? "an open transaction" : table,
  );
  const truth = tables[range(0, length)];
  return ({ replicas, reader, faultsLeft }) => {
    const complete = replicas.filter(({ end }) => end === length);
    for (const { records } of complete)
      if (views[records] !== truth) return `a replica that may lead has ${views[records]}`;
    // A restore and an undo end the transactions that are left open.
    const seen = (kind === "backup" ? tables : views)[reader.records];
    if (reader.end === length && seen !== truth) return `the ${kind} has ${seen}`;
    if (faults.includes("old disk") && !faultsLeft.includes("old disk")) return null;
    for (const first of complete) {
      for (const second of complete) {
        for (let offset = 1; offset < length; offset++) {
          const table = tables[(first.records & range(0, offset)) | (second.records & range(offset, length))];
          if (table !== truth) return `an undo that changes its source at ${offset} has ${table}`;
        }
      }
    }
    return null;
  };
}

/** Visits every state that the search can reach, breadth first. Only violations that match `wanted` count. */
export function explore(search: Search, rules: Rules, wanted = /./): Outcome {
  const [steps, check] = [new Steps(search, rules), checkerFor(search)];
  const first = firstWorld(search);
  const seen = new Set([keyOf(first)]);
  for (let level = [{ world: first, path: search.history.join(" ") }]; level.length > 0;) {
    const visiting = level;
    level = [];
    for (const { world, path } of visiting) {
      for (const [name, next] of steps.from(world)) {
        const key = keyOf(next);
        if (seen.has(key)) continue;
        seen.add(key);
        const violation = check(next);
        if (violation !== null && wanted.test(violation))
          return { states: seen.size, violation: `${path}\n${name}\n${violation}` };
        level.push({ world: next, path: `${path}\n${name}` });
      }
    }
  }
  return { states: seen.size, violation: null };
}
