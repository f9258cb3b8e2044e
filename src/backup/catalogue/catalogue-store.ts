import { randomBytes } from "node:crypto";
import { inParallel } from "../parallel.ts";
import type { Repository } from "../repository.ts";
import { type Chain, endOf, seal, unseal } from "../rounds/round.ts";
import { CATALOGUE, MANIFESTS, manifestIdOf, manifestName, RETIRED, STAMP } from "../store.ts";
import { type Catalogue, isValidCatalogue, merged, nextIdIn, withChain } from "./catalogue.ts";
import { importCatalogue } from "./import.ts";
import { readStamp, type Stamp, stampOf } from "./stamp.ts";

const COPIES = ["a", "b"];
/** Matches a copy of a whole catalogue. Each other file has only the chain that a writer is adding to. */
const WHOLE = /\/(\d{10})-\w+-\w$/;

export interface StoredCatalogue extends Catalogue {
  readonly stamp: Stamp["state"];
  /** The files that were read. */
  readonly names: readonly string[];
  /** A sentence for each fault that the next `record` repairs. */
  readonly faults: readonly string[];
  /** Whether no copy is left, so that the catalogue comes from the manifests and rounds. */
  readonly isLost: boolean;
}

/** Reads and extends a place's catalogue. Each file has a name of its own, so its writers need no lock. */
export class CatalogueStore {
  private readonly repository: Repository;
  /** The file of the last `recordProgress`. */
  private progress: string | null = null;

  constructor(repository: Repository) {
    this.repository = repository;
  }

  async read(): Promise<StoredCatalogue> {
    const { repository } = this;
    const { store } = repository;
    const stamp = await readStamp(store);
    const files = await this.readFiles();
    const copies = [...files].filter(([name, found]) => found !== null && WHOLE.test(name)).length;
    const listed = [...(await store.list(MANIFESTS)).keys()].flatMap((name) => manifestIdOf(name) ?? []);
    let catalogue = merged(...[...files.values()].filter((each) => each !== null), {
      backups: listed.map((id) => ({ id })),
    });
    // A writer may have died between a manifest and the catalogue, and a listing may be behind.
    while ((await store.get(manifestName(nextIdIn(catalogue)))) !== null)
      catalogue = merged(catalogue, { backups: [{ id: nextIdIn(catalogue) }] });
    const faults = [...files].flatMap(([name, found]) => (found === null ? `${name} is damaged.` : []));
    if (stamp.state === "missing" || stamp.state === "damaged") faults.push(`${STAMP} is ${stamp.state}.`);
    if (copies === 1) faults.push(`${CATALOGUE}/ has only one intact copy.`);
    if (copies === 0 || stamp.state === "earlier")
      catalogue = await importCatalogue(repository, stamp, catalogue, faults);
    const isNew = stamp.state === "current" || catalogue.backups.some(({ after }) => after !== undefined);
    const isLost = copies === 0 && isNew && catalogue.backups.length > 0;
    if (isLost)
      faults.push(
        `${CATALOGUE}/ has no intact copy, so a backup that was lost as a whole looks like one that was removed.`,
      );
    return { ...catalogue, stamp: stamp.state, names: [...files.keys()], faults, isLost };
  }

  /**
   * Stores the catalogue with more facts, and without the entries of the `swept` backups. That replaces the files that
   * it has merged, and raises the place's format.
   */
  async record(facts: Partial<Catalogue> = {}, swept: readonly number[] = []): Promise<void> {
    const { store, clusterId } = this.repository;
    const stored = await this.read();
    const { backups, removed } = merged(stored, facts);
    const bytes = seal({ clusterId, backups: backups.filter(({ id }) => !swept.includes(id)), removed });
    const number = Math.max(0, ...stored.names.map((name) => Number(WHOLE.exec(name)?.[1] ?? 0))) + 1;
    const name = `${CATALOGUE}/${String(number).padStart(10, "0")}-${randomBytes(4).toString("hex")}`;
    await inParallel(COPIES, COPIES.length, (copy) => store.put(`${name}-${copy}`, bytes));
    if (stored.stamp !== "current") await store.put(STAMP, stampOf(clusterId));
    const retired = stored.stamp === "current" ? [] : (await store.list(RETIRED)).keys();
    await store.remove([...stored.names, ...retired]);
  }

  /** Stores how far a chain has got, in a small file that follows the previous one. */
  async recordProgress(chain: Chain): Promise<void> {
    const { store, clusterId } = this.repository;
    const name = `${CATALOGUE}/${endOf(chain)}`;
    await store.put(name, seal({ clusterId, ...merged(withChain(chain)) }));
    const previous = this.progress;
    this.progress = name;
    if (previous !== null && previous !== name) await store.remove([previous]);
  }

  /** Returns whether the stamp and enough copies exist, with two requests. */
  async seemsWhole(): Promise<boolean> {
    const { store } = this.repository;
    const copies = [...(await store.list(CATALOGUE)).keys()].filter((name) => WHOLE.test(name));
    return copies.length >= COPIES.length && (await readStamp(store)).state === "current";
  }

  /** Returns the catalogue in each file, or null if that is damaged. */
  private async readFiles(): Promise<Map<string, Catalogue | null>> {
    const { store, clusterId } = this.repository;
    for (let previous: string | null = null; ;) {
      const names = [...(await store.list(CATALOGUE)).keys()].filter((name) => !name.includes("."));
      const contents = await inParallel(names, store.lanes ?? 1, (name) => store.get(name));
      const isOwn = (each: Catalogue & { clusterId: string }): boolean =>
        each.clusterId === clusterId && isValidCatalogue(each);
      // A writer may have replaced the files meanwhile.
      const isSettled = !contents.includes(null) && names.some((name) => WHOLE.test(name));
      if (isSettled || names.join() === previous)
        return new Map(names.map((name, at) => [name, contents[at] && unseal(contents[at], isOwn)]));
      previous = names.join();
    }
  }
}
