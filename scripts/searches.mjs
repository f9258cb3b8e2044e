// @ts-check
// Keeps every search and its failing seeds in .ci/searches.jsonl: docs/development/testing.md#searches.
// Lines are only appended, so that searches can run side by side, and no later run hides a failure.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { headCommit, ROOT, uncommittedPaths } from "./commits.mjs";
import { RECORDS } from "./part-list.mjs";
import { simulatorArguments } from "./seeds.mjs";

/**
 * `search` is a part of `.ci/full`, whose seeds stand for whole rounds, or one of `BATCHES`.
 * @typedef {{ search: string, commit: string, options?: string }} Origin
 * @typedef {Origin & { kind: "searched", from: number, count: number, seconds: number }} Searched
 * @typedef {Origin & { kind: "failed", seed: number, detail: string }} Failed
 * @typedef {{ kind: "closed", seed: number, test?: string, title: string }} Closed
 * @typedef {(Searched | Failed | Closed) & { date: string }} Entry
 */

const LEDGER = join(ROOT, ".ci", "searches.jsonl");
const SIMULATOR = "simulator";
const BACKUPS = "backup-search";
/** The searches of `npm run sim`, which record single seeds, and the part that runs each. */
const BATCHES = new Map([
  [SIMULATOR, "seeds"],
  [BACKUPS, "backups"],
]);
const MAX_DETAIL = 300;

/** @type {(path: string) => string} */
const textOf = (path) => (existsSync(path) ? readFileSync(path, "utf8") : "");
/** @type {(entry: Searched | Failed | Closed) => void} */
const append = (entry) => appendFileSync(LEDGER, `${JSON.stringify({ date: new Date().toISOString(), ...entry })}\n`);
/** @type {() => Entry[]} */
const entries = () =>
  textOf(LEDGER)
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line));

/** Returns `HEAD`, with "-dirty" if anything but records and prose is uncommitted. @type {() => string} */
function currentCommit() {
  const isDirty = uncommittedPaths().some((path) => !RECORDS.includes(path) && !/^docs\/|\.md$/.test(path));
  return `${headCommit()}${isDirty ? "-dirty" : ""}`;
}

/** Returns why a file has no test with this title, or null if it has. @type {(test: string, title: string) => string | null} */
export function testProblem(test, title) {
  if (!test.endsWith(".test.ts")) return `${test} is not a file that ends in .test.ts.`;
  return textOf(join(ROOT, test)).includes(title) ? null : `${test} has no test with the words "${title}".`;
}

/** Returns why a failure cannot be closed like this, or null if it can. @type {(closed: Closed) => string | null} */
function closingProblem({ test, title }) {
  if (test !== undefined) return testProblem(test, title);
  const faults = /^### Open faults\n(.*?)^#/ms.exec(textOf(join(ROOT, "docs", "reliability.md")))?.[1] ?? "";
  return faults.replace(/\s+/g, " ").includes(title)
    ? null
    : `docs/reliability.md has no open fault with the words "${title}".`;
}

/**
 * Returns the latest failure of each seed, unless a later entry names a test or an open fault that still exists.
 * @type {() => (Failed & { part: string, repeat: string })[]}
 */
export function openFailures() {
  /** @type {Map<number, Failed>} */
  const open = new Map();
  for (const entry of entries().sort((a, b) => Date.parse(a.date) - Date.parse(b.date))) {
    if (entry.kind === "failed") open.set(entry.seed, entry);
    if (entry.kind === "closed" && closingProblem(entry) === null) open.delete(entry.seed);
  }
  return [...open.values()].map((failure) => {
    const { search, seed, options = "" } = failure;
    const part = BATCHES.get(search);
    return part !== undefined
      ? { ...failure, part, repeat: `npm run sim -- --seed ${seed} ${options}`.trim() }
      : { ...failure, part: search, repeat: `HOLDFAST_TEST_SEED=${seed} .ci/full ${search}` };
  });
}

/** Returns the docs' lines with the failure rate and the open failures. @type {() => string} */
export function searchSummary() {
  const own = entries().filter((entry) => entry.kind !== "closed" && entry.search === SIMULATOR);
  const failed = new Set(own.flatMap((entry) => (entry.kind === "failed" ? entry.seed : [])));
  // A seed counts once, so that repeating a range after a fix does not lower the rate.
  const seeds = new Set(failed);
  for (const entry of own)
    if (entry.kind === "searched") for (let i = 0; i < entry.count; i++) seeds.add(entry.from + i);
  const rate = failed.size === 0 ? "" : `: one in ${Math.floor(seeds.size / failed.size)}`;
  const open = openFailures().map(({ repeat, commit }) => `\n- \`${repeat}\` on ${commit}`);
  const counts = `Of ${seeds.size.toLocaleString("en")} recorded seeds of the simulator, ${failed.size} failed${rate}.`;
  return open.length === 0 ? `${counts} No search has an open failure.` : `${counts} Open failures:\n${open.join("")}`;
}

/** Closes a failing seed. Returns why it cannot, or null. @type {(words: string[]) => string | null} */
export function closeFailure([seedText, place, title]) {
  if (!title?.trim()) return 'usage: node scripts/parts.mjs close SEED TEST-FILE|open-fault "WORDS OF ITS TITLE"';
  const seed = Number(seedText);
  if (!entries().some((entry) => entry.kind === "failed" && entry.seed === seed))
    return `Seed ${seedText} has no recorded failure. Open: ${
      openFailures()
        .map((each) => each.seed)
        .join(" ") || "none"
    }.`;
  /** @type {Closed} */
  const closed = { kind: "closed", seed, title, ...(place === "open-fault" ? {} : { test: place }) };
  const problem = closingProblem(closed);
  if (problem === null) append(closed);
  return problem;
}

/** Records one round of a part of `.ci/full`. @type {(words: string[]) => void} */
export function recordRound([search, commit, detail, ...figures]) {
  const [seed, seconds, exitCode] = figures.map(Number);
  append({ kind: "searched", search, commit, from: seed, count: 1, seconds });
  const startMs = Date.now() - (seconds + 1) * 1000;
  // The simulator records its own failing seeds, unless it hangs.
  const isRecorded =
    [...BATCHES.values()].includes(search) &&
    entries().some(({ kind, date }) => kind === "failed" && Date.parse(date) >= startMs);
  if (exitCode !== 0 && !isRecorded)
    append({ kind: "failed", search, commit, seed, detail: detail.slice(0, MAX_DETAIL) });
}

/**
 * Runs a batch of the simulator, and returns its exit code. Each failure is recorded as soon as it is printed, so that
 * it outlasts an interruption.
 * @type {(words: string[]) => Promise<number>}
 */
export async function recordBatch(words) {
  const from = Number(words[words.indexOf("--from") + 1]);
  const options = words.filter((word) => /^--(?!from$|seeds$|keep-going$)/.test(word)).join(" ");
  const origin = { search: words.includes("--backups") ? BACKUPS : SIMULATOR, commit: currentCommit(), options };
  const startMs = Date.now();
  const child = spawn(process.execPath, simulatorArguments(words), { cwd: ROOT, stdio: ["ignore", "pipe", "inherit"] });
  for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => child.kill());
  const closed = once(child, "close");
  let count = 0;
  for await (const line of createInterface({ input: child.stdout })) {
    const [, seed, detail] = /^seed (\d+): (.*)/.exec(line) ?? [];
    if (seed !== undefined)
      append({
        kind: "failed",
        ...origin,
        seed: Number(seed),
        detail: detail.replaceAll(ROOT, "").slice(0, MAX_DETAIL),
      });
    count ||= Number(/^(\d+) seeds, /.exec(line)?.[1] ?? 0);
    console.log(line);
  }
  const [code, signal] = await closed;
  if (count > 0)
    append({ kind: "searched", ...origin, from, count, seconds: Math.round((Date.now() - startMs) / 1000) });
  else if (code === 1 || signal === "SIGABRT")
    append({ kind: "failed", ...origin, seed: from, detail: "the simulator crashed in the batch that begins here" });
  return code ?? 1;
}
