#!/usr/bin/env node
// Measures how much of src/core/ the simulator runs, and fails unless it reaches every place that deletes.
// Random seeds run first, and then the simulated stories, which arrange what chance rarely does.
//
//   node scripts/deletion-coverage.mjs [SEEDS]    SEEDS of each of three kinds, 40 by default
import { spawn } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { join, relative, sep } from "node:path";
import { fileURLToPath } from "node:url";
import { DELETION_RULES } from "../src/core/storage/deletion/records.ts";
import { collect, root } from "./build.mjs";
import { simulatorArguments } from "./seeds.mjs";

const STORIES =
  /test.sim.(deletion.|compaction|directory-moves|full-disk|journal|metadata-repair|tiers|unclean-election)/;
const CALLS = "announceDeletion|remove(File|Folder|FolderLater|Segments|State|Leftovers|Objects)|discardSegments";
/**
 * Calls that delete or truncate, and each reason that is passed to one. A method's declaration ends with a brace, and
 * `workOn` only labels an error.
 */
const DELETING = [
  `(?<!function\\*? )\\b(${CALLS})\\((?!.*\\) +\\{$)`,
  "(file|\\))\\.truncate\\(",
  `(?<=(?<!workOn\\([\\w.]+), |\\? |(?<!kind): )"(${Object.keys(DELETION_RULES).join("|")})"(?=[ );,])`,
  '(?<=kind: )"(below the log start offset|\\w+ and replaced|topic deleted|deletion resumed|outdated|superseded)"',
];

const core = join(root, "src", "core");
const files = collect(core, /\.ts$/).filter((path) => !/\.test\.|testing/.test(path));
// Stripping keeps the position of every character, so these texts are the ones that V8 measures.
const texts = new Map(files.map((path) => [path, stripTypeScriptTypes(readFileSync(path, "utf8"))]));

/** Runs the programs. Returns, for each file of the core, which of its characters any of them has executed. */
async function measure(programs) {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-coverage-"));
  const env = { ...process.env, NODE_V8_COVERAGE: folder };
  const queue = [...programs];
  const work = async () => {
    for (let args = queue.shift(); args !== undefined; args = queue.shift()) {
      const child = spawn(process.execPath, args, { cwd: root, env, stdio: ["ignore", "ignore", "inherit"] });
      if ((await new Promise((resolve) => child.on("close", resolve))) === 0) continue;
      console.error(`FAILED: node ${args.join(" ")}`);
      process.exitCode = 1;
    }
  };
  try {
    await Promise.all([work(), work()]);
    const reached = new Map(files.map((path) => [path, new Uint8Array(texts.get(path).length)]));
    for (const name of readdirSync(folder)) {
      for (const { url, functions } of JSON.parse(readFileSync(join(folder, name), "utf8")).result) {
        const all = url.startsWith("file:") ? reached.get(fileURLToPath(url)) : undefined;
        if (all === undefined) continue;
        const ranges = functions.flatMap((each) => each.ranges);
        ranges.sort((a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset);
        // Inner ranges override the ones around them.
        const own = new Uint8Array(all.length);
        for (const { startOffset, endOffset, count } of ranges) own.fill(count > 0 ? 1 : 0, startOffset, endOffset);
        for (let at = 0; at < own.length; at++) all[at] |= own[at];
      }
    }
    return reached;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Returns the percentage of the lines with code whose start was executed. */
function percentOfLines(...measurements) {
  const lines = files.flatMap((path) =>
    [...texts.get(path).matchAll(/(?<=^ *)(?!import )[\w#]/gm)].map(({ index }) =>
      measurements.some((reached) => reached.get(path)[index] === 1),
    ),
  );
  return Math.round((100 * lines.filter(Boolean).length) / lines.length);
}

const count = process.argv[2] ?? "40";
if (!/^[1-9]\d*$/.test(count)) {
  console.error(`The number of seeds is ${count}, but must be a positive integer.`);
  process.exit(2);
}
const kinds = [[], ["--tiered"], ["--directory-moves"]];
const bySeeds = await measure(
  kinds.map((flags, index) => simulatorArguments(["--from", String(1 + index * count), "--seeds", count, ...flags])),
);
const stories = collect(join(root, "test", "sim"), /\.test\.ts$/).filter((path) => STORIES.test(path));
const byStories = await measure(stories.map((path) => [path]));

const places = files.flatMap((path) => {
  const text = texts.get(path);
  const matches = [...text.matchAll(new RegExp(DELETING.join("|"), "gm"))];
  return matches.map(({ index }) => ({
    by: bySeeds.get(path)[index] ? "seeds" : byStories.get(path)[index] ? "a story" : "NOTHING",
    where: relative(core, path).replaceAll(sep, "/"),
    line: text.slice(text.lastIndexOf("\n", index) + 1, text.indexOf("\n", index)).trim(),
  }));
});

for (const { by, where, line } of places) if (by !== "seeds") console.log(`reached by ${by}: ${where}: ${line}`);
console.log(
  `Lines of the core: ${percentOfLines(bySeeds)} % by seeds, ${percentOfLines(bySeeds, byStories)} % with the stories.`,
);
const total = (by) => places.filter((place) => place.by === by).length;
console.log(`Places that delete: ${total("seeds")} reached by seeds, and ${total("a story")} only by a story.`);
console.log(`${places.length - total("NOTHING")} passed, ${total("NOTHING")} failed`);
if (total("NOTHING") > 0) process.exitCode = 1;
