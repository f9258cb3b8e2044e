import { tokenize } from "../../schemas/json-text.ts";
import { type Place, placeText } from "./seed-places.ts";

/** An object or array that is being read. */
interface Level {
  /** Name or index of the current member. */
  member: string | number;
  readonly names: Set<string>;
}

/** Places of a record's data, which is written unchanged. */
const RECORD_DATA = /^topics\[\d+\]\.records\[\d+\]\.(?!headers(\[\d+\])?$)/;
/** Nesting below which a seed file has only data. */
const MAX_DEPTH = 8;

/**
 * Returns the place of the first name that an object of a seed file repeats, such as
 * `topics[0].records`, or null if there is none. Parsing would keep only the last of them. `text`
 * must be valid JSON.
 */
export function findRepeatedName(text: string): Place | null {
  const levels: Level[] = [];
  let previous = "";
  for (const token of tokenize(text)) {
    const level = levels[levels.length - 1];
    if (token === "{" || token === "[") levels.push({ member: token === "[" ? 0 : "", names: new Set() });
    else if (token === "}" || token === "]") levels.pop();
    else if (token === "," && typeof level.member === "number") level.member++;
    else if (token === ":" && levels.length <= MAX_DEPTH) {
      const name: string = JSON.parse(previous);
      level.member = name;
      const isRepeated = level.names.has(name);
      if (isRepeated && (name === "base64" || !RECORD_DATA.test(placeText(placeOf(levels.slice(0, -1))))))
        return placeOf(levels);
      level.names.add(name);
    }
    previous = token;
  }
  return null;
}

function placeOf(levels: readonly Level[]): Place {
  return levels.map(({ member }) => member);
}
