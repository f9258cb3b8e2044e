import type { Model } from "../model.ts";
import type { World } from "../world.ts";

/** A kind of step. A step is written as its kind's name and a variant, such as "kill 2". */
export interface StepKind {
  /** How often this kind is drawn, relative to the others. */
  readonly weight: number;
  /** Returns the variants whose outcome the model can predict now. "" is a variant without words. */
  variants(model: Model): readonly string[];
  /** Runs a variant on the cluster, and updates the model. Throws if the cluster breaks a promise. */
  run(world: World, ...words: string[]): Promise<void>;
}

export type StepKinds = Readonly<Record<string, StepKind>>;

/** Returns `variants` if `isPossible`, and no variants otherwise. */
export function onlyIf(isPossible: boolean, variants: readonly (string | number)[] = [""]): string[] {
  return isPossible ? variants.map(String) : [];
}
