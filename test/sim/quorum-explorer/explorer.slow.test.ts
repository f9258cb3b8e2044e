import assert from "node:assert/strict";
import { test } from "node:test";
import { explore } from "./explore.ts";
import { GROW, REPLACE, SMALL, testSearches } from "./searches.ts";
import type { Search } from "./steps.ts";
import { PRODUCT_RULES, type Rules } from "./world.ts";

testSearches(SMALL);

const { conductOf, mayStand, laterVoters, pollVerdict, callerVerdict } = PRODUCT_RULES;

/** Rules that the product has had or might have, each with a search and what that must find. */
const WRONG_RULES: readonly (readonly [string, Partial<Rules>, Search, RegExp])[] = [
  [
    "the only voter trusts its files, and serves everybody",
    { callerVerdict: () => "serve" },
    { ...GROW, epochs: 1, victims: [1], faults: /directory id/ },
    /formatted again[\s\S]*node [23] finds another history, and stops$/,
  ],
  [
    "the only voter hides from the real quorum, but never gives way",
    { callerVerdict: (facts) => (callerVerdict(facts) === "rejoin" ? "reject" : callerVerdict(facts)) },
    { ...GROW, epochs: 1 },
    /node 1 does not rejoin$/,
  ],
  [
    "a new only voter does not listen first",
    {
      conductOf: (facts) => conductOf({ ...facts, hasListened: true }),
      mayStand: (facts, from) => mayStand({ ...facts, hasListened: true }, from),
    },
    { ...GROW, epochs: 1, faults: /formatted/, isReachable: true, forbidsLoneLeader: true },
    /node 1 leads alone$/,
  ],
  [
    "a copy polls the voters in its own files",
    { laterVoters: (known, reported, id) => (known.voters.size > 0 ? known : laterVoters(known, reported, id)) },
    { ...REPLACE, epochs: 1, victims: [1] },
    /does not rejoin$|is replaced$/,
  ],
  [
    "a copy with two voters does not ask the bootstrap servers",
    { pollVerdict: (facts) => pollVerdict({ ...facts, lacksServer: false }) },
    { ...GROW, epochs: 1, faults: /copy with 2/ },
    /a committed record is replaced$/,
  ],
  [
    "a voter that is being removed does not stand",
    { mayStand: (facts) => mayStand(facts, null) },
    { ...REPLACE, epochs: 1, victims: [1], faults: /empty/ },
    /the healthy voters commit nothing$/,
  ],
];

for (const [name, rules, search, found] of WRONG_RULES)
  test(`the search fails if ${name}`, () => {
    assert.match(explore(search, { ...PRODUCT_RULES, ...rules }).violation, found);
  });

// These two are among the promise's assumptions in docs/reliability.md.

test("a first controller that is formatted again leads alone if it reaches nobody", () => {
  const { violation } = explore({ ...GROW, epochs: 1, faults: /formatted/, forbidsLoneLeader: true });
  assert.match(violation, /node 1 leads alone$/);
});

test("a copy with two voters can elect the one that lags, if its configs do not name the third", () => {
  assert.match(explore({ ...GROW, epochs: 1, namesOnlyItself: true }).violation, /a committed record is replaced$/);
});
