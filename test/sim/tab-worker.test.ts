import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { Worker } from "node:worker_threads";
import { gzipSync } from "node:zlib";
import type { FromWorker } from "../../src/learn/tab/protocol.js";
import { root } from "../house/source.js";

/**
 * Maximum compressed size of the worker, in bytes. The worker is the largest download of a first
 * visit, and test/browser/site.test.ts limits the total to 600 kB.
 */
const MAX_COMPRESSED_BYTES = 370_000;

/** A script that defines the browser worker globals that Node lacks. */
const BROWSER_GLOBALS_SCRIPT = `
  const { parentPort, workerData } = require("node:worker_threads");
  globalThis.postMessage = (message) => parentPort.postMessage(message);
  parentPort.on("message", (data) => globalThis.onmessage({ data }));
  void import(workerData);
`;

test("the page's worker is a single small file that starts a cluster without Node modules", async () => {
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
          if (message.type === "ready") worker.postMessage({ type: "open", seed: 1, script: [], us: 0 });
          if (message.type === "hash" || message.type === "failed") resolve(message);
        });
      });
      assert.equal((await opened).type, "hash");
    } finally {
      await worker.terminate();
    }
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
});
