import type { Input } from "../ledger.ts";
import { type Feed, NO_POSITION, type Position } from "./feed.ts";
import type { NewInput } from "./record-maker.ts";
import { idsIn } from "./templates.ts";

/** Writes records to standard input. The program declares them handled by printing their ids. */
export class LineFeed implements Feed {
  readonly isReady = true;
  private readonly printed = new Set<number>();
  private program: { writeLine(line: string): void } | null = null;

  async send(records: readonly NewInput[]): Promise<Position[]> {
    for (const { value } of records) this.program?.writeLine(value);
    return records.map(() => NO_POSITION);
  }

  isPromised({ id }: Input): boolean {
    return this.printed.has(id);
  }

  onStarted(program: { writeLine(line: string): void }): void {
    this.program = program;
  }

  onLine(line: string): void {
    for (const id of idsIn(line)) this.printed.add(id);
  }
}
