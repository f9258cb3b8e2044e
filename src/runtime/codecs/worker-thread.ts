import { parentPort, workerData } from "node:worker_threads";
import type { WorkerJob } from "../../core/ports/index.ts";
import { runJob } from "../../core/storage/jobs/run-job.ts";
import { GarbageLimit } from "../process/garbage-limit.ts";
import { NodeCompression } from "./compression.ts";
import { loadDigest } from "./digest.ts";
import type { ThreadResponse } from "./node-worker.ts";
import { isOutOfMemory } from "./out-of-memory.ts";

// The worker thread of `NodeWorker`. It runs jobs one at a time and responds to each.

const ports = {
  digest: loadDigest(),
  compression: new NodeCompression(),
  allocate: (bytes: number) => new SharedArrayBuffer(bytes),
};

const garbage = new GarbageLimit((workerData as number) / 2);

parentPort?.on("message", (job: WorkerJob) => {
  const response = runSafely(job);
  const buffers = response.result?.bytes.map(({ buffer }) => buffer as ArrayBuffer) ?? [];
  parentPort?.postMessage({ ...response, memoryBytes: garbage.enforce() }, buffers);
});

function runSafely(job: WorkerJob): ThreadResponse {
  try {
    const result = runJob(ports, job);
    // Posting a view would transfer its whole buffer.
    const bytes = result.bytes.map((each) => (each.byteLength === each.buffer.byteLength ? each : each.slice()));
    return { result: { ...result, bytes }, failure: "" };
  } catch (error) {
    // Any other error is a bug. It terminates the thread, and the main thread is notified.
    if (!isOutOfMemory(error)) throw error;
    return { result: null, failure: "the broker is out of memory" };
  }
}
