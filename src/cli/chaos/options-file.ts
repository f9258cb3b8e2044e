// Reads a project's options for `holdfast chaos`. Its fields have the names and values of the flags.

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import type { Option } from "commander";
import { decodeTextFile } from "../../core/config/file-text.ts";
import { formatValue } from "../../embedded/error.ts";
import { isPlainObject } from "../../embedded/options.ts";
import { findRepeatedName } from "../../embedded/seed/repeated-names.ts";
import { placeText } from "../../embedded/seed/seed-places.ts";
import { ExitCode, Failure, messageOf } from "../../runtime/failure.ts";
import { parseJsonTree } from "../../schemas/json-index.ts";

export const OPTIONS_FILE = "holdfast-chaos.json";

const SCHEMA_FILE = /^([\w.-]+=)?(.*\.(?:avsc|proto|json)(?:#.*)?)$/i;

/**
 * Returns the values in the file at `given`, or else in the default file if there is one. They are named and parsed as
 * `flags` are. Throws a usage `Failure` that names the file and the field.
 */
export async function readOptionsFile(
  given: string | undefined,
  flags: readonly Option[],
): Promise<Record<string, unknown>> {
  if (given === undefined && !existsSync(OPTIONS_FILE)) return {};
  const path = given ?? OPTIONS_FILE;
  const label = given === undefined ? path : `--options ${path}`;
  const text = await readFile(path)
    .then(decodeTextFile)
    .catch((error: unknown) => {
      throw new Failure(`${label}: the file cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
    });
  try {
    return parseOptions(text, resolve(dirname(path)), flags);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    throw new Failure(`${label}: ${error.message}`, error.advice, ExitCode.usage);
  }
}

function parseOptions(text: string, folder: string, flags: readonly Option[]): Record<string, unknown> {
  const known = flags.filter(({ long }) => long !== "--options");
  const values: Record<string, unknown> = {};
  for (const [field, value] of Object.entries(parseObject(text))) {
    const flag = known.find((each) => each.name() === field || each.attributeName() === field);
    const name = flag?.attributeName() ?? field;
    if (Object.hasOwn(values, name)) throw new Failure(`the field "${field}" is given twice.`);
    if (flag !== undefined) values[name] = parseFlag(field, value, flag);
    else if (field === "command") values[name] = parseCommand(value);
    else if (field === "env") values[name] = parseVariables(value);
    else {
      const names = ["command", "env", ...known.map((each) => each.name())].join(", ");
      throw new Failure(`unknown field ${formatValue(field)}.`, `The fields are ${names}.`);
    }
  }
  for (const name of ["seed", "junit"]) if (name in values) values[name] = resolve(folder, values[name] as string);
  for (const name of ["schema", "keySchema"])
    values[name] = (values[name] as string[] | undefined)?.map((schema) =>
      schema.replace(SCHEMA_FILE, (_, topic = "", file) => topic + resolve(folder, file)),
    );
  return { ...values, cwd: folder };
}

function parseObject(text: string): Record<string, unknown> {
  try {
    // Unlike JSON.parse, this parser names the line of an error.
    parseJsonTree(text);
  } catch (error) {
    throw new Failure(`invalid JSON: ${messageOf(error)}.`);
  }
  const file: unknown = JSON.parse(text);
  if (!isPlainObject(file)) throw new Failure('it must be an object, such as {"input": "orders"}.');
  const repeated = findRepeatedName(text);
  if (repeated !== null)
    throw new Failure(
      `the field ${formatValue(placeText(repeated))} is given twice.`,
      "Put several values into an array.",
    );
  return file;
}

function parseFlag(field: string, value: unknown, flag: Option): unknown {
  if (typeof value === "boolean" && !flag.required) return value || undefined;
  if (flag.isBoolean()) throw wrongType(field, value, "true or false");
  const isRepeatable = Array.isArray(flag.defaultValue);
  const items: unknown[] = isRepeatable && Array.isArray(value) ? value : [value];
  return items.reduce((before, item) => {
    if (typeof item !== "string" && typeof item !== "number")
      throw wrongType(field, value, isRepeatable ? "a string or an array of strings" : "a string or a number");
    if (flag.argChoices?.includes(String(item)) === false)
      throw wrongType(field, value, `one of ${flag.argChoices.join(", ")}`);
    return flag.parseArg?.(String(item), before) ?? item;
  }, flag.defaultValue);
}

function parseCommand(value: unknown): string[] {
  if (Array.isArray(value) && value.length > 0 && value.every((word) => typeof word === "string")) return value;
  throw wrongType("command", value, 'an array of strings, such as ["python", "app.py"]');
}

function parseVariables(value: unknown): Record<string, string> {
  const entries = isPlainObject(value) ? Object.entries(value) : null;
  if (entries === null || entries.some(([, each]) => typeof each === "object"))
    throw wrongType("env", value, "an object of strings");
  return Object.fromEntries(entries.map(([name, each]) => [name, String(each)]));
}

function wrongType(field: string, value: unknown, allowed: string): Failure {
  return new Failure(`"${field}" is ${formatValue(value)}, but must be ${allowed}.`);
}
