// Parses and merges the YAML documents of compose files.
import { isNode, isScalar, parseAllDocuments, visit } from "yaml";
import { Failure, messageOf } from "../../runtime/failure.ts";
import { isPlainObject } from "../options.ts";
import { type Fields, fieldsOf, readText } from "./fields.ts";

/** Anchors that refer to each other multiply a file's size. */
const MAX_VALUES = 200_000;
const TAG = /^!(reset|override)$/;
/** Lists that a later file replaces. It extends all others. */
const REPLACED_LISTS = ["command", "entrypoint", "test"];

export interface ComposeDocument {
  readonly fields: Fields;
  /** The paths with the tag `!reset` or `!override`, at which earlier files do not count. */
  readonly resets: readonly (readonly string[])[];
}

/** Returns a file's documents, with `replace` applied to each string. */
export function readDocuments(path: string, replace: (text: string) => string): ComposeDocument[] {
  const options = { merge: true, intAsBigInt: true, uniqueKeys: false, logLevel: "error" } as const;
  return parseAllDocuments(readText(path), options).map((document) => {
    const resets: string[][] = [];
    let count = 0;
    const resolved = (value: unknown, at: readonly string[]): unknown => {
      if (++count > MAX_VALUES || at.length > 100)
        throw new Error(`it has more than ${MAX_VALUES} values or 100 levels`);
      if (Array.isArray(value)) return value.map((each) => resolved(each, [...at, ""]));
      if (!isPlainObject(value)) return typeof value === "string" ? replace(value) : value;
      const entries = Object.entries(value).map(([tagged, each]) => {
        const [key, tag] = tagged.split("\0");
        if (tag !== undefined) resets.push([...at, key]);
        return tag === "!reset" ? [] : [[key, resolved(each, [...at, key])]];
      });
      return Object.fromEntries(entries.flat());
    };
    try {
      if (document.errors.length > 0) throw document.errors[0];
      visit(document, {
        // In the key, a tag survives anchors and the conversion to plain values.
        Pair(_, { key, value }) {
          if (isScalar(key) && isNode(value) && TAG.test(value.tag ?? "")) key.value = `${key.value}\0${value.tag}`;
        },
        // Compose also reads the numbers of YAML 1.1.
        Scalar(role, node) {
          if (role === "key" || node.type !== "PLAIN" || node.tag || !/^\d[\d_]*$/.test(node.source ?? "")) return;
          node.value = BigInt(
            String(node.source)
              .replaceAll("_", "")
              .replace(/^0(?=[0-7]+$)/, "0o"),
          );
        },
      });
      return { fields: fieldsOf(resolved(document.toJS({ maxAliasCount: MAX_VALUES }), [])), resets };
    } catch (error) {
      throw error instanceof Failure ? error : new Failure(`Invalid YAML in ${path}: ${messageOf(error).trim()}`);
    }
  });
}

/** Returns `base` with a later document, whose services are in the long syntax too. */
export function merge(base: Fields, { fields, resets }: ComposeDocument): Fields {
  const merged = new Map<string, unknown>();
  for (const key of Object.keys({ ...base, ...fields })) {
    const inner = resets.filter(([first]) => first === key).map((path) => path.slice(1));
    const [earlier, later] = [inner.some(({ length }) => length === 0) ? undefined : base[key], fields[key]];
    if (isPlainObject(earlier) && isPlainObject(later ?? {}))
      merged.set(key, merge(earlier, { fields: fieldsOf(later), resets: inner }));
    else if (Array.isArray(earlier) && Array.isArray(later) && !REPLACED_LISTS.includes(key))
      merged.set(key, [...earlier, ...later]);
    else if (later !== undefined || earlier !== undefined) merged.set(key, later === undefined ? earlier : later);
  }
  return Object.fromEntries(merged);
}
