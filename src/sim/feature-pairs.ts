import type { FaultKind, Scenario } from "./scenario.ts";

interface Trait {
  /** Returns whether a scenario intends it. Its faults may still be skipped. */
  readonly isDrawn: (scenario: Scenario) => unknown;
  /** Matches the counters that show that it has happened. */
  readonly counter: RegExp;
}

function faults(...kinds: FaultKind[]): Trait["isDrawn"] {
  return (scenario) => scenario.faults.some(({ kind }) => kinds.includes(kind));
}

/** The features, faults and changes that should all meet each other. */
const TRAITS = {
  "moves with throttles": { isDrawn: (each) => each.hasMoves, counter: /^partition reassigned/ },
  "moves between directories": { isDrawn: (each) => each.hasDirectoryMoves, counter: /^log directory requested/ },
  retention: { isDrawn: (each) => each.hasRetention, counter: /^records removed: retention/ },
  compaction: { isDrawn: (each) => each.compaction, counter: /^records removed: compaction/ },
  tiers: { isDrawn: (each) => each.tiers, counter: /^segment uploaded/ },
  undo: { isDrawn: (each) => each.hasUndo, counter: /^undone/ },
  transactions: { isDrawn: (each) => each.transactions, counter: /^transaction committed/ },
  "share groups": { isDrawn: (each) => each.shareGroup, counter: /^share acknowledgement/ },
  "a restore": { isDrawn: (each) => each.restore, counter: /^cluster restored/ },
  "skipped time": { isDrawn: faults("skip-time"), counter: /^fault: skip-time/ },
  "a grown quorum": { isDrawn: (each) => each.growth, counter: /^quorum grew to three voters/ },
  "a change of voters": {
    isDrawn: (each) => each.operator?.actions.includes("change the voters"),
    counter: /^operator: change the voters/,
  },
  "an unregistered broker": {
    isDrawn: (each) => each.operator?.actions.includes("unregister a broker"),
    counter: /^operator: unregister a broker/,
  },
  "a damaged disk": {
    isDrawn: faults("wipe", "rot", "damage-running", "damage-stopped", "damage-in-outage", "old-disk-returns"),
    counter: /^files damaged|^fault: (wipe|empty-disk)/,
  },
  "a power loss": {
    isDrawn: faults("power-loss", "power-loss-all", "power-loss-in-replay"),
    counter: /^node lost (power|its volume)/,
  },
  "a dead node": { isDrawn: faults("death"), counter: /^fault: death/ },
  "late requests": { isDrawn: faults("late-requests"), counter: /^late request/ },
} satisfies Record<string, Trait>;

export type TraitName = keyof typeof TRAITS;
export type Pair = readonly [TraitName, TraitName];

const NAMES = Object.keys(TRAITS) as TraitName[];

/** The pairs that no seed draws, each with the reason. */
export const EXCLUDED_PAIRS: readonly { readonly pair: Pair; readonly reason: string }[] = [
  {
    pair: ["a restore", "a grown quorum"],
    reason: "a restore begins a new metadata log, with the static voters of a temporary cluster",
  },
];

/** Records which traits have met within one run. */
export class MetPairs {
  private readonly met = new Set<string>();

  addRun(counters: ReadonlyMap<string, number>): void {
    const events = [...counters.keys()];
    this.add(NAMES.filter((name) => events.some((event) => TRAITS[name].counter.test(event))));
  }

  addDraw(scenario: Scenario): void {
    this.add(NAMES.filter((name) => TRAITS[name].isDrawn(scenario)));
  }

  private add(names: readonly TraitName[]): void {
    for (const pair of pairsOf(names)) this.met.add(pair.join());
  }

  /** Returns the pairs that have not met, including the excluded ones. */
  missing(): Pair[] {
    return pairsOf(NAMES).filter((pair) => !this.met.has(pair.join()));
  }

  /** Returns the lines of a batch's report. */
  describe(): string[] {
    const missing = this.missing();
    const open = missing.filter((each) => EXCLUDED_PAIRS.every(({ pair }) => pair.join() !== each.join()));
    const partnersOf = (name: TraitName): TraitName[] => open.filter(([a]) => a === name).map(([, b]) => b);
    return [
      `${missing.length} of ${pairsOf(NAMES).length} pairs of features never met in a run`,
      ...NAMES.filter((name) => partnersOf(name).length > 0).map(
        (name) => `  ${name} + ${partnersOf(name).join(", ")}`,
      ),
      ...EXCLUDED_PAIRS.map(({ pair, reason }) => `  ${pair.join(" + ")}: excluded, because ${reason}`),
    ];
  }
}

function pairsOf(names: readonly TraitName[]): Pair[] {
  return names.flatMap((a, index) => names.slice(index + 1).map((b): Pair => [a, b]));
}
