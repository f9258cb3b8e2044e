/**
 * The deterministic simulator, which runs the production core from a seed, with faults and
 * checkers.
 */
export { BatchSummary, REQUIRED_EVENTS, runBatch } from "./batch.ts";
export { productionParts } from "./broker.ts";
export { INVARIANTS } from "./checkers/invariants.ts";
export { Violation } from "./checkers/violation.ts";
export { PLANTED_BUGS, type PlantedBug } from "./planted/index.ts";
export { scenarioFor } from "./planted/plant.ts";
export type { Recorder } from "./recorder.ts";
export { meetsMinimum, runScenario, runSeed, type SeedResult, shrink } from "./run.ts";
export type {
  Fault,
  Scenario,
} from "./scenario.ts";
export { describeFault, describeScenario } from "./scenario-text.ts";
export { scenarioFromSeed } from "./swarm.ts";
export { World, type WorldParts } from "./world.ts";
