import { SimCluster } from "./cluster.js";
import type { Scenario } from "./scenario.js";

/** The cluster of a scenario. Checkers depend on this class, and `World` adds clients and faults. */
export abstract class ScenarioCluster extends SimCluster {
  readonly scenario: Scenario;
  /**
   * Number of occurrences of each kind of event. The summary of a batch of seeds prints these
   * counts, and the batch fails if a required event never occurred.
   */
  readonly counters = new Map<string, number>();

  constructor(scenario: Scenario, verbose: boolean) {
    super({ ...scenario, clientCount: 2 }, verbose);
    this.scenario = scenario;
  }

  count(name: string, times = 1): void {
    this.counters.set(name, (this.counters.get(name) ?? 0) + times);
  }
}
