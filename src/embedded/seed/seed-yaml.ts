// Reads and writes seed files in YAML, and finds the lines of values, also in JSON.

import {
  Document,
  isCollection,
  isMap,
  isNode,
  isScalar,
  LineCounter,
  parseDocument,
  type ScalarTag,
  type Tags,
} from "yaml";
import { messageOf } from "../../runtime/failure.ts";
import { isJson } from "../../schemas/json-text.ts";
import { HoldfastError } from "../error.ts";
import type { Place } from "./seed-places.ts";

const OPTIONS = { merge: true, stringKeys: true, prettyErrors: false } as const;

/** Makes numbers keep their digits. What JSON does not spell as a number, such as 007, stays text. */
function withExactNumbers(tags: Tags): Tags {
  const resolve = (source: string): unknown => (isJson(source) ? JSON.rawJSON(source) : source);
  return tags.map((each) =>
    typeof each === "object" && /:(int|float)$/.test(each.tag) ? { ...(each as ScalarTag), resolve } : each,
  );
}

/** Converts YAML to JSON, in which numbers keep their digits. Its error has no excerpt, which could show a password. */
export function yamlToJson(text: string): string {
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { ...OPTIONS, customTags: withExactNumbers, lineCounter });
  const [problem] = [...document.errors, ...document.warnings];
  if (problem !== undefined) {
    const { line, col } = lineCounter.linePos(problem.pos[0]);
    const kind = problem.code.toLowerCase().replaceAll("_", " ");
    throw new HoldfastError(
      "INVALID_OPTION",
      `invalid YAML at line ${line}, column ${col} (${kind}). Check the indentation, brackets and quotes up to there.`,
    );
  }
  try {
    return JSON.stringify(document.toJS({ maxAliasCount: 100_000 }));
  } catch (error) {
    // These are errors of aliases, whose names may be passwords that begin with "*".
    const reason = error instanceof ReferenceError ? "an alias has no anchor, or there are too many" : messageOf(error);
    throw new HoldfastError("INVALID_OPTION", `invalid YAML: ${reason}.`);
  }
}

/** Returns a function that finds the line of a value, or of the nearest one that contains it. */
export function lineFinder(text: string): (place: Place) => number {
  const lineCounter = new LineCounter();
  const { contents } = parseDocument(text, { ...OPTIONS, uniqueKeys: false, lineCounter });
  return (place) => {
    let [node, offset]: [unknown, number] = [contents, contents?.range[0] ?? 0];
    for (const step of place) {
      if (!isCollection(node)) break;
      const pair = isMap(node) ? node.items.findLast(({ key }) => isScalar(key) && key.value === step) : undefined;
      const start: unknown = isMap(node) ? pair?.key : node.items[step as number];
      if (!isNode(start)) break;
      offset = start.range?.[0] ?? offset;
      node = isMap(node) ? pair?.value : start;
    }
    return lineCounter.linePos(offset).line;
  };
}

/** Formats a file, with one line for each ACL and user. */
export function toYaml(file: object): string {
  const document = new Document(file);
  for (const section of ["acls", "users"].map((name) => document.get(name))) {
    const entries = isMap(section)
      ? section.items.map(({ value }) => value)
      : isCollection(section)
        ? section.items
        : [];
    for (const entry of entries) if (isMap(entry)) entry.flow = true;
  }
  return document.toString({ lineWidth: 0 });
}
