// Keeps the results of a run in a folder, so that another run can continue it.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { classOf, isSelected, isUnexpected, methodOf, type Reasons, type Result } from "./results.ts";

interface Stored {
  /** The selections that have run to their end. */
  readonly complete: readonly string[];
  readonly results: readonly Result[];
}

/** Has one JSON file for each class. */
export class Store {
  private readonly folder: string;

  constructor(folder: string) {
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
  }

  resultsOf(selection: string): Result[] {
    return this.read(selection).results.filter(({ name }) => isSelected(name, selection));
  }

  /** Returns whether `selection` has run to its end, with the expected results. */
  isFinished(selection: string, reasons: Reasons): boolean {
    return this.isComplete(selection) && !this.resultsOf(selection).some((result) => isUnexpected(result, reasons));
  }

  /** Returns the results of those methods of `selection` that need not run again. */
  settled(selection: string, reasons: Reasons): Result[] {
    const results = this.resultsOf(selection);
    const open = results.filter((result) => isUnexpected(result, reasons));
    // An interrupted run may have missed invocations of its last method.
    if (!this.isComplete(selection)) open.push(...results.slice(-1));
    const methods = new Set(open.map(({ name }) => methodOf(name)));
    return results.filter(({ name }) => name.includes("#") && !methods.has(methodOf(name)));
  }

  /** Replaces the results of `selection`. Those of a method are replaced only by complete ones. */
  save(selection: string, results: readonly Result[], isComplete: boolean): void {
    if (!isComplete && selection !== classOf(selection)) return;
    const old = this.read(selection);
    const stored: Stored = {
      complete: [...old.complete.filter((each) => each !== selection), ...(isComplete ? [selection] : [])],
      results: [...old.results.filter(({ name }) => !isSelected(name, selection)), ...results],
    };
    const path = this.pathOf(selection);
    writeFileSync(`${path}.part`, JSON.stringify(stored));
    renameSync(`${path}.part`, path);
  }

  private isComplete(selection: string): boolean {
    return this.read(selection).complete.some((each) => isSelected(selection, each));
  }

  private read(selection: string): Stored {
    const path = this.pathOf(selection);
    return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : { complete: [], results: [] };
  }

  private pathOf(selection: string): string {
    return join(this.folder, `${classOf(selection)}.json`);
  }
}
