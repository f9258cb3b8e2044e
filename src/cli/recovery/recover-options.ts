import type { Isolation } from "../../admin/records/isolation.ts";
import type { InitialControllers } from "../../runtime/process/initial-voters.ts";
import type { RecordFormat } from "../output/record-output.ts";
import type { CommonOptions } from "../with-admin.ts";

/** The options that select the directories of nodes. */
export interface NodeChoice {
  readonly config: readonly string[];
  readonly dataDir: readonly string[];
}

export interface Confirmation {
  readonly yes?: boolean;
  readonly dryRun?: boolean;
}

export interface RecoverOptions extends CommonOptions, NodeChoice, Confirmation {
  readonly topic: readonly string[];
  readonly without: readonly number[];
  readonly withoutStore?: boolean;
  readonly takeOverStore?: boolean;
  readonly acceptLoss?: boolean;
  readonly store?: string;
}

export interface BucketOptions extends NodeChoice, Confirmation, InitialControllers {
  readonly fromBucket?: boolean;
  readonly extraBroker?: boolean;
  readonly set: readonly string[];
  readonly json?: boolean;
}

export interface QuorumOptions extends NodeChoice, Confirmation {
  readonly from: number;
  readonly set: readonly string[];
  readonly json?: boolean;
}

export interface ExportOptions extends RecordFormat {
  readonly isolation: Isolation;
  readonly acceptIncomplete?: boolean;
}
