import { fromJavaPattern } from "./java-pattern.ts";

/** A rule that converts the subject of a certificate to a user name (KIP-371). */
interface MappingRule {
  readonly pattern: RegExp;
  /** The same pattern, anchored at both ends. */
  readonly whole: RegExp;
  readonly replacement: string;
  readonly letterCase: "" | "L" | "U";
}

const RULE = /\s*(?:DEFAULT|RULE:((?:\\.|[^\\/])*)\/((?:\\.|[^\\/])*)\/([LU]?))\s*(?:,[\s,]*|$)/y;
const FORM = "each rule must be DEFAULT or RULE:PATTERN/REPLACEMENT/, then L or U for lower or upper case";

/** The rules in `ssl.principal.mapping.rules`. The first rule that matches a subject applies. */
export class PrincipalMapping {
  private readonly rules: readonly MappingRule[];

  private constructor(rules: readonly MappingRule[]) {
    this.rules = rules;
  }

  /** Parses the rules. If one is invalid, returns the reason. */
  static parse(text: string): PrincipalMapping | string {
    const rules: MappingRule[] = [];
    for (RULE.lastIndex = 0; RULE.lastIndex < text.length;) {
      const match = RULE.exec(text);
      if (match === null) return FORM;
      // DEFAULT matches every subject and returns it unchanged.
      const [, source = "[\\d\\D]*", replacement = "$0", letterCase = ""] = match;
      let pattern: RegExp;
      try {
        const translated = fromJavaPattern(source);
        pattern = new RegExp(translated.source, `${translated.flags}g`);
      } catch (error) {
        return `the pattern ${source} is not a regular expression that JavaScript supports: ${(error as Error).message}`;
      }
      const unknown = [...replacement.matchAll(/(?<!\\)\$\{(\w+)\}/g)].find(
        ([, name]) => !source.includes(`(?<${name}>`),
      );
      if (unknown !== undefined) return `the pattern ${source} has no group ${unknown[1]}`;
      const whole = new RegExp(`^(?:${pattern.source})$`, pattern.flags.replace("g", ""));
      rules.push({ pattern, whole, replacement, letterCase: letterCase as MappingRule["letterCase"] });
    }
    return new PrincipalMapping(rules);
  }

  /** Returns the user name for the subject of a certificate, or null if no rule matches. */
  nameOf(subject: string): string | null {
    for (const { pattern, whole, replacement, letterCase } of this.rules) {
      if (!whole.test(subject)) continue;
      // As in Apache Kafka, the pattern must match the whole subject, but is then replaced wherever it is found.
      let [name, end] = ["", 0];
      for (const match of subject.matchAll(pattern)) {
        name += subject.slice(end, match.index) + expand(replacement, match);
        end = match.index + match[0].length;
      }
      name += subject.slice(end);
      if (letterCase === "") return name;
      return letterCase === "L" ? name.toLowerCase() : name.toUpperCase();
    }
    return null;
  }
}

/** Fills in the groups of a match. As in Apache Kafka, a reference to a number that no group has stays as it is. */
function expand(replacement: string, match: RegExpExecArray): string {
  return replacement.replace(/\\(.)|\$\{(\w+)\}|\$(\d\d?)/g, (whole, escaped?: string, name?: string, digits = "") => {
    if (escaped !== undefined) return escaped;
    if (name !== undefined) return match.groups?.[name] ?? "";
    if (Number(digits) < match.length) return match[Number(digits)] ?? "";
    return Number(digits[0]) < match.length ? (match[Number(digits[0])] ?? "") + digits[1] : whole;
  });
}
