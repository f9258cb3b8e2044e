import type { Compression, Digest } from "../../ports/index.ts";
import { BatchValidator, type CheckedBatch, type ValidationRules } from "./validate.ts";

/** Settings for validating a client's batch. */
export interface CheckSettings {
  readonly rules: ValidationRules;
  readonly now: number;
  readonly skippedMs?: number;
  readonly requestVersion: number;
  readonly maxDecompressedBytes: number;
}

export function checkBatch(
  ports: { digest: Digest; compression: Compression },
  records: Uint8Array,
  { rules, now, skippedMs, requestVersion, maxDecompressedBytes }: CheckSettings,
): CheckedBatch {
  const validator = new BatchValidator(ports, maxDecompressedBytes);
  validator.check(records, rules, now, true, requestVersion, skippedMs);
  const { error, message, recordErrors, bytes, recordCount: count, maxTimestamp } = validator;
  return { error, message, recordErrors, bytes, recordCount: count, maxTimestamp };
}
