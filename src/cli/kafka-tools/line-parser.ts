import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { usage } from "./arguments.ts";
import type { Properties } from "./properties.ts";

const SEPARATORS = {
  "key.separator": "\t",
  "headers.delimiter": "\t",
  "headers.separator": ",",
  "headers.key.separator": ":",
};
type Separator = keyof typeof SEPARATORS;

export const READER_PROPERTIES = [
  "parse.key",
  "parse.headers",
  "ignore.error",
  "null.marker",
  ...Object.keys(SEPARATORS),
];

/**
 * Returns a parser for the console producer's lines. It yields several records if a line contains carriage returns.
 * Its strings have one character for each byte, so that bytes which are not UTF-8 stay unchanged.
 */
export function lineParser(properties: Properties): (line: Uint8Array) => Iterable<RecordInput> {
  const [hasKey, hasHeaders, isLenient] = ["parse.key", "parse.headers", "ignore.error"].map((name) =>
    properties.flag(name),
  );
  const given = new Map([...properties].map(([name, value]) => [name, Buffer.from(value).toString("latin1")]));
  const separator = (name: Separator): string => given.get(name) ?? SEPARATORS[name];
  const betweenHeaders = headerPattern(separator("headers.separator"));
  const bytes = (text: string | null): Uint8Array | null =>
    text === null || text === given.get("null.marker") ? null : Buffer.from(text, "latin1");
  let lineNumber = 0;
  const cut = (text: string, name: Separator): [before: string | null, rest: string] => {
    const at = text.indexOf(separator(name));
    if (at >= 0) return [text.slice(0, at), text.slice(at + separator(name).length)];
    if (isLenient) return [null, text];
    throw new Failure(`Line ${lineNumber} has no ${name} ${JSON.stringify(properties.get(name) ?? SEPARATORS[name])}.`);
  };
  const header = (text: string): { key: Uint8Array; value: Uint8Array | null } => {
    const [name, rest] = cut(text, "headers.key.separator");
    const key = bytes(name ?? rest);
    if (key === null) throw new Failure(`Line ${lineNumber} has the null.marker as the name of a header.`);
    return { key, value: name === null ? null : bytes(rest) };
  };
  return function* (line) {
    for (const text of Buffer.from(line).toString("latin1").replace(/\r$/, "").split("\r")) {
      lineNumber++;
      const [list, rest] = hasHeaders ? cut(text, "headers.delimiter") : [null, text];
      const [key, value] = hasKey ? cut(rest, "key.separator") : [null, rest];
      const headers = list === null || bytes(list) === null ? [] : list.split(betweenHeaders).map(header);
      yield { key: bytes(key), value: bytes(value), headers };
    }
  };
}

function headerPattern(text: string): RegExp {
  try {
    return new RegExp(text);
  } catch {
    throw usage(`headers.separator=${text} is an invalid regular expression.`);
  }
}
