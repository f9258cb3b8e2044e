// Chooses which of Apache Kafka's tests run.
import { createHash } from "node:crypto";

/** Returns CLASS or CLASS#METHOD with the class's full name. Throws if `word` names no class, or several. */
export function resolveSelection(word: string, classes: readonly string[]): string {
  const [, name, method = ""] = /^([\w.$]+)(#\w+)?$/.exec(word) ?? [];
  if (name === undefined) throw new Error(`Invalid selection: ${word}. Expected CLASS or CLASS#METHOD.`);
  const matches = classes.includes(name) ? [name] : classes.filter((each) => each.endsWith(`.${name}`));
  if (matches.length === 0) throw new Error(`This release of Apache Kafka has no test class ${name} with a cluster.`);
  if (matches.length > 1) throw new Error(`${name} is ambiguous. Use one of: ${matches.join(", ")}`);
  return `${matches[0]}${method}`;
}

/** Returns the tests of the shard `K/N`: every Nth, beginning with the Kth. */
export function shardOf(tests: readonly string[], shard: string): string[] {
  const [index, count] = /^(\d+)\/(\d+)$/.exec(shard)?.slice(1).map(Number) ?? [0, 0];
  if (index < 1 || index > count) throw new Error(`Invalid shard: ${shard}. Expected K/N, with K from 1 to N.`);
  return tests.filter((_, at) => at % count === index - 1);
}

/** Returns `size` of the tests, chosen by the seed. */
export function sampleOf(tests: readonly string[], seed: string, size: number): string[] {
  const rank = (test: string) => createHash("sha256").update(`${seed} ${test}`).digest().readUInt32BE();
  return [...tests].sort((a, b) => rank(a) - rank(b)).slice(0, size);
}

/**
 * Returns the tests in a list such as sample.txt. A line has a class, followed by its methods unless all are meant. An
 * indented line continues the previous one.
 */
export function parseTests(text: string): string[] {
  const entries = text.replace(/^#.*$/gm, "").split(/\n(?=\S)/);
  return entries.flatMap((entry) => {
    const [name, ...methods] = entry.match(/\S+/g) ?? [];
    if (name === undefined) return [];
    return methods.length === 0 ? [name] : methods.map((method) => `${name}#${method}`);
  });
}
