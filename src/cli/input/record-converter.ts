import type { JsonRecord } from "../../admin/registry/record-encoder.ts";
import type { RecordInput } from "../../core/protocol/records/builder.ts";
import { Failure } from "../../runtime/failure.ts";
import { shareTimeLimit } from "../../schemas/time-limit.ts";

/** Applies the schemas to a record, which has this number in the input. Throws a `Failure` if it does not match. */
export type Encode = (record: JsonRecord, number: number) => RecordInput;

/** Converts the lines, JSON values or rows of one input to encoded records. */
export class RecordConverter<Part extends { readonly line: number }> {
  private readonly toRecord: (part: Part) => JsonRecord | null;
  private readonly encode: Encode | undefined;
  private readonly explain: ((part: Part, failure: Failure) => Failure) | undefined;
  private count = 0;

  /**
   * `toRecord` returns null to skip a part, and may be called twice for it. Without `encode`, its values must be bytes. `explain` may replace the
   * failure of a part by a better one.
   */
  constructor(
    toRecord: (part: Part) => JsonRecord | null,
    encode: Encode | undefined,
    explain?: (part: Part, failure: Failure) => Failure,
  ) {
    this.toRecord = toRecord;
    this.encode = encode;
    this.explain = explain;
  }

  /** Yields one batch with the records before the first invalid part, and then throws a `Failure` that names its line. */
  *convert(parts: readonly Part[]): Generator<RecordInput[]> {
    const records: RecordInput[] = [];
    // The time limit may interrupt and repeat a step, so each step only overwrites its own results.
    const recordsBefore = new Int32Array(parts.length + 1);
    let current = 0;
    let problem: Failure | null = null;
    try {
      shareTimeLimit(parts.length, (at) => {
        current = at;
        let count = recordsBefore[at];
        const record = this.toRecord(parts[at]);
        if (record !== null) records[count++] = this.encode?.(record, this.count + count) ?? (record as RecordInput);
        recordsBefore[at + 1] = count;
      });
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      problem = inLine(parts[current].line, this.explain?.(parts[current], error) ?? error);
    }
    this.count += records.length;
    if (records.length > 0) yield records;
    if (problem !== null) throw problem;
  }
}

export function inLine(line: number, { message, advice, exitCode }: Failure): Failure {
  return new Failure(`line ${line}: ${message}`, advice, exitCode);
}
