import type { Scenario } from "../scenario.js";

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
