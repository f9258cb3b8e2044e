import type { Scenario } from "../scenario.ts";
import { fault, repeated } from "./focus.ts";

const PRODUCERS = ["x0", "x1", "x2"];
const TAKEOVERS = 60;

/**
 * Makes new producers take over the transactional ids throughout the run. The network often delays
 * requests, so requests from fenced producers arrive late. Other load is reduced to shorten the
 * run.
 */
export function withContestedTransactions(scenario: Scenario): Scenario {
  const { chaosFromMs, chaosToMs } = scenario;
  return {
    ...scenario,
    groups: [],
    // The checkers of transactions cannot be reset to an earlier state.
    restore: undefined,
    producers: 1,
    consumers: 1,
    batchesPerSecond: 2,
    hasAuthorizer: false,
    hasQuotas: false,
    faults: scenario.faults.slice(0, 3),
    network: { ...scenario.network, spikeOneOf: 20, spikeUs: 300_000 },
    transactions: {
      partitions: 2,
      timeoutMs: 5000,
      producers: PRODUCERS.map((name, i) => ({ name, isV2: i === 1 })),
      takeovers: Array.from({ length: TAKEOVERS }, (_, i) => ({
        atMs: Math.round(chaosFromMs + ((chaosToMs - chaosFromMs) * i) / TAKEOVERS),
        producer: i % PRODUCERS.length,
      })),
    },
  };
}

/** Crashes one broker after another while transactions run, so that many end during a failover. */
export function withFailingCoordinators(scenario: Scenario): Scenario {
  const faults = repeated(scenario, 2500, (atMs, index) => [
    fault(atMs, "pause", { target: "node", node: (index + 1) % 3, durationMs: 600 }),
    fault(atMs + 400, "crash", { target: "node", node: index % 3, durationMs: 1000 }),
  ]);
  const producers = PRODUCERS.map((name) => ({ name, isV2: true }));
  return {
    ...withContestedTransactions(scenario),
    network: { ...scenario.network, spikeOneOf: 10, spikeUs: 20_000 },
    faults,
    transactions: { partitions: 3, timeoutMs: 5000, producers, takeovers: [] },
  };
}

/** A proxy keeps requests between the nodes, while producers that keep their epoch run transactions. */
export function withLateRequests(scenario: Scenario): Scenario {
  const faults = repeated(scenario, 4000, (atMs, index) => [
    fault(atMs, "late-requests", { target: "node", node: index % 3, durationMs: 4000 }),
  ]);
  const producers = PRODUCERS.map((name) => ({ name, isV2: false }));
  return {
    ...withContestedTransactions(scenario),
    network: scenario.network,
    faults,
    transactions: { partitions: 3, timeoutMs: 5000, producers, takeovers: [] },
  };
}
