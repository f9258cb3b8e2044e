import { DecodingError } from "./shown-value.ts";

/** Maximum nesting of a schema's text: JSON's objects and arrays, or Protobuf's blocks. */
export const MAX_NESTING = 200;
/** Maximum length of a full name. Every nested name repeats the name around it. */
const MAX_NAME_LENGTH = 1000;
/** Maximum number of schemas that a schema references, directly or not. */
export const MAX_REFERENCES = 500;
const MAX_PARTS = 50_000;
const MAX_STEPS = 500_000;
const MAX_WALK_DEPTH = 400;

/** Thrown if a schema is invalid or exceeds a limit. The message is a clause without a full stop. */
export class SchemaError extends DecodingError {}

/** Returns what `find` finds, or nothing if it throws a `SchemaError`. */
export function unlessInvalid<T>(find: () => T[]): T[] {
  try {
    return find();
  } catch (error) {
    if (!(error instanceof SchemaError)) throw error;
    return [];
  }
}

/** Throws a `SchemaError` if `depth` exceeds `MAX_NESTING`. */
export function checkNesting(depth: number): void {
  if (depth > MAX_NESTING) throw new SchemaError(`it is nested more than ${MAX_NESTING} levels deep`);
}

/** Joins a namespace and a name. Throws a `SchemaError` if the result is too long. */
export function qualifiedName(scope: string, name: string): string {
  const full = scope === "" ? name : `${scope}.${name}`;
  if (full.length <= MAX_NAME_LENGTH) return full;
  throw new SchemaError(`the name ${full.slice(0, 40)}… is longer than ${MAX_NAME_LENGTH} characters`);
}

/** Returns the part of a full name before its last dot. */
export function scopeOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf(".")));
}

/** Counts the JSON values or Protobuf tokens of a schema and its references, on which all costs depend. */
export class PartCount {
  private count = 0;

  add(parts = 1): void {
    this.count += parts;
    if (this.count > MAX_PARTS)
      throw new SchemaError(`it has more than ${MAX_PARTS} values or tokens, including its references`);
  }
}

/**
 * Limits a walk through schemas. Types refer to each other by name, so a short text can describe a
 * very deep or very large tree.
 */
export class Budget {
  private steps = 0;
  private depth = 0;

  spend(steps: number): void {
    this.steps += steps;
    if (this.steps > MAX_STEPS) throw new SchemaError(`checking it takes more than ${MAX_STEPS} steps`);
  }

  /** Runs `step` one level deeper. */
  descend<T>(step: () => T): T {
    this.spend(1);
    if (this.depth >= MAX_WALK_DEPTH)
      throw new SchemaError(`its types are nested more than ${MAX_WALK_DEPTH} levels deep`);
    this.depth++;
    try {
      return step();
    } finally {
      this.depth--;
    }
  }
}
