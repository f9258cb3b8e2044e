import { SeededRandom } from "../../../src/core/base/random.ts";
import { abandonClients, type Libraries } from "./clients/libraries.ts";
import { CLIENT_KINDS } from "./clients/library.ts";
import type { Model } from "./model.ts";
import { producersIn } from "./steps/clients.ts";
import { STEP_KINDS } from "./steps/index.ts";
import { World } from "./world.ts";

const DRAWN_STEPS = 25;

export interface Sequence {
  readonly isSecure: boolean;
  /** Yields the steps. Each step has changed the model before the next one is chosen. */
  steps(model: Model): Iterable<string>;
}

export interface Outcome {
  /** The steps that ran, including the one that failed. */
  readonly steps: readonly string[];
  /** Error of the last step; null if all steps passed. */
  readonly error: Error | null;
}

/** Returns the sequence of a seed: it connects clients, draws steps, heals the cluster, and checks every client. */
export function sequenceFromSeed(seed: number): Sequence {
  const random = new SeededRandom(seed);
  return {
    isSecure: random.chance(1 / 3),
    *steps(model) {
      // Most tests take their snapshot before any client connects.
      if (random.chance(2 / 3)) yield "snapshot";
      for (const [kind, { libraries }] of Object.entries(CLIENT_KINDS))
        yield `connect ${random.pick(libraries)}.${kind}`;
      for (let count = 0; count < DRAWN_STEPS; count++) yield drawStep(model, random);
      yield "heal";
      for (const name of producersIn(model, "open", "interrupted")) yield `commit ${name}`;
      for (const name of producersIn(model, "spent")) yield `replace ${name}`;
      for (const name of producersIn(model, "idle")) yield `write ${name}`;
      yield "check";
    },
  };
}

function drawStep(model: Model, random: SeededRandom): string {
  const possible = Object.entries(STEP_KINDS).filter(([, kind]) => kind.variants(model).length > 0);
  const [name, kind] = random.pick(possible.flatMap((entry) => Array<typeof entry>(entry[1].weight).fill(entry)));
  return `${name} ${random.pick(kind.variants(model))}`.trim();
}

/** Writes a sequence as text, such as "secure, snapshot, kill 2". */
export function formatSequence(isSecure: boolean, steps: readonly string[]): string {
  return [...(isSecure ? ["secure"] : []), ...steps].join(", ");
}

/** Parses the text of `formatSequence`. Throws if it names an unknown kind of step. */
export function parseSequence(text: string): Sequence {
  const words = text.split(",").map((each) => each.trim());
  const steps = words.filter((each) => each !== "secure");
  const unknown = steps.find((step) => !Object.hasOwn(STEP_KINDS, step.split(" ")[0]));
  if (unknown !== undefined)
    throw new Error(`Unknown step: "${unknown}". The steps are ${Object.keys(STEP_KINDS).join(", ")}.`);
  return { isSecure: words.includes("secure"), steps: () => steps };
}

/**
 * Runs a sequence on a new cluster until a step fails or exceeds its time limit. Skips steps
 * that are not possible, because shrinking removes the steps that they depend on.
 */
export async function runSequence(
  sequence: Sequence,
  libraries: Libraries,
  limitMsOf: (step: string) => number,
): Promise<Outcome> {
  const world = await World.start(sequence.isSecure, libraries);
  const steps: string[] = [];
  try {
    for (const step of sequence.steps(world.model)) {
      const [name, ...words] = step.split(" ");
      if (!STEP_KINDS[name].variants(world.model).includes(words.join(" "))) continue;
      steps.push(step);
      await withinLimit(STEP_KINDS[name].run(world, ...words), world, limitMsOf(step));
    }
    await withinLimit(world.disconnectAll(), world, limitMsOf("disconnect"));
    return { steps, error: null };
  } catch (error) {
    await abandonClients(libraries);
    return { steps, error: error as Error };
  } finally {
    await world.close();
  }
}

async function withinLimit(work: Promise<void>, world: World, limitMs: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    const fail = () => reject(world.unmet ?? new Error(`The step did not end within ${limitMs / 1000} s.`));
    timer = setTimeout(fail, limitMs);
  });
  try {
    await Promise.race([work, late]);
  } finally {
    clearTimeout(timer);
  }
}
