import assert from "node:assert/strict";
import { test } from "node:test";
import { combinations } from "../testing/combinations.ts";
import { type CopyFacts, type Fate, fateOf } from "./fate.ts";
import { COPY_KINDS, type CopyKind } from "./retained-copy.ts";

const BOTH = [false, true];
const ALL = combinations<CopyFacts>({
  kind: Object.keys(COPY_KINDS) as CopyKind[],
  isUnreadable: BOTH,
  topic: ["unknown", "healthy", "degraded", "deleted", "erased", "absent"],
  isPurged: BOTH,
  isOverLimit: BOTH,
  isHeld: BOTH,
  space: ["enough", "short", "full"],
});

/** The inputs that have one of these values in each field. */
type Inputs = { readonly [Field in keyof CopyFacts]?: readonly CopyFacts[Field][] };

const LAST = ["set-aside", "stray"] as const;
const OTHERS = ["deleted", "removed", "compacted", "cut-tail", "spare"] as const;
const LIVE = ["healthy", "degraded"] as const;
const WANTED: Inputs = { isPurged: [false], topic: ["unknown", ...LIVE, "deleted", "absent"] };
const CERTAIN: Inputs = { ...WANTED, isHeld: [false], isUnreadable: [false] };
const CALM: Inputs = { ...WANTED, isOverLimit: [false], space: ["enough"] };
const GOES: Fate[] = ["purged", "orphaned", "expired", "gives-way"];

const RULES: Record<string, [Inputs, ...Fate[]]> = {
  "an open log is never erased": [{ kind: ["unassigned"] }, "stays"],
  "nothing remains of an erased topic": [{ kind: [...LAST, ...OTHERS], topic: ["erased"] }, "purged", "orphaned"],
  "a purge erases whatever cannot be a last copy": [{ kind: OTHERS, isPurged: [true] }, "purged"],
  "a purge erases every copy of a healthy partition": [
    { kind: LAST, isPurged: [true], topic: ["healthy"], isHeld: [false] },
    "purged",
  ],
  "a degraded partition keeps a possible last copy": [
    { kind: LAST, topic: ["degraded"], isOverLimit: [false] },
    "stays",
  ],
  "a hold keeps a possible last copy": [{ kind: LAST, topic: WANTED.topic, isHeld: [true] }, "stays"],
  "a possible last copy outlives a full disk and its topic": [{ ...WANTED, kind: LAST, isOverLimit: [false] }, "stays"],
  "a stray log has no limit": [{ ...WANTED, kind: ["stray"] }, "stays"],
  "a hold keeps copies until the disk is full": [{ ...WANTED, isHeld: [true], space: ["enough", "short"] }, "stays"],
  "an unreadable copy stays until the disk is full": [
    { ...WANTED, isUnreadable: [true], space: ["enough", "short"] },
    "stays",
  ],
  "a full disk keeps only possible last copies": [{ kind: OTHERS, space: ["full"] }, ...GOES],
  "copies give way before the alert": [
    { ...CERTAIN, kind: OTHERS, topic: [...LIVE, "deleted"], space: ["short"] },
    ...GOES,
  ],
  "a node without metadata keeps its copies": [{ ...CALM, topic: ["unknown"], space: ["enough", "short"] }, "stays"],
  "a live topic's copies stay within their limits": [{ ...CALM, kind: OTHERS.slice(1), topic: LIVE }, "stays"],
  "copies expire beyond their limits": [
    { ...CERTAIN, kind: [...OTHERS.slice(1), "set-aside"], topic: LIVE, isOverLimit: [true] },
    "expired",
  ],
  "removed records outlive their topic": [{ ...CALM, kind: ["removed", "compacted"], topic: ["deleted"] }, "stays"],
  "a broker's clock does not end a deleted topic": [
    { ...CALM, kind: ["deleted"], topic: ["deleted"], isOverLimit: BOTH },
    "stays",
  ],
  "a deleted log goes with its note": [{ ...CERTAIN, kind: ["deleted"], topic: [...LIVE, "absent"] }, "orphaned"],
  "precautions go with their topic": [
    { ...CERTAIN, kind: ["cut-tail", "spare"], topic: ["deleted", "absent"] },
    "orphaned",
  ],
};

for (const [title, [inputs, ...fates]] of Object.entries(RULES))
  test(title, () => {
    const fields = Object.entries<readonly unknown[]>(inputs);
    const matching = ALL.filter((facts) =>
      fields.every(([name, values]) => values.includes(facts[name as keyof CopyFacts])),
    );
    assert.ok(matching.length > 0);
    assert.equal(
      matching.find((facts) => !fates.includes(fateOf(facts))),
      undefined,
    );
  });
