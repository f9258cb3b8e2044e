import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { requireErasure, requireHealing, requireRecovery } from "./calm.ts";
import { Failover } from "./failover.ts";
import { type NewCluster, readNewCluster, restoreNodes } from "./new-cluster.ts";
import { drawPlan, type Plan } from "./plan.ts";
import { Sites } from "./sites.ts";
import { drawKinds, type StepKind, Steps } from "./steps.ts";
import { type Program, Violation } from "./world.ts";

const STEPS = 10;
/** Virtual time within which a seed must end, in ms. It includes a day on which everything is switched off. */
const LIMIT_MS = 86_400_000 + 3_600_000;

export interface Outcome {
  /** What went wrong; null if the judge had no objection. */
  readonly problem: string | null;
  readonly story: readonly string[];
  /** Number of moments that were restored and judged. */
  readonly restores: number;
}

/** Whether the main site is stopped, lost, or given up while it runs. */
type Loss = "planned" | "lost" | "alive";

/** Replaces some of a seed's draws, so that the conditions of a rare fault occur often. */
export interface Focus extends Partial<Plan> {
  readonly kinds?: readonly StepKind[];
  readonly loss?: Loss;
}

export function commandFor(seed: number): string {
  return `npm run sim -- --backups --seed ${seed}`;
}

/** Seeds must run one after the other. */
export async function runSeed(seed: number, { kinds, loss, ...focus }: Focus = {}): Promise<Outcome> {
  const story: string[] = [];
  const restoreRandomness = seedRandomness(seed);
  const sites = new Sites(seed, { ...drawPlan(new SeededRandom(seed)), ...focus }, story);
  let problem: string | null = null;
  try {
    const results: (NewCluster | null)[] = [];
    await sites.world.play(
      async (operator) => void results.push(await operate(sites, operator, kinds, loss)),
      LIMIT_MS,
    );
    results[0]?.judge(await readNewCluster(sites, results[0]));
  } catch (error) {
    problem = error instanceof Violation ? error.message : String((error as Error).stack);
  } finally {
    restoreRandomness();
  }
  return { problem, story, restores: sites.destinations.reduce((sum, { inspector }) => sum + inspector.restores, 0) };
}

async function operate(
  sites: Sites,
  operator: Program,
  given?: Focus["kinds"],
  loss?: Loss,
): Promise<NewCluster | null> {
  const { world, plan, destinations } = sites;
  const { random } = world;
  const audit = async (): Promise<void> => {
    for (const { inspector } of destinations) await inspector.audit();
  };
  await setUp(sites, operator);
  const steps = new Steps(sites, operator);
  const kinds = given ?? drawKinds(random, plan.hasStandby);
  for (let step = 0; step < STEPS; step++) {
    await steps[random.pick(kinds)]();
    await operator.runtime.pause(random.below(random.pick([3000, 25_000])));
    await sites.checkAge(operator);
    if (random.chance(0.1)) await audit();
  }
  if (plan.endsCalmly) {
    world.tell("All faults heal, and the clients rest.");
    steps.heal();
    sites.applications.isResting = true;
    await requireHealing(sites, operator);
    await requireRecovery(sites, operator);
    await sites.checkAge(operator);
    if (random.chance(0.5)) await requireErasure(sites, operator);
  }
  steps.abandon();
  await loseSite(
    sites,
    operator,
    loss ?? random.pick<Loss>(plan.hasStandby ? ["planned", "lost", "alive"] : ["planned", "lost"]),
  );
  await audit();
  return plan.hasStandby ? new Failover(sites, operator).run() : restoreNodes(sites);
}

async function setUp(sites: Sites, operator: Program): Promise<void> {
  const { world, plan, brokers, destinations } = sites;
  world.tell(
    `The seed has ${Object.entries(plan)
      .map(([name, value]) => `${name}=${value}`)
      .join(" ")}`,
  );
  for (const id of brokers) world.cluster.start(id);
  await operator.waitFor(() => brokers.every((id) => world.cluster.node(id).status.ready), 10_000);
  const isReady = await sites.command(operator, async (client) => {
    await sites.createTopic(client, "orders", 2, false);
    await sites.createTopic(client, "users", 1, true);
  });
  if (!isReady) throw new Violation("The topics were not created.");
  sites.startMain();
  await operator.runtime.pause(world.random.below(10_000));
  for (const { writer } of destinations) writer.start();
  await requireRecovery(sites, operator);
  if (plan.hasStandby) for (const id of plan.isForeign ? sites.newBrokers : brokers) sites.addStandby(id);
  await operator.runtime.pause(1000);
}

/** The place then responds, but may be full or slow. Unless the site is really lost, its writer keeps running. */
async function loseSite(sites: Sites, operator: Program, way: Loss): Promise<void> {
  const { world, plan, writers } = sites;
  const [{ place }] = sites.destinations;
  place.errorRate = 0;
  if (way === "alive") {
    world.tell("The main site is given up, although it still runs.");
    // Without conditional writes, a slow round can arrive after the end mark.
    place.slowMs = plan.hasConditionalWrites ? world.random.pick([0, 15_000]) : 15_000;
    sites.applications.isResting = false;
    return operator.runtime.pause(world.random.below(5000));
  }
  world.tell(
    way === "lost" ? "The main site is lost." : "The operator stops the clients, the writers and the brokers.",
  );
  sites.killClients();
  if (way === "planned") {
    for (const writer of writers) writer.stop();
    await operator.waitFor(() => writers.every(({ program }) => program === null), 30_000);
  }
  for (const writer of writers) writer.kill();
  sites.killMain();
}

/** The ids in a backup decide its objects' sizes, and so when a place is full. Returns a function that undoes this. */
function seedRandomness(seed: number): () => void {
  const { randomBytes, randomUUID } = crypto;
  const random = new SeededRandom(seed).fork().fork();
  const drawn = (size: number): Buffer => Buffer.from(Array.from({ length: size }, () => random.next()));
  const replace = (functions: object): void => {
    Object.assign(crypto, functions);
    syncBuiltinESMExports();
  };
  replace({ randomBytes: drawn, randomUUID: () => drawn(16).toString("hex") });
  return () => replace({ randomBytes, randomUUID });
}
