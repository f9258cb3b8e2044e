/**
 * The deterministic simulator, which runs the production core from a seed, with faults and
 * checkers.
 */
export { BatchSummary, REQUIRED_EVENTS, runBatch } from "./batch.js";
export { productionParts } from "./broker.js";
export { INVARIANTS } from "./checkers/invariants.js";
export { Violation } from "./checkers/violation.js";
export { PLANTED_BUGS, type PlantedBug } from "./planted/index.js";
export { scenarioFor } from "./planted/plant.js";
export type { Recorder } from "./recorder.js";
export { meetsMinimum, runScenario, runSeed, type SeedResult, shrink } from "./run.js";
export type {
  Fault,
  Scenario,
} from "./scenario.js";
export { describeFault, describeScenario } from "./scenario-text.js";
export { scenarioFromSeed } from "./swarm.js";
export { World, type WorldParts } from "./world.js";
