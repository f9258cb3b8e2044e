// Keeps the results of a run in a folder, so that another run can continue it.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { classOf, isSelected, isUnexpected, methodOf, type Reasons, type Result } from "./results.js";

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

  /** Returns the parts of `selection` that have not run, or whose result was not the expected one. */
  remaining(selection: string, reasons: Reasons): string[] {
    if (!this.read(selection).complete.some((each) => isSelected(selection, each))) return [selection];
    const unexpected = this.resultsOf(selection).filter((result) => isUnexpected(result, reasons));
    const parts = new Set(unexpected.map(({ name }) => methodOf(name)));
    return parts.has(selection) ? [selection] : [...parts];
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

  private read(selection: string): Stored {
    const path = this.pathOf(selection);
    return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : { complete: [], results: [] };
  }

  private pathOf(selection: string): string {
    return join(this.folder, `${classOf(selection)}.json`);
  }
}
