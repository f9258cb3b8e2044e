import { Failure } from "../../runtime/failure.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

/** Replaces `$NAME`, `${NAME}`, `$$` and forms such as `${NAME:-default}` by the rules of Compose. Adds missing names to `unset`. */
export function interpolate(text: string, variables: Variables, unset?: Set<string>): string {
  const start = /\$(?:\$|([A-Za-z_]\w*)|\{(\w+)(:?[-+?])?)/g;
  let result = "";
  let end = 0;
  for (let match = start.exec(text); match !== null; match = start.exec(text)) {
    const [, bare, braced, operator = ""] = match;
    result += text.slice(end, match.index);
    end = braced === undefined ? start.lastIndex : closingBrace(text, start.lastIndex) + 1;
    const name = bare ?? braced;
    if (braced !== undefined && operator === "" && end > start.lastIndex + 1)
      throw new Failure(`Invalid variable: ${text.slice(match.index, end)}.`, "Write $$ for a dollar sign.");
    if (name !== undefined && operator === "" && variables[name] === undefined) unset?.add(name);
    result +=
      name === undefined ? "$" : valueOfVariable(name, operator, text.slice(start.lastIndex, end - 1), variables);
    start.lastIndex = end;
  }
  return result + text.slice(end);
}

function valueOfVariable(name: string, operator: string, operand: string, variables: Variables): string {
  const value = Object.hasOwn(variables, name) ? variables[name] : undefined;
  const isSet = value !== undefined && (value !== "" || !operator.startsWith(":"));
  if (operator.endsWith("+")) return isSet ? interpolate(operand, variables) : "";
  if (isSet) return value;
  if (operator.endsWith("?")) throw new Failure(`The variable ${name} is required.`, operand);
  return interpolate(operand, variables);
}

function closingBrace(text: string, from: number): number {
  for (let at = from, depth = 1; at < text.length; at++) {
    if (text[at] === "{") depth++;
    else if (text[at] === "}" && --depth === 0) return at;
  }
  throw new Failure(`A variable in "${text}" has no closing brace.`);
}
