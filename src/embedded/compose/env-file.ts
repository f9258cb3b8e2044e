// Node's `parseEnv` knows neither `NAME: VALUE` nor variables, and its result does not show which quotes a value had.
import { Failure } from "../../runtime/failure.ts";
import { readText } from "./fields.ts";
import { interpolate, type Variables } from "./interpolation.ts";

const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", $: "$$", "\\": "\\", '"': '"' };

/**
 * Returns `earlier` with the variables of a file, by the rules of Compose. Where a value names a variable, `outer` takes
 * precedence. With `isRaw`, values are taken as they are written.
 */
export function readEnvFile(path: string, outer: Variables, earlier: Variables, isRaw = false): Variables {
  const text = readText(path).trimEnd();
  const entry = isRaw
    ? /\s*(?:#.*|([^=\s]+)(?:=(.*))?)/y
    : /\s*(?:#.*|(?:export[ \t]+)?([\p{L}\d_.[\]-]+)[ \t]*(?:[=:][ \t]*('(?:\\[\s\S]|[^'\\])*'|"(?:\\[\s\S]|[^"\\])*"|(?![ \t"']).*)|$))/muy;
  const variables = { ...earlier };
  const known = { ...earlier, ...outer };
  for (let at = 0; at < text.length; at = entry.lastIndex) {
    const match = entry.exec(text);
    if (match === null) {
      const line = text.slice(0, at + text.slice(at).search(/\S/)).split("\n").length;
      throw new Failure(`Line ${line} of ${path} is invalid.`, "Write NAME=VALUE, and close its quotes.");
    }
    const [, name, given] = match;
    const value = given === undefined ? outer[name] : isRaw ? given : parseValue(given, known);
    if (name === undefined || typeof value !== "string") continue;
    variables[name] = value;
    known[name] = outer[name] ?? value;
  }
  return variables;
}

function parseValue(text: string, variables: Variables): string {
  const inner = text.slice(1, -1);
  if (text[0] === "'") return inner.replaceAll("\\'", "'");
  const plain =
    text[0] === '"' ? inner.replace(/\\(.)/g, (all, letter) => ESCAPES[letter] ?? all) : text.split(" #")[0].trimEnd();
  return interpolate(plain, variables);
}
