import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { test } from "node:test";
import * as rules from "../../../src/core/storage/compaction/tombstone-rules.ts";
import { mutantsOf } from "../explorer/mutants.ts";
import { explore } from "./explore.ts";
import type { Rules, Search } from "./steps.ts";

function search(history: string, options: Partial<Search> = {}): Search {
  return {
    history: history.split(" "),
    replicas: 2,
    faults: ["move", "election", "crash", "repair", "old disk"],
    ...options,
  };
}

const EVERYTHING = "a=1 T:a=2 abort T:b=1 commit b=";
/** The cheapest come first, because a mutant needs only one to fail. */
const SEARCHES = [
  search("a=1 a=2 a="),
  search("a=1 T:a= commit"),
  search("a=1 a=", { replicas: 3 }),
  search(EVERYTHING, { segmentEnds: [3, 6], maxFaults: 1, reader: "backup" }),
  search(EVERYTHING, { segmentEnds: [3, 6], maxFaults: 1, reader: "coordinator" }),
  search("a=1 T:a=2 abort"),
  search("T:a=1 commit a="),
  search(EVERYTHING, { segmentEnds: [3, 6], maxFaults: 3 }),
  search(EVERYTHING, { replicas: 3, segmentEnds: [6], maxFaults: 2 }),
];

for (const each of SEARCHES)
  test(`${each.replicas} replicas${each.reader ? ` and a ${each.reader}` : ""} agree on ${each.history.join(", ")}`, (t) => {
    const { states, violation } = explore(each, rules);
    assert.equal(violation, null);
    t.diagnostic(`${states} states`);
  });

test("if only fetches hold markers back, a move and an election replace a committed value with an aborted one", () => {
  const alone: Rules = {
    ...rules,
    releasedBelow: ({ endOffset }) => endOffset,
    removableBelow: (_, others) => Math.min(...others),
    mayContinue: () => true,
  };
  const move = search("a=1 T:a=2 abort T:b=1 commit", { replicas: 3, segmentEnds: [5], faults: ["move", "election"] });
  const { violation } = explore(move, alone, /may lead has {T:a=2/);
  assert.match(violation ?? "", /moves.*fetches.*is elected.*fetches/s);
});

/** Asserts that nothing waits or starts again without need, which the searches would accept. */
function assertThrifty({ releasedBelow, joined, mayContinue, mayMix, hasOvertaken, UNCOMPACTED }: Rules): void {
  const clean = { cleanBelow: 9, forgottenBelow: 8, markersForgottenBelow: 8 };
  const seam = { offset: 5, own: UNCOMPACTED, leader: clean, hasOpenTransaction: true, hasOneSource: false };
  assert.equal(releasedBelow({ endOffset: 5, cleanBelow: -1 }), 5, "Apache Kafka releases what it has fetched");
  assert.equal(releasedBelow({ endOffset: -1, cleanBelow: -1 }), 0);
  assert.deepEqual(joined(clean, UNCOMPACTED, 9, 10), clean, "new records leave the old ones clean");
  assert.deepEqual(joined(UNCOMPACTED, clean, 8, 10), UNCOMPACTED);
  assert.deepEqual(joined(clean, clean, 0, 10), clean);
  assert.equal(joined(UNCOMPACTED, clean, 0, 5).forgottenBelow, 5);
  assert.ok(mayContinue({ ...seam, hasOneSource: true }), "a copy from one leader ends");
  assert.ok(mayContinue({ ...seam, offset: 8 }), "a follower continues after an outage");
  assert.ok(mayContinue({ ...seam, own: clean, hasOpenTransaction: false }), "a copy continues with the next leader");
  assert.ok(mayMix({ ...clean, markersForgottenBelow: 0 }, 0) && mayMix({ ...clean, cleanBelow: 0 }, 8));
  assert.ok(!hasOvertaken(clean, 8) && !hasOvertaken({ ...clean, cleanBelow: 5 }, 5));
}

test("pieces that fit together are not fetched again", () => assertThrifty(rules));

const source = readFileSync(
  new URL("../../../src/core/storage/compaction/tombstone-rules.ts", import.meta.url),
  "utf8",
);
// A spread argument is no expression, so the mutations need it wrapped.
for (const mutant of mutantsOf(stripTypeScriptTypes(source).replace("...othersReleasedBelow", "Math.min($&)"), /./))
  test(`a mutant fails: ${mutant.name}`, async () => {
    const mutated: Rules = await import(`data:text/javascript,${encodeURIComponent(mutant.source)}`);
    assert.throws(() => {
      assertThrifty(mutated);
      for (const each of SEARCHES) assert.equal(explore(each, mutated).violation, null);
    }, assert.AssertionError);
  });
