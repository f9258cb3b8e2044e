import { brokerDefinitions } from "./catalogue.ts";
import type { Property } from "./properties.ts";
import { baseConfigName } from "./synonyms.ts";

/** An error or a warning about one property. */
export interface ConfigProblem {
  readonly name: string;
  /** Line number of the property in the file; 0 if the property comes from another source. */
  readonly line: number;
  /** End of a sentence that starts with the property, such as "it must be …". */
  readonly reason: string;
  /** Whole message: the property, its value, the line, and the reason. */
  readonly message: string;
}

/** Collects errors and warnings about the properties of one node. */
export class Problems {
  readonly errors: ConfigProblem[] = [];
  readonly warnings: ConfigProblem[] = [];
  private readonly given: ReadonlyMap<string, Property>;

  constructor(given: ReadonlyMap<string, Property>) {
    this.given = given;
  }

  /**
   * Adds an error. `reason` continues a sentence that starts with the property, such as "it must be
   * …".
   */
  error(name: string, reason: string): void {
    this.errors.push(this.createProblem(name, reason));
  }

  /** Adds an error that is about a variable or a file, which the message names. */
  errorElsewhere(message: string): void {
    if (!this.errors.some(({ reason }) => reason === message))
      this.errors.push({
        name: "",
        line: 0,
        reason: message,
        message: `${message[0].toUpperCase()}${message.slice(1)}.`,
      });
  }

  warn(name: string, reason: string): void {
    this.warnings.push(this.createProblem(name, reason));
  }

  /**
   * Returns whether the property has an error. Callers use this to avoid reporting follow-on
   * errors.
   */
  has(name: string): boolean {
    return this.errors.some((error) => error.name === name);
  }

  private createProblem(name: string, reason: string): ConfigProblem {
    const property = this.given.get(name);
    if (property === undefined) return { name, line: 0, reason, message: `${name} (not set): ${reason}.` };
    const value = property.isSecret === true || isSecret(name) ? "[hidden]" : property.value;
    const source = property.origin === undefined ? "" : ` (from ${property.origin})`;
    const place = property.line === 0 ? source : ` (line ${property.line})`;
    return { name, line: property.line, reason, message: `${name}=${value}${place}: ${reason}.` };
  }
}

/**
 * Returns whether the property's value must stay hidden. An unknown property counts as secret,
 * because it may be a stray part of a JAAS line, or another program's variable.
 */
export function isSecret(name: string): boolean {
  return brokerDefinitions.get(baseConfigName(name) ?? name)?.isSensitive ?? true;
}

/**
 * An error in a property. `reason` continues a sentence that starts with the property's name and
 * value.
 */
export interface SettingProblem {
  readonly name: string;
  readonly reason: string;
}
