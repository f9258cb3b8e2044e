// An Avro schema has no imports: it only names the types that other files define.
import type { SchemaFormat } from "./part-formats.ts";

type File = SchemaFormat["files"][number];

const BUILT_IN = /^(null|boolean|int|long|float|double|bytes|string|record|error|enum|fixed|array|map)$/;

/** Returns the files that `main` needs, each after those that it needs itself. Reads `candidates` only as far as necessary. */
export function avroNeighbours(main: File, candidates: Iterator<File>): File[] {
  const definers = new Map<string, File>();
  const definerOf = (name: string): File | undefined => {
    while (!definers.has(name)) {
      const { done, value } = candidates.next();
      if (done) break;
      for (const each of namesIn(value.text).defined) if (!definers.has(each)) definers.set(each, value);
    }
    return definers.get(name);
  };
  const known = new Set<string>();
  const neededBy = (file: File): File[] => {
    const { defined, used } = namesIn(file.text);
    for (const name of defined) known.add(name);
    return used.flatMap(([full, short]) => {
      const found = known.has(full) || known.has(short) ? undefined : (definerOf(full) ?? definerOf(short));
      return found === undefined ? [] : [...neededBy(found), found];
    });
  };
  return neededBy(main);
}

/** Returns the full names that a schema defines, and those that it uses, each also as it is written. */
function namesIn(text: string): { defined: string[]; used: string[][] } {
  const names = { defined: [] as string[], used: [] as string[][] };
  const pending: [type: unknown, namespace: string][] = [[parse(text), ""]];
  for (const [type, outer] of pending) {
    const full = (name: string, space: unknown): string => (name.includes(".") || !space ? name : `${space}.${name}`);
    if (typeof type === "string" && !BUILT_IN.test(type)) names.used.push([full(type, outer), type]);
    if (typeof type !== "object" || type === null) continue;
    const { name, namespace = outer, type: inner, items, values, fields } = type as Record<string, unknown>;
    const own =
      typeof name === "string" && /^(record|error|enum|fixed)$/.test(String(inner)) ? full(name, namespace) : null;
    if (own !== null) names.defined.push(own);
    for (const each of Array.isArray(type) ? type : [inner, items, values, fields])
      pending.push([each, own?.replace(/\.?[^.]*$/, "") ?? outer]);
  }
  return names;
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text.replace(/("(?:\\.|[^"\\])*")|\/\*[\s\S]*?\*\/|\/\/.*/g, "$1"));
  } catch {
    // An invalid neighbour defines nothing, and the parser reports an invalid main file.
    return null;
  }
}
