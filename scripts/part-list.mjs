// @ts-check
// Reads .ci/parts: the parts of `.ci/full`, and the paths that they depend on.

/** @typedef {{ name: string, minutes: number, command: string, dependsOn: (path: string) => boolean }} Part */

/** The files that the parts write. No part depends on them. */
const RECORDS = [".ci/results.json", ".ci/searches.jsonl", "docs/development/testing.md"];

/** Returns the parts in the text of .ci/parts. One without paths depends on everything. @type {(text: string) => Part[]} */
export function parseParts(text) {
  const sets = new Map([...text.matchAll(/^(@[\w-]+) +(.+)/gm)].map(([, name, line]) => [name, line]));
  /** @type {(word: string) => (path: string) => boolean} */
  const matcherOfWord = (word) => {
    const set = sets.get(word);
    if (set !== undefined) return matcherOf(set);
    if (word.startsWith("@"))
      throw new Error(`.ci/parts has no set ${word}. Available: ${[...sets.keys()].join(" ")}.`);
    const pattern = new RegExp(`^${word.replace(/[^\w*]/g, "\\$&").replaceAll("*", ".*")}`);
    return (path) => pattern.test(path);
  };
  /** @type {(line: string) => (path: string) => boolean} */
  const matcherOf = (line) => {
    const words = line.trim().split(/ +/);
    const included = words.filter((word) => !word.startsWith("!")).map(matcherOfWord);
    const excluded = words.filter((word) => word.startsWith("!")).map((word) => matcherOfWord(word.slice(1)));
    return (path) => included.some((matches) => matches(path)) && !excluded.some((matches) => matches(path));
  };
  return [...text.matchAll(/^([\w-]+) +(\d+) +(.+)((?:\r?\n +.+)*)/gm)].map(([, name, minutes, command, paths]) => {
    const lines = paths === "" ? [`* !${RECORDS.join(" !")} !.ci/parts`] : ["@runner", paths.replace(/\s+/g, " ")];
    const matchers = lines.map(matcherOf);
    return { name, minutes: Number(minutes), command, dependsOn: (path) => matchers.some((matches) => matches(path)) };
  });
}
