import { assert } from "../../base/assert.ts";
import type { WorkerJob, WorkerResult } from "../../ports/index.ts";
import { collectKeys } from "../compaction/collect-keys.ts";
import { filterBatches } from "../compaction/filter-batches.ts";
import { checkBatches } from "./check-batches.ts";
import type { JobKind, JobPorts } from "./job-kind.ts";
import { searchBatch } from "./search-batch.ts";

const KINDS: readonly JobKind<never, WorkerResult>[] = [checkBatches, searchBatch, collectKeys, filterBatches];

/**
 * Runs a job of any kind. Implementations of the `Worker` port call this function in their thread.
 */
export function runJob(ports: JobPorts, job: WorkerJob): WorkerResult {
  const kind = KINDS.find(({ name }) => name === job.kind);
  assert(kind !== undefined, `unknown job: ${job.kind}`);
  return kind.run(ports, job as never);
}
