import { HoldfastError } from "../error.ts";

/** The names and indexes that lead to a value in a seed file. */
export type Place = readonly (string | number)[];

/** An error in one value of a seed file. */
export class PlacedError extends HoldfastError {
  readonly place: Place;

  constructor(place: Place, message: string) {
    super("INVALID_OPTION", message);
    this.place = place;
  }
}

/** Runs `parse`, and adds the place to its error, unless a nested call has added a more exact one. */
export function at<T>(place: Place, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw error instanceof HoldfastError && !(error instanceof PlacedError)
      ? new PlacedError(place, error.message)
      : error;
  }
}

/** Formats a place as in `topics[0].records`. */
export function placeText(place: Place): string {
  return place
    .map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`))
    .join("")
    .slice(1);
}
