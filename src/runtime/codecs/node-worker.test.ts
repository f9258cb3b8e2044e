import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import type { WorkerJob, WorkerResult } from "../../core/ports/index.ts";
import { recordCount } from "../../core/protocol/records/batch.ts";
import { type CheckSettings, checkBatch } from "../../core/protocol/records/batch-checks.ts";
import { estimateBatchLoad } from "../../core/protocol/records/batch-load.ts";
import { type BatchOptions, buildBatch } from "../../core/protocol/records/builder.ts";
import { collectKeys } from "../../core/storage/compaction/collect-keys.ts";
import { filterBatches } from "../../core/storage/compaction/filter-batches.ts";
import { OffsetMap } from "../../core/storage/compaction/offset-map.ts";
import { type CheckResult, checkBatches } from "../../core/storage/jobs/check-batches.ts";
import type { JobKind } from "../../core/storage/jobs/job-kind.ts";
import { DEFAULT_LOG_CONFIG } from "../../core/storage/log-config.ts";
import { NodeCompression } from "./compression.ts";
import { loadDigest } from "./digest.ts";
import { NodeWorker } from "./node-worker.ts";

const NOW = 1_800_000_000_000;

const SETTINGS: CheckSettings = {
  rules: DEFAULT_LOG_CONFIG,
  now: NOW,
  requestVersion: 12,
  maxDecompressedBytes: 268_435_456,
};

function run<J extends WorkerJob, R extends WorkerResult>(
  worker: NodeWorker,
  kind: JobKind<J, R>,
  job: Omit<J, "kind">,
): Promise<[R | null, string]> {
  return new Promise((resolve) => {
    // Keep the process alive, because the worker thread alone does not.
    const timer = setInterval(() => {}, 1000);
    worker.run(
      { ...job, kind: kind.name },
      {
        onWorkerDone: (result, failure) => {
          clearInterval(timer);
          resolve([result as R | null, failure]);
        },
      },
    );
  });
}

function check(worker: NodeWorker, records: Uint8Array, settings = SETTINGS): Promise<[CheckResult | null, string]> {
  return run(worker, checkBatches, { bytes: [records], settings: [settings] });
}

test("the worker thread returns the same results as the main thread, without blocking the event loop", async () => {
  const ports = { digest: loadDigest(), compression: new NodeCompression() };
  const worker = new NodeWorker();
  const value = new TextEncoder().encode('{"city":"Graz","country":"Austria"}\n'.repeat(300_000));
  const bytesOf = (codec: number) =>
    buildBatch({ timestamp: NOW, codec } as BatchOptions, [{ key: null, value }], ports);
  const small = buildBatch({ timestamp: NOW }, [{ key: null, value: value.subarray(0, 100) }], ports);
  assert.equal(worker.takes(estimateBatchLoad(small, 0)), false);
  const withRules = (rules: object) => ({ ...SETTINGS, rules: { ...DEFAULT_LOG_CONFIG, ...rules } });
  const damaged = bytesOf(1);
  damaged[200] ^= 1;
  const all: [Uint8Array, CheckSettings][] = [
    ...[1, 2, 3, 4].map((codec): [Uint8Array, CheckSettings] => [
      bytesOf(codec),
      withRules({ maxMessageBytes: 10_000_000 }),
    ]),
    [damaged, SETTINGS],
    [bytesOf(1), { ...SETTINGS, maxDecompressedBytes: 10_000_000 }],
    [bytesOf(1), withRules({ compressionType: "lz4" })],
  ];
  let turns = 0;
  const timer = setInterval(() => turns++, 1);
  const found = await Promise.all(all.map(([records, settings]) => check(worker, records, settings)));
  clearInterval(timer);
  for (const [i, [records, settings]] of all.entries()) {
    assert.ok(worker.takes(estimateBatchLoad(records, 0)));
    const [result, failure] = found[i];
    assert.equal(failure, "");
    assert.deepEqual({ ...result?.checked[0], bytes: result?.bytes[0] }, checkBatch(ports, records, settings));
  }
  assert.deepEqual(
    found.map(([result]) => result?.checked[0].error === 0),
    [true, true, true, true, false, false, true],
  );
  assert.ok(turns > 0);
});

test("compaction in the worker thread writes zstd from the first batch and uses a shared offset map", async () => {
  const ports = { digest: loadDigest(), compression: new NodeCompression() };
  const worker = new NodeWorker();
  const encoder = new TextEncoder();
  const records = Array.from({ length: 4000 }, (_, i) => ({
    key: encoder.encode(`customer-${i % 2000}`),
    value: encoder.encode('{"city":"Graz","country":"Austria"}'),
  }));
  const batch = buildBatch({ timestamp: NOW, codec: 4 }, records, ports);
  const common = { bytes: [batch], maxDecompressedBytes: SETTINGS.maxDecompressedBytes };
  const empty = OffsetMap.createMemory(
    { below: () => 7, fill: () => {} },
    { keyBytes: 1e6, records: 4000, spareBuffer: null },
    worker,
  );
  const batchPositions = [0];
  const [keys] = await run(worker, collectKeys, { ...common, batchPositions, map: empty, firstDirtyOffset: 0 });
  assert.equal(keys?.map.size[0], 2000);
  assert.equal(empty.size[0], 2000);
  const batches = [{ at: 0, isDiscardable: false, mustKeepEmpty: false }];
  const settings = {
    map: keys.map,
    mapEndOffset: 4000,
    nowMs: NOW,
    deleteRetentionMs: 0,
    removableBelow: Number.MAX_SAFE_INTEGER,
    batches,
  };
  const [filtered] = await run(worker, filterBatches, { ...common, ...settings });
  assert.equal(recordCount(filtered?.bytes[0] as Uint8Array, 0), 2000);
  assert.ok((filtered?.bytes[0].length ?? 0) < batch.length);
});

test("a job that kills its thread is reported as lost after one retry, without blocking the next job", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-worker-"));
  try {
    const program = join(folder, "thread.mjs");
    writeFileSync(
      program,
      `import { threadId, parentPort } from "node:worker_threads";
       parentPort.on("message", ({ bytes }) => {
         if (bytes[0][0] === 1) process.exit(1);
         parentPort.postMessage({ result: { bytes, threadId }, failure: "" });
       });`,
    );
    const worker = new NodeWorker(pathToFileURL(program));
    const threadOf = (result: unknown) => (result as { threadId: number }).threadId;
    const first = threadOf((await check(worker, Uint8Array.of(0)))[0]);
    const [[lost, failure], [next]] = await Promise.all([
      check(worker, Uint8Array.of(1)),
      check(worker, Uint8Array.of(2)),
    ]);
    assert.deepEqual([lost, failure], [null, "its thread exited"]);
    assert.ok(threadOf(next) >= first + 2);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("cancelling a job stops it immediately and starts the next job", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-worker-"));
  try {
    const program = join(folder, "thread.mjs");
    writeFileSync(
      program,
      `import { parentPort } from "node:worker_threads";
       parentPort.on("message", ({ bytes }) => {
         while (bytes[0][0] === 1);
         parentPort.postMessage({ result: { bytes }, failure: "" });
       });`,
    );
    const worker = new NodeWorker(pathToFileURL(program));
    const failures: string[] = [];
    const endless = { kind: "endless", bytes: [Uint8Array.of(1)] };
    const run = worker.run(endless, { onWorkerDone: (_result, failure) => failures.push(failure) });
    const next = check(worker, Uint8Array.of(2));
    run.cancel();
    assert.deepEqual((await next)[0]?.bytes, [Uint8Array.of(2)]);
    assert.deepEqual(failures, ["its thread exited"]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test("if the thread cannot start, the job fails with the cause", async () => {
  const worker = new NodeWorker(new URL("no-such-program.js", import.meta.url));
  const [result, failure] = await check(worker, Uint8Array.of(0));
  assert.equal(result, null);
  assert.match(failure, /no-such-program/);
});
