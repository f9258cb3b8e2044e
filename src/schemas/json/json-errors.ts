// Chooses the error to show. A walk lists all mismatches, each followed by its causes.
import type { JsonIndex } from "../json-index.ts";
import type { Node } from "../json-scanner.ts";
import { abbreviatedJson, EncodingError } from "../typed-value.ts";
import { NOTHING_ALLOWED } from "./json-rules.ts";
import { exactValue } from "./json-values.ts";

/** A keyword that a part of a value violates. */
export interface Mismatch {
  readonly keyword: string;
  readonly node: Node;
  readonly reason: string;
  /** Path of the value, such as `items[0].sku`; "" for the outermost value. */
  readonly place: string;
  readonly depth: number;
  /** The mismatches of each alternative, if this is an `anyOf` or `oneOf` of which none matches. */
  readonly alternatives: readonly (readonly Mismatch[])[] | undefined;
}

/** Returns the error for the first invalid part of a value. */
export function toEncodingError([first]: readonly Mismatch[], index: JsonIndex): EncodingError {
  const { place, node, reason } = causeOf(first);
  return new EncodingError(
    `${place === "" ? "The value" : place} is ${abbreviatedJson(exactValue(index.tree(node)))}. ${reason}`,
  );
}

/** Returns the mismatch itself, or if it has alternatives, that of the one which the value resembles. */
function causeOf(outer: Mismatch): Mismatch {
  const ranked = (outer.alternatives ?? [])
    .map((mismatches) => ({ mismatches, distance: distanceOf(mismatches, outer) }))
    .sort((a, b) => a.distance - b.distance || a.mismatches.length - b.mismatches.length);
  const [best] = ranked;
  if (best === undefined) return outer;
  const cause = causeOf(best.mismatches[0]);
  if (best.distance === 0) return cause;
  // No alternative is meant, so the message lists what each of them expects in this place.
  const rivals = ranked
    .flatMap(({ mismatches }) => mismatches)
    .filter(({ keyword, depth, place }) => keyword === cause.keyword && depth === cause.depth && place === cause.place);
  return { ...cause, reason: [...new Set(rivals.map(({ reason }) => reason))].slice(0, 5).join(" ") };
}

/** Returns 2 if the value has another type than an alternative, 1 if a constant rules it out, and otherwise 0. */
function distanceOf(mismatches: readonly Mismatch[], outer: Mismatch): number {
  if (mismatches.some(({ keyword, depth }) => keyword === "type" && depth === outer.depth)) return 2;
  const isTag = ({ keyword, depth, reason }: Mismatch): boolean =>
    (keyword === "const" || (keyword === "enum" && reason !== NOTHING_ALLOWED)) && depth <= outer.depth + 1;
  return mismatches.some(isTag) ? 1 : 0;
}
