import type { Written } from "../ledger.ts";

/** A write of the program that has not taken effect yet. */
export interface HeldWrite {
  /** The broker that received the write; 0 for an HTTP call or a dependency. */
  readonly broker: number;
  readonly connection: number;
  /** Returns the bytes of each record or call in the write. Absent for a dependency. */
  contents?(): Buffer[];
  release(): void;
  fail(kind: "retriable" | "fatal"): void;
  drop(): void;
}

/** The place where the program's results end up. */
export interface Output {
  /** Name for reports, such as `"invoices"`. */
  readonly label: string;
  /** Environment variables that the program needs. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Returns everything that was written. Unless `isFresh` is set, the result may be slightly outdated. */
  read(isFresh: boolean): Promise<readonly Written[]>;
  /** Passes each write to `onHeld`, until the returned function is called. Absent if writes cannot be held. */
  hold?(onHeld: (write: HeldWrite) => void): () => void;
  close?(): Promise<void>;
}
