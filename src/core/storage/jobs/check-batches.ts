import type { WorkerJob, WorkerResult } from "../../ports/index.ts";
import { type CheckSettings, checkBatch } from "../../protocol/records/batch-checks.ts";
import type { CheckedBatch } from "../../protocol/records/validate.ts";
import type { JobKind } from "./job-kind.ts";

/** Client batches to validate, each with its own settings. */
export interface CheckJob extends WorkerJob {
  readonly settings: readonly CheckSettings[];
}

/** Result for each batch. `bytes` contains the data of the batches in `checked`. */
export interface CheckResult extends WorkerResult {
  readonly checked: readonly Omit<CheckedBatch, "bytes">[];
}

export const checkBatches: JobKind<CheckJob, CheckResult> = {
  name: "check batches",
  run(ports, { bytes, settings }) {
    const all = bytes.map((records, i) => checkBatch(ports, records, settings[i]));
    return { bytes: all.map((each) => each.bytes), checked: all.map(({ bytes: _bytes, ...rest }) => rest) };
  },
};
