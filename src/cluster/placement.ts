// Chooses the number that decides which brokers lead and coordinate: docs/guide/placement.md.
import { ExitCode, Failure } from "../runtime/failure.ts";

export const PLACEMENT_CONFIG = "holdfast.placement";
export const PLACEMENT_VARIABLE = "HOLDFAST_PLACEMENT";
const MAX_PLACEMENT = 999_999;
export const PLACEMENT_CHOICES = `a whole number from 0 to ${MAX_PLACEMENT}, "random" or "off"`;

export type PlacementChoice = number | "random" | "off";
type Properties = Readonly<Record<string, string>>;

export function isPlacementChoice(value: unknown): value is PlacementChoice {
  if (typeof value === "number") return Number.isInteger(value) && value >= 0 && value <= MAX_PLACEMENT;
  return value === "random" || value === "off";
}

/** Parses a flag or a variable. Throws a usage `Failure`, in which `source` precedes the text, if it is invalid. */
export function parsePlacement(source: string, text: string): PlacementChoice {
  const choice = /^\d+$/.test(text) ? Number(text) : text;
  if (isPlacementChoice(choice)) return choice;
  throw new Failure(`${source}${text}: must be ${PLACEMENT_CHOICES}.`, "", ExitCode.usage);
}

/**
 * Returns a new cluster's properties with its placement, and a warning that names a placement drawn at random. `given`
 * overrides the environment, which overrides the properties. Throws a usage `Failure` if the variable is invalid.
 */
export function choosePlacement(
  given: PlacementChoice | undefined,
  cluster: { readonly engine: string; readonly dataDir: string | null; readonly properties: Properties },
): { readonly properties: Properties; readonly warning: string | null } {
  const { engine, dataDir, properties } = cluster;
  if (engine !== "holdfast") return { properties, warning: null };
  const text = process.env[PLACEMENT_VARIABLE];
  const variable = text ? parsePlacement(`${PLACEMENT_VARIABLE}=`, text) : undefined;
  // The variable also overrides "random", so that it repeats a failure without a change to the test.
  const choice = given === undefined || given === "random" ? (variable ?? given) : given;
  if (choice === undefined)
    return { properties: dataDir === null ? { [PLACEMENT_CONFIG]: "0", ...properties } : properties, warning: null };
  const placement =
    choice === "random" ? 1 + Math.floor(Math.random() * MAX_PLACEMENT) : choice === "off" ? -1 : choice;
  return {
    properties: { ...properties, [PLACEMENT_CONFIG]: String(placement) },
    warning: choice === "random" ? describePlacement(placement) : null,
  };
}

/** Returns the placement of a cluster with these properties; null if it has none. */
export function placementOf({ properties }: { readonly properties: Properties }): number | null {
  const placement = Number(properties[PLACEMENT_CONFIG]);
  return placement >= 0 ? placement : null;
}

export function describePlacement(placement: number): string {
  return `The placement is ${placement}; ${PLACEMENT_VARIABLE}=${placement} repeats it.`;
}
