// Chooses the error to show. The validator lists all errors, each followed by its causes.
import type { OutputUnit } from "@cfworker/json-schema";
import { abbreviatedJson, EncodingError } from "../typed-value.ts";

/** Keywords whose errors only announce their causes. */
const ENCLOSING = new Set([
  ...["$ref", "allOf", "if", "dependentSchemas", "properties", "patternProperties", "additionalProperties"],
  ...["unevaluatedProperties", "prefixItems", "items", "additionalItems", "unevaluatedItems"],
]);
/** Matches the location of an error in an item that does not count for `contains`. */
const WITHIN_CONTAINS = /(?<!\/properties)\/contains\//;
/** The error of the schema `false`, which the validator gets as an empty `enum`. */
const NOTHING_ALLOWED = "Instance does not match any of [].";

/** Returns the error for the first invalid part of a value. */
export function toEncodingError(errors: readonly OutputUnit[], value: unknown): EncodingError {
  const { error, keyword, instanceLocation } = firstCause(errors.filter(isCause)) ?? errors[0];
  const names = instanceLocation.split("/").slice(1).map(nameOf);
  let found = value;
  let place = "";
  for (const name of names) {
    place += Array.isArray(found) ? `[${name}]` : place === "" ? name : `.${name}`;
    found = (found as Record<string, unknown>)?.[name];
  }
  const shown = found === undefined ? "missing" : abbreviatedJson(found);
  let reason = error === NOTHING_ALLOWED ? "The schema does not allow it." : error;
  if (keyword === "exclusiveMinimum") reason = reason.replace(/less than (?!or)/g, "less than or equal to ");
  return new EncodingError(`${place === "" ? "The value" : place} is ${shown}. ${reason}`);
}

/** Decodes one step of a location. The validator also encodes lone surrogates, which `decodeURIComponent` refuses. */
function nameOf(step: string): string {
  const bitsOf = (hex: string): number => Number.parseInt(hex, 16) & 0x3f;
  const withSurrogates = step.replace(/%ED%([AB].)%(..)/g, (_, high: string, low: string) =>
    String.fromCharCode(0xd000 | (bitsOf(high) << 6) | bitsOf(low)),
  );
  return decodeURIComponent(withSurrogates).replaceAll("~1", "/").replaceAll("~0", "~");
}

function isCause({ keyword, keywordLocation }: OutputUnit): boolean {
  return !ENCLOSING.has(keyword) && !WITHIN_CONTAINS.test(keywordLocation);
}

/** Returns the first error. If that is about alternatives, returns the error of the one that the value resembles. */
function firstCause([first, ...rest]: readonly OutputUnit[]): OutputUnit | undefined {
  if (first?.keyword !== "anyOf" && !(first?.keyword === "oneOf" && first.error.includes("(0 matches)"))) return first;
  const prefix = `${first.keywordLocation}/`;
  const byAlternative = new Map<number, OutputUnit[]>();
  for (const each of rest) {
    if (!each.keywordLocation.startsWith(prefix)) break;
    const index = Number.parseInt(each.keywordLocation.slice(prefix.length), 10);
    byAlternative.get(index)?.push(each) ?? byAlternative.set(index, [each]);
  }
  const ranked = Array.from(byAlternative.values(), (errors) => ({ errors, distance: distanceOf(errors, first) })).sort(
    (a, b) => a.distance - b.distance || a.errors.length - b.errors.length,
  );
  const [best] = ranked;
  if (best === undefined) return first;
  const cause = firstCause(best.errors) as OutputUnit;
  if (best.distance === 0) return cause;
  // No alternative is meant, so the message lists what each of them expects in this place.
  const rivals = ranked
    .flatMap(({ errors }) => errors)
    .filter((each) => each.instanceLocation === cause.instanceLocation);
  const reasons = new Set(rivals.filter(({ keyword }) => keyword === cause.keyword).map(({ error }) => error));
  return { ...cause, error: [...reasons].slice(0, 5).join(" ") };
}

/** Returns 2 if the value has another type than an alternative, 1 if a constant rules it out, and otherwise 0. */
function distanceOf(errors: readonly OutputUnit[], { instanceLocation: outer }: OutputUnit): number {
  if (errors.some(({ keyword, instanceLocation }) => keyword === "type" && instanceLocation === outer)) return 2;
  const isTag = ({ keyword, instanceLocation, error }: OutputUnit): boolean =>
    (keyword === "const" || (keyword === "enum" && error !== NOTHING_ALLOWED)) &&
    instanceLocation.lastIndexOf("/") <= outer.length;
  return errors.some(isTag) ? 1 : 0;
}
