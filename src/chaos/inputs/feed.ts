import type { Input } from "../ledger.ts";
import type { NewInput } from "./record-maker.ts";

export type Position = Pick<Input, "topic" | "key" | "partition" | "offset">;

/** The position of a record that is not in a topic. */
export const NO_POSITION: Position = { topic: "", key: "", partition: -1, offset: -1 };

/** The way by which records reach the program. */
export interface Feed {
  /** Environment variables that the program needs. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Whether a running program would get a record that is sent now. */
  readonly isReady: boolean;
  /** Whether the program still owes a response for some record. */
  readonly isAwaitingResponse?: boolean;
  send(records: readonly NewInput[], transaction?: "abort"): Promise<readonly Position[]>;
  /** Returns whether the program has declared a record handled. */
  isPromised(input: Input): boolean;
  onStarted?(program: { writeLine(line: string): void }): void;
  /** Receives each line of the program's standard output. */
  onLine?(line: string): void;
  /** Updates `isReady`. */
  poll?(): Promise<void>;
  close?(): void;
}
