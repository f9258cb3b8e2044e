import assert from "node:assert/strict";
import { test } from "node:test";
import { explore } from "./explore.ts";
import type { Search } from "./steps.ts";

export const GROW = { founders: [1], plan: ["add 2", "add 3"] } as const;
export const REPLACE = { founders: [1, 2, 3], plan: ["add 4", "remove 3"] } as const;
const STATIC = { founders: [1, 2, 3], isStatic: true, plan: [] } as const;
const UPGRADE = { ...STATIC, plan: ["upgrade"] } as const;
const UPGRADE_AND_GROW = { founders: [1], isStatic: true, plan: ["upgrade", "add 2", "add 3"] } as const;
const SHRINK = { founders: [1, 2, 3], plan: ["remove 1", "remove 3"], victims: [] } as const;
/** The first controller's configs name nobody else, so it learns of the others only when they call it. */
const UNCHANGED_CONFIGS = { namesOnlyItself: true, awaitsVoters: true } as const;

/** The searches of the gate. */
export const SMALL: Readonly<Record<string, Search>> = {
  "grows from one voter": { ...GROW, epochs: 1 },
  "grows from one voter, with its first configs": { ...GROW, ...UNCHANGED_CONFIGS, epochs: 1 },
  "grows, and a copy never leads alone": { ...GROW, epochs: 1, faults: /copy|damaged/, forbidsLoneLeader: true },
  "grows, and a new disk that is reached never leads alone": {
    ...GROW,
    epochs: 1,
    faults: /formatted|empty/,
    isReachable: true,
    forbidsLoneLeader: true,
  },
  "grows across an election": { ...GROW, epochs: 2, victims: [1], faults: /directory id/ },
  "replaces a voter": { ...REPLACE, epochs: 1, victims: [1], faults: /empty|directory id|copy with 2/ },
  "is static": { ...STATIC, epochs: 2 },
  "is upgraded": { ...UPGRADE, epochs: 1 },
  "is upgraded and grows": { ...UPGRADE_AND_GROW, epochs: 1 },
  "is upgraded and grows, with its first configs": { ...UPGRADE_AND_GROW, ...UNCHANGED_CONFIGS, epochs: 1 },
  "shrinks to one voter": { ...SHRINK, epochs: 2 },
};

export const LARGE: Readonly<Record<string, Search>> = {
  "grows across an election": { ...GROW, epochs: 2 },
  "grows across an election, with its first configs": { ...GROW, ...UNCHANGED_CONFIGS, epochs: 2 },
  "replaces a voter": { ...REPLACE, epochs: 1 },
  "replaces a voter across an election, with good disks": { ...REPLACE, epochs: 2, victims: [] },
  "is static, with two elections": { ...STATIC, epochs: 3, victims: [1] },
  "is upgraded across an election": { ...UPGRADE, epochs: 2 },
  "is upgraded and replaces a voter": { ...UPGRADE, plan: ["upgrade", ...REPLACE.plan], epochs: 1 },
  "shrinks to one voter across two elections": { ...SHRINK, epochs: 3 },
};

export function testSearches(searches: Readonly<Record<string, Search>>): void {
  for (const [name, search] of Object.entries(searches))
    test(`no history loses a record or stalls a quorum that ${name}`, (t) => {
      const { states, faults, violation } = explore(search);
      assert.equal(violation, "");
      assert.ok(faults > 0 || search.victims?.length === 0, "the search reaches a disk fault");
      t.diagnostic(`${states} states`);
    });
}
