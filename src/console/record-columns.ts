// Fields of records as columns of the message list, and the place of a search's match.

import { comparisonsIn, type Path, type PathStep, parseCondition, pathText } from "../admin/search/condition.ts";
import { member } from "../admin/search/field-walk.ts";
import { withAnySpacing } from "../admin/search/record-filter.ts";
import { unescaped } from "../admin/search/scalars.ts";
import { Failure } from "../runtime/failure.ts";
import { isJson, quoteLongNumbers } from "../schemas/json-text.ts";
import type { Message, Shown } from "./shapes.ts";

export interface FieldColumn {
  /** The path as a condition has it, such as `json.data.total`. */
  readonly name: string;
  readonly path: Path;
}

/** Returns the fields that a condition compares; none if it is invalid, which the search field reports. */
export function comparedFields(condition: string): FieldColumn[] {
  try {
    const paths = comparisonsIn(parseCondition(condition)).map(({ path }) => path);
    return paths
      .filter(({ steps }) => steps.length > 0)
      .map((path) => ({ name: pathText(path.root, path.steps), path }));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return [];
  }
}

/** Reads paths that are separated by commas. `invalid` has those that name no field. */
export function parseColumns(text: string): { columns: FieldColumn[]; invalid: string[] } {
  const names: string[] = text.match(/(?:"(?:[^"\\]|\\.)*"|[^,])+/g) ?? [];
  const fields = names.map((name) => comparedFields(`${name} == null`));
  return { columns: fields.flat(), invalid: names.filter((_, at) => fields[at].length === 0) };
}

/** Returns a field's text, with all digits of its numbers; null if the record lacks it, and "?" if it was cut short. */
export function fieldText(record: Pick<Message, "key" | "value" | "headers">, { root, steps }: Path): string | null {
  const found =
    root === "headers"
      ? record.headers
          .filter(({ key }) => key === (steps[0] ?? key))
          .flatMap(({ value, number }) =>
            steps.length > 1 ? fieldsOf(value, steps.slice(1)) : (number ?? value?.text ?? (value && `0x${value.hex}`)),
          )
      : fieldsOf(root === "key" ? record.key : record.value, steps);
  return found.length === 0
    ? null
    : found.map((each) => (typeof each === "string" ? each : JSON.stringify(each))).join(", ");
}

function fieldsOf(part: Shown | null, steps: readonly PathStep[]): unknown[] {
  if ((part?.decoded?.json ? part.decoded : part)?.cut) return ["?"];
  const text = (part?.decoded?.json ?? part?.text ?? "").trimStart();
  let found: unknown[] = isJson(text) ? [JSON.parse(quoteLongNumbers(text))] : [];
  for (const step of steps)
    found = step === null ? found.filter(Array.isArray).flat() : found.map((each) => member(each, step));
  return found.filter((each) => each !== undefined);
}

/** Splits `text` at the first match of `wanted`, and keeps at most `lead` characters before it. Null if there is none. */
export function excerpt(
  text: string,
  wanted: string,
  lead: number,
): [before: string, match: string, after: string] | null {
  if (wanted.trim() === "" || wanted.length > 2000) return null;
  // As in the search, JSON matches with any spacing, and with or without its escapes.
  const pattern = new RegExp(
    /"\s*:/.test(wanted) ? (withAnySpacing(wanted) ?? "") : wanted.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"),
    "i",
  );
  const found =
    pattern.exec(text) ??
    unescaped(text)
      .map((each) => pattern.exec(each))
      .find(Boolean);
  if (!found) return null;
  const { input, index, 0: match } = found;
  const before =
    index > lead ? `…${input.slice(index - lead, index).replace(/^[\udc00-\udfff]/, "")}` : input.slice(0, index);
  return [before, match, input.slice(index + match.length, index + match.length + 240)];
}
