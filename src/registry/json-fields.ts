import { abbreviatedJson, isObject } from "../schemas/typed-value.ts";
import { Code, RegistryError } from "./errors.ts";

/**
 * The fields of a JSON object in a request or record. A field that is null counts as missing, and a
 * field of the wrong type causes a `RegistryError`.
 */
export class JsonFields {
  readonly values: Readonly<Record<string, unknown>>;

  constructor(value: unknown, what: string) {
    if (!isObject(value)) throw invalidField(what, value, "an object");
    this.values = value;
  }

  static parse(text: string): JsonFields {
    try {
      return new JsonFields(JSON.parse(text), "The body");
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      throw new RegistryError(Code.badRequest, `The body is not valid JSON: ${error.message}.`);
    }
  }

  get names(): string[] {
    return Object.keys(this.values);
  }

  text(name: string): string | undefined {
    const found = this.values[name];
    if (typeof found === "string" || found === undefined) return found;
    const value = this.read(name, "a string", (each) => typeof each !== "object");
    return value === undefined ? undefined : String(value);
  }

  integer(name: string): number | undefined {
    const found = this.values[name];
    if (found === undefined || (typeof found === "number" && Object.is(found, found | 0))) return found;
    const isValid = (each: unknown): boolean => typeof each !== "object" && String(Number(each) | 0) === String(each);
    const value = this.read(name, "a 32-bit integer", isValid);
    return value === undefined ? undefined : Number(value);
  }

  flag(name: string): boolean | undefined {
    const value = this.read(
      name,
      "true or false",
      (each) => typeof each === "boolean" || each === "true" || each === "false",
    );
    return value === undefined ? undefined : String(value) === "true";
  }

  texts(name: string): string[] {
    const isValid = (each: unknown): boolean => Array.isArray(each) && each.every((item) => typeof item === "string");
    return (this.read(name, "a list of strings", isValid) ?? []) as string[];
  }

  object(name: string): JsonFields | undefined {
    const value = this.values[name] ?? undefined;
    return value === undefined ? undefined : new JsonFields(value, `"${name}"`);
  }

  objects(name: string): JsonFields[] {
    const items = (this.read(name, "a list", Array.isArray) ?? []) as unknown[];
    return items.map((each) => new JsonFields(each, `An item of "${name}"`));
  }

  requiredText(name: string): string {
    return this.text(name) ?? missing(name);
  }

  requiredInteger(name: string): number {
    return this.integer(name) ?? missing(name);
  }

  private read(name: string, expected: string, isValid: (value: unknown) => boolean): unknown {
    const value = this.values[name] ?? undefined;
    if (value === undefined || isValid(value)) return value;
    throw invalidField(`"${name}"`, value, expected);
  }
}

export function invalidField(what: string, value: unknown, expected: string): RegistryError {
  const shown = Array.isArray(value) ? "a list" : isObject(value) ? "an object" : abbreviatedJson(value);
  return new RegistryError(Code.badRequest, `${what} is ${shown}; expected ${expected}.`);
}

function missing(name: string): never {
  throw new RegistryError(Code.badRequest, `"${name}" is missing.`);
}
