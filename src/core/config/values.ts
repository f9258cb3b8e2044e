import { assert } from "../base/assert.ts";
import { javaDouble } from "../base/java-double.ts";
import type { BrokerNames, ConfigNames, Definitions } from "./catalogue.ts";
import type { ConfigDefinition, ConfigType } from "./definition.ts";
import type { ConfigValues } from "./node-config.ts";

/**
 * Typed value of a config; null if the config has no value. Class names and passwords are strings.
 */
export type ConfigValue = boolean | number | string | readonly string[] | null;

export type ParsedValue =
  | { readonly value: Exclude<ConfigValue, null>; readonly reason: null }
  | { readonly value: null; readonly reason: string };

const RANGES: Partial<Record<ConfigType, readonly [bigint, bigint]>> = {
  short: [-32768n, 32767n],
  int: [-2147483648n, 2147483647n],
  long: [-9223372036854775808n, 9223372036854775807n],
};
/** Units, keyed by the last word of a config's name. */
const UNITS: Readonly<Record<string, string | undefined>> = {
  ms: "milliseconds",
  seconds: "seconds",
  minutes: "minutes",
  hours: "hours",
  bytes: "bytes",
};
const DOUBLE = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?[df]?$/i;

/** Nearly all values are defaults, and each start of a node reads hundreds of them several times. */
const parsedDefaults: WeakMap<ConfigDefinition, ParsedValue> = new WeakMap();

/**
 * Parses a value according to the type and limits of its definition. If the value is invalid,
 * `reason` explains why in a clause such as "it must be …".
 */
export function parseValue(definition: ConfigDefinition, given: string): ParsedValue {
  if (given !== definition.defaultValue) return parseText(definition, given);
  if (!parsedDefaults.has(definition)) parsedDefaults.set(definition, parseText(definition, given));
  return parsedDefaults.get(definition) as ParsedValue;
}

function parseText(definition: ConfigDefinition, given: string): ParsedValue {
  const text = given.trim();
  switch (definition.type) {
    case "boolean": {
      const lower = text.toLowerCase();
      if (lower === "true" || lower === "false") return { value: lower === "true", reason: null };
      return invalid("it must be true or false");
    }
    case "short":
    case "int":
    case "long": {
      const [lowest, highest] = RANGES[definition.type]!;
      const parsed = /^[+-]?\d+$/.test(text) ? BigInt(text.replace(/^\+/, "")) : null;
      if (parsed === null || parsed < lowest || parsed > highest) {
        const unit = UNITS[definition.name.slice(definition.name.lastIndexOf(".") + 1)];
        const what = unit === undefined ? "a whole number" : `a whole number of ${unit}`;
        return invalid(`it must be ${what} from ${lowest} to ${highest}`);
      }
      return checkNumber(definition, clamp(parsed));
    }
    case "double":
      if (!DOUBLE.test(text)) return invalid("it must be a number");
      return checkNumber(definition, Number(text.replace(/[df]$/i, "")));
    case "list": {
      const items = text === "" ? [] : text.split(/\s*,\s*/);
      return checkList(definition, items);
    }
    case "password":
      return { value: text, reason: null };
    default:
      return checkText(definition, text);
  }
}

/**
 * Returns a phrase that describes the allowed values and completes "it must be …", or null if every
 * value of the type is allowed.
 */
export function allowedValues(definition: ConfigDefinition): string | null {
  const { min, max, alsoAllowed, oneOf, patternDescription, nonEmpty } = definition;
  const orElse = alsoAllowed === undefined ? "" : ` or ${alsoAllowed}`;
  if (min !== undefined && max !== undefined) return `from ${min} to ${max}${orElse}`;
  if (min !== undefined) return `at least ${min}${orElse}`;
  if (oneOf !== undefined)
    return definition.type === "list" ? `some of ${oneOf.join(", ")}` : `one of ${oneOf.join(", ")}`;
  if (patternDescription !== undefined) return `of the form ${patternDescription}`;
  return nonEmpty ? "not empty" : null;
}

function invalid(reason: string): ParsedValue {
  return { value: null, reason };
}

/**
 * Clamps a 64-bit number to the range of safe integers. Larger numbers all mean "forever" or "no
 * limit".
 */
function clamp(value: bigint): number {
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) return Number.MAX_SAFE_INTEGER;
  if (value < BigInt(Number.MIN_SAFE_INTEGER)) return Number.MIN_SAFE_INTEGER;
  return Number(value);
}

function checkNumber(definition: ConfigDefinition, value: number): ParsedValue {
  const { min, max, alsoAllowed } = definition;
  const isLow = min !== undefined && value < min;
  const isHigh = max !== undefined && value > max;
  if ((isLow || isHigh) && value !== alsoAllowed) return invalid(`it must be ${allowedValues(definition)}`);
  return { value, reason: null };
}

function checkText(definition: ConfigDefinition, value: string): ParsedValue {
  return isAllowedText(definition, value)
    ? { value, reason: null }
    : invalid(`it must be ${allowedValues(definition)}`);
}

function checkList(definition: ConfigDefinition, items: readonly string[]): ParsedValue {
  if (items.length === 0 && definition.nonEmpty) return invalid("it must not be empty");
  if (items.includes("")) return invalid("it must not have empty items");
  const combinesExclusiveItem =
    items.length > 1 && definition.exclusiveItem !== undefined && items.includes(definition.exclusiveItem);
  if (combinesExclusiveItem || !items.every((item) => isAllowedText(definition, item))) {
    return invalid(`${definition.oneOf === undefined ? "each part" : "it"} must be ${allowedValues(definition)}`);
  }
  // Remove duplicates.
  return { value: [...new Set(items)], reason: null };
}

function isAllowedText(definition: ConfigDefinition, value: string): boolean {
  const { oneOf, ignoreCase, nonEmpty, pattern } = definition;
  if (nonEmpty && value === "") return false;
  if (pattern !== undefined && !pattern.test(value)) return false;
  if (oneOf === undefined) return true;
  return ignoreCase ? oneOf.some((one) => one.toLowerCase() === value.toLowerCase()) : oneOf.includes(value);
}

/** Returns a value in the format of Kafka's tools. Invalid values are returned unchanged. */
export function canonicalText(definition: ConfigDefinition, text: string): string {
  const { value } = parseValue(definition, text);
  if (value === null) return text;
  switch (definition.type) {
    case "short":
    case "int":
    case "long":
      return BigInt(text.trim().replace(/^\+/, "")).toString();
    case "double":
      return javaDouble(value as number);
    case "list":
      return (value as readonly string[]).join(",");
    default:
      return String(value);
  }
}

/** Typed access to the configs of one scope. */
export abstract class DefinedValues<Names extends ConfigNames = BrokerNames> implements ConfigValues<Names> {
  private readonly definitions: Definitions;

  constructor(definitions: Definitions) {
    this.definitions = definitions;
  }

  /** Returns the effective value, parsed as the definition's type. */
  protected abstract value(definition: ConfigDefinition): ConfigValue;

  number(name: Names["number"]): number {
    const value = this.optionalNumber(name);
    assert(value !== null, `${name} has no value`);
    return value;
  }

  optionalNumber(name: Names["number"]): number | null {
    const value = this.value(this.definition(name));
    assert(value === null || typeof value === "number", `${name} is not a number`);
    return value;
  }

  boolean(name: Names["boolean"]): boolean {
    const value = this.value(this.definition(name));
    assert(typeof value === "boolean", `${name} is not a boolean`);
    return value;
  }

  text(name: Names["text"]): string {
    const value = this.optionalText(name);
    assert(value !== null, `${name} has no value`);
    return value;
  }

  optionalText(name: Names["text"]): string | null {
    const value = this.value(this.definition(name));
    assert(value === null || typeof value === "string", `${name} is not a string`);
    return value;
  }

  list(name: Names["list"]): readonly string[] {
    const value = this.value(this.definition(name));
    assert(value === null || typeof value === "object", `${name} is not a list`);
    return value ?? [];
  }

  private definition(name: string): ConfigDefinition {
    const definition = this.definitions.get(name);
    assert(definition !== undefined, `no config is named ${name}`);
    return definition;
  }
}

/**
 * Returns the message for a client that sets the config `name` to `text`, or null if the value is valid. It has Apache
 * Kafka's phrase, because applications' tests compare messages.
 */
export function invalidValueMessage(definition: ConfigDefinition, name: string, text: string): string | null {
  const { reason } = parseValue(definition, text);
  if (reason === null) return null;
  const { min, max, oneOf, pattern, nonEmpty, exclusiveItem, ...unlimited } = definition;
  const { type, alsoAllowed, isSensitive } = definition;
  const invalid = (shown: string, phrase: string): string =>
    `Invalid value ${isSensitive ? "[hidden]" : shown} for configuration ${name}: ${phrase}`;
  const { value } = parseValue(unlimited, text);
  if (type === "boolean") return invalid(text, "Expected value to be either true or false");
  if (value === null) {
    if (type === "list") return `Configuration '${name}' values must not be empty.`;
    return invalid(text, `Not a number of type ${type.toUpperCase()}; ${reason}`);
  }
  if (typeof value === "number") {
    const bound = value < (min ?? value) ? `at least ${min}` : `no more than ${max}`;
    const range = alsoAllowed === undefined || max === undefined ? bound : `between ${min} and ${max}`;
    const orElse = alsoAllowed === undefined ? "" : ` or equal to ${alsoAllowed}`;
    return invalid(type === "double" ? javaDouble(value) : text, `Value must be ${range}${orElse}`);
  }
  const items = [value].flat().map(String);
  const unknown = oneOf && items.find((item) => parseValue(definition, item).reason !== null);
  if (unknown !== undefined) return invalid(unknown, `String must be one of: ${oneOf?.join(", ")}`);
  if (!name.endsWith(".throttled.replicas")) return invalid(text, reason);
  const format = "a list of replicas in the following format: [partitionId]:[brokerId],[partitionId]:[brokerId],...";
  return invalid(`[${items.join(", ")}]`, `${name} must be the literal '*' or ${format}`);
}
