// Selects the parts of `.ci/full` and records their results. Without arguments, it updates the searches in the docs.
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { fixes, freeze, isRerunAfter, recordFix } from "./candidate.mjs";
import { contains, differences, fail, git, headCommit, partIn, uncommittedPaths } from "./commits.mjs";
import { parseParts } from "./part-list.mjs";
import { closeFailure, openFailures, recordBatch, recordRound, searchSummary } from "./searches.mjs";

/**
 * @typedef {import("./part-list.mjs").Part} Part
 * @typedef {{ passed: number, failed: number, skipped: number, seconds: number }} Figures
 * With `isLowerBound`, the seconds lack some runs of a part that was continued.
 * @typedef {Figures & { date: string, commit: string, node: string, summary: string, isLowerBound?: true }} Result
 */

const RESULTS = new URL("../.ci/results.json", import.meta.url);
const PAGE = new URL("../docs/development/testing.md", import.meta.url);
const FORMER_NAMES = new Map(["tiered-seeds", "undo-seeds"].map((name) => [name, "seeds"]));
/** @type {Record<string, Result>} */
const results = JSON.parse(readFileSync(RESULTS, "utf8"));
export const PARTS = parseParts(readFileSync(new URL("../.ci/parts", import.meta.url), "utf8"));

/**
 * Returns the parts that fit into `budget` minutes: first those without a valid result, and then those that passed
 * longest ago.
 * @type {(budget: number) => string[]}
 */
function dueParts(budget) {
  const recorded = fixes();
  const valid = new Set(PARTS.filter((part) => obstacleOf(part, recorded) === null));
  const passedAt = ({ name }) => (results[name]?.failed === 0 ? Date.parse(results[name].date) : 0);
  const due = [];
  for (const part of PARTS.toSorted(
    (a, b) => Number(valid.has(a)) - Number(valid.has(b)) || passedAt(a) - passedAt(b),
  )) {
    const minutes = Math.max(part.minutes, (results[part.name]?.seconds ?? 0) / 60);
    if (minutes > budget) continue;
    budget -= minutes;
    due.push(part.name);
  }
  return due.length > 0 ? due : fail(`No part fits into --due ${budget}. .ci/parts has their minutes.`);
}

/** Returns the parts that the arguments of `.ci/full` select. @type {(words: string[]) => string[]} */
function select(words) {
  const minutes = words.slice(1).join(" ");
  if (words[0] === "--due")
    return /^\d+$/.test(minutes) ? dueParts(Number(minutes)) : fail(`--due is "${minutes}", but must be in minutes.`);
  const parts = words.length === 0 ? PARTS : words.map((word) => partNamed(FORMER_NAMES.get(word) ?? word));
  return [...new Set(parts.map(({ name }) => name))];
}

/** @type {(words: string[]) => void} */
function record([name, commit, summary, ...figures]) {
  const [seconds, passed, failed, skipped] = figures.map(Number);
  const date = new Date().toISOString();
  results[name] = { date, commit, node: process.version, seconds, passed, failed, skipped, summary };
  writeFileSync(RESULTS, `${JSON.stringify(results, null, 2)}\n`);
}

/** @type {(name: string) => Part} */
function partNamed(name) {
  const available = PARTS.map((part) => part.name).join(" ");
  return PARTS.find((part) => part.name === name) ?? fail(`Unknown part: ${name}. Available: ${available}.`);
}

/** Returns the commit that a part runs on, with "-dirty" if the part's files have changed. @type {(name: string) => string} */
function commitOf(name) {
  const { dependsOn, command } = partNamed(name);
  const isDirty = uncommittedPaths().some(dependsOn) || partIn("HEAD", name)?.command !== command;
  return `${headCommit()}${isDirty ? "-dirty" : ""}`;
}

/**
 * Returns why a part's result does not hold for `HEAD`; null if it does.
 * @type {(part: Part, recorded: import("./candidate.mjs").Fix[]) => string | null}
 */
function obstacleOf({ name, command, dependsOn }, recorded) {
  if (!(name in results)) return `${name} has not run.`;
  const { failed, commit } = results[name];
  if (failed > 0) return `${name} failed on ${commit}.`;
  if (commit.endsWith("-dirty") || git("cat-file", "-e", `${commit}^{commit}`) === null)
    return `${name} ran on ${commit}, which is not a commit of this repository.`;
  if (partIn(commit, name)?.command !== command) return `${name} ran on ${commit}, and its command has changed since.`;
  const laterFixes = recorded.filter((fix) => !contains(commit, fix.commit));
  const due = laterFixes.find((fix) => isRerunAfter(name, fix));
  if (due !== undefined) return `${name} ran on ${commit}, and must run again after the fix ${due.commit}.`;
  // Any other change lies before the first of these fixes, between two of them, or after the last.
  const starts = [commit, ...laterFixes.map((fix) => fix.commit)];
  const ends = [...laterFixes.map((fix) => `${fix.commit}^`), "HEAD"];
  const changed = [...new Set(starts.flatMap((start, i) => differences(start, ends[i])))].filter(dependsOn);
  const more = changed.length > 1 ? ` and ${changed.length - 1} more of its files have` : " has";
  return changed.length === 0 ? null : `${name} ran on ${commit}, and ${changed[0]}${more} changed since.`;
}

/** Returns the reasons for which the results do not allow publishing `HEAD`. @type {() => string[]} */
export function releaseObstacles() {
  const open = openFailures().map(({ part, repeat }) => `${part} has an open failure: ${repeat}`);
  const recorded = fixes();
  return [...PARTS.flatMap((part) => obstacleOf(part, recorded) ?? []), ...open];
}

/** Returns a line with each part's latest result. @type {() => string[]} */
function resultLines() {
  const open = openFailures();
  return PARTS.map(({ name }) => {
    if (!(name in results)) return `${name}: not run`;
    const { date, commit, node, seconds, passed, failed, skipped, summary, isLowerBound } = results[name];
    const mark = failed > 0 ? "FAILED: " : open.some(({ part }) => part === name) ? "open failure; " : "";
    const duration = `${isLowerBound ? "at least " : ""}${Math.ceil(seconds / 60)} min`;
    const result = summary || `${passed} passed, ${failed} failed, ${skipped} skipped`;
    return `${name}: ${mark}${result} (${duration}, ${date.slice(0, 10)}, ${commit}, Node ${node})`;
  });
}

/** Returns the page with the current figures of the searches. @type {() => string} */
export function testingDocument() {
  return readFileSync(PAGE, "utf8").replace(/(?<=^### Searches\n\n).*(\n(\n- .*)+)?/m, searchSummary);
}

/** The verbs that change the results. @type {Record<string, (words: string[]) => unknown>} */
const CHANGES = {
  record,
  round: recordRound,
  freeze,
  fix([foundBy, test, title]) {
    if (!title?.trim()) fail('usage: node scripts/parts.mjs fix PART TEST-FILE "WORDS OF ITS TITLE"');
    recordFix({ foundBy: partNamed(foundBy).name, test, title }, results[foundBy]?.failed > 0);
  },
  close(words) {
    const problem = closeFailure(words);
    if (problem !== null) fail(problem);
  },
  async simulate(words) {
    if (!words.includes("--from") || words.includes("--seed") || words.includes("--planted"))
      fail("--record needs a batch: --from N --seeds COUNT, without --seed or --planted.");
    process.exitCode = await recordBatch(words);
  },
};

/** @type {Record<string, (words: string[]) => string[]>} */
const QUERIES = {
  select,
  commit: ([name]) => [commitOf(name)],
  results: resultLines,
  open: () => openFailures().map(({ repeat, commit, detail }) => `${repeat} # on ${commit}: ${detail}`),
  obstacles: releaseObstacles,
};

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [verb, ...words] = process.argv.slice(2);
  const verbs = Object.keys({ ...CHANGES, ...QUERIES });
  if (verb !== undefined && !verbs.includes(verb)) fail(`Unknown verb: ${verb}. Available: ${verbs.join(" ")}.`);
  if (verb in QUERIES) for (const line of QUERIES[verb](words)) console.log(line);
  else {
    await CHANGES[verb]?.(words);
    // Another search may read the page at this moment.
    const draft = `${fileURLToPath(PAGE)}.${process.pid}`;
    writeFileSync(draft, testingDocument());
    renameSync(draft, PAGE);
  }
}
