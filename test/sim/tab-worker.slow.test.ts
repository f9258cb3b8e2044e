import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { gzipSync } from "node:zlib";
import { movesUpTo } from "../../src/learn/chapters/chapter.ts";
import { queue } from "../../src/learn/chapters/programs.ts";
import { readLink } from "../../src/learn/tab/link.ts";
import type { FromWorker } from "../../src/learn/tab/protocol.ts";
import { root } from "../house/source.ts";
import { ChapterPlayer, SIMULATED_CHAPTERS } from "../support/chapter-player.ts";
import { sample } from "../support/variants.ts";

/**
 * Maximum compressed size of the worker, in bytes. The worker is the largest download of a first
 * visit, and test/browser/site.test.ts limits the total to 1 MB.
 */
const MAX_COMPRESSED_BYTES = 690_000;

/** A script that defines the browser worker globals that Node lacks. */
const BROWSER_GLOBALS_SCRIPT = `
  const { parentPort, workerData } = require("node:worker_threads");
  globalThis.postMessage = (message) => parentPort.postMessage(message);
  parentPort.on("message", (data) => globalThis.onmessage({ data }));
  void import(workerData);
`;

/** Plays chapters on the complete brokers, and returns the run. */
async function playChapters() {
  const player = new ChapterPlayer(1);
  for (const chapter of sample([...new Set([queue, ...SIMULATED_CHAPTERS])])) {
    const run = await player.begin(chapter);
    for (const move of movesUpTo(chapter)) await player.take(run, move);
  }
  return readLink((await player.linkTo(null)).text);
}

test("the page's worker is a single small file without Node modules, and runs like the complete brokers", async () => {
  const { seed, script, us, hash } = await playChapters();
  const folder = await mkdtemp(join(tmpdir(), "holdfast-tab-"));
  try {
    const build = (await import(pathToFileURL(join(root, "scripts", "tab-worker.mjs")).href)) as {
      buildTabWorker(root: string, folder: string): Promise<void>;
    };
    await build.buildTabWorker(root, folder);
    const file = join(folder, "tab-worker.js");
    const text = await readFile(file);
    const compressed = gzipSync(text, { level: 9 }).length;
    assert.ok(compressed <= MAX_COMPRESSED_BYTES, `${compressed} bytes`);
    assert.doesNotMatch(text.toString("utf8"), /\bfrom\s*"|\bimport\s*[("]|\bprocess\.(hrtime|env|versions)/);

    const worker = new Worker(BROWSER_GLOBALS_SCRIPT, { eval: true, workerData: pathToFileURL(file).href });
    try {
      const opened = new Promise<FromWorker>((resolve, reject) => {
        worker.once("error", reject);
        worker.on("message", (message: FromWorker) => {
          if (message.type === "ready") worker.postMessage({ type: "open", seed, script, us });
          if (message.type === "hash" || message.type === "failed") resolve(message);
        });
      });
      assert.deepEqual(await opened, { type: "hash", us, hash });
    } finally {
      await worker.terminate();
    }
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
