// Selects the parts of `.ci/full` and records their results. Without arguments, it writes their table in the docs.
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

/**
 * @typedef {{ passed: number, failed: number, skipped: number, seconds: number }} Figures
 * @typedef {Figures & { date: string, commit: string, node: string, summary: string }} Result
 */

const RESULTS = new URL("../.ci/results.json", import.meta.url);
const PAGE = new URL("../docs/development/testing.md", import.meta.url);
const FORMER_NAMES = new Map(["tiered-seeds", "undo-seeds"].map((name) => [name, "seeds"]));
/** @type {Record<string, Result>} */
const results = JSON.parse(readFileSync(RESULTS, "utf8"));
const lines = readFileSync(new URL("../.ci/parts", import.meta.url), "utf8").matchAll(/^([\w-]+) +(\d+) +(.+)/gm);
export const PARTS = [...lines].map(([, name, minutes, command]) => ({ name, minutes: Number(minutes), command }));

/** Returns the parts that passed longest ago and fit into `budget` minutes. @type {(budget: number) => string[]} */
function dueParts(budget) {
  const passedAt = ({ name }) => (results[name]?.failed === 0 ? Date.parse(results[name].date) : 0);
  const due = [];
  for (const part of PARTS.toSorted((a, b) => passedAt(a) - passedAt(b))) {
    const minutes = passedAt(part) === 0 ? part.minutes : results[part.name].seconds / 60;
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
  const all = PARTS.map(({ name }) => name);
  const names = words.length === 0 ? all : [...new Set(words.map((word) => FORMER_NAMES.get(word) ?? word))];
  const unknown = names.find((name) => !all.includes(name));
  return unknown === undefined ? names : fail(`Unknown part: ${unknown}. Available: ${all.join(" ")}.`);
}

/** @type {(words: string[]) => void} */
function record([name, commit, summary, ...figures]) {
  const [seconds, passed, failed, skipped] = figures.map(Number);
  const date = new Date().toISOString();
  results[name] = { date, commit, node: process.version, seconds, passed, failed, skipped, summary };
  writeFileSync(RESULTS, `${JSON.stringify(results, null, 2)}\n`);
}

/** Returns the page with the current table. @type {() => string} */
export function testingDocument() {
  const rows = PARTS.map(({ name, minutes }) => {
    if (!(name in results)) return `| \`${name}\` | ${minutes} | | not run | | | |\n`;
    const { date, commit, node, seconds, passed, failed, skipped, summary } = results[name];
    const result = `${failed > 0 ? "**failed:** " : ""}${summary || `${passed} passed, ${failed} failed, ${skipped} skipped`}`;
    return `| \`${name}\` | ${[minutes, Math.ceil(seconds / 60), result, date.slice(0, 10), commit, node].join(" | ")} |\n`;
  });
  return readFileSync(PAGE, "utf8").replace(/(?<=\| commit \| Node \|\n\|---.*\n)(\|.*\n)*/, () => rows.join(""));
}

/** @type {(message: string) => never} */
function fail(message) {
  console.error(message);
  process.exit(2);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [verb, ...words] = process.argv.slice(2);
  if (verb === "record") record(words);
  if (verb === "select") console.log(select(words).join("\n"));
  else writeFileSync(PAGE, testingDocument());
}
