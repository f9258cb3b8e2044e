import { assert } from "../../base/assert.js";
import type { WorkerJob, WorkerResult } from "../../ports/index.js";
import { collectKeys } from "../compaction/collect-keys.js";
import { filterBatches } from "../compaction/filter-batches.js";
import { checkBatches } from "./check-batches.js";
import type { JobKind, JobPorts } from "./job-kind.js";
import { searchBatch } from "./search-batch.js";

const KINDS: readonly JobKind<never, WorkerResult>[] = [checkBatches, searchBatch, collectKeys, filterBatches];

/**
 * Runs a job of any kind. Implementations of the `Worker` port call this function in their thread.
 */
export function runJob(ports: JobPorts, job: WorkerJob): WorkerResult {
  const kind = KINDS.find(({ name }) => name === job.kind);
  assert(kind !== undefined, `unknown job: ${job.kind}`);
  return kind.run(ports, job as never);
}
