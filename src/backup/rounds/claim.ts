import { randomBytes } from "node:crypto";
import type { BackupStore } from "../store.ts";

const WRITERS = "writers";

/**
 * A writer's right to announce rounds, which is an empty object with the name of its generation. A writer looks for its
 * claim after each round, and a successor removes the claim before it looks for the last round. So the successor
 * continues after all that were announced, even without conditional writes.
 */
export class Claim {
  readonly generation: string;
  private readonly store: BackupStore;
  private isStaked = false;

  private constructor(store: BackupStore, generation: string) {
    this.store = store;
    this.generation = generation;
  }

  /** Chooses a name that sorts after `parent` and all claims. Its random part keeps two such writers apart. */
  static async after(store: BackupStore, parent: string): Promise<Claim> {
    const names = [parent, ...(await generationsIn(store))];
    const count = Math.max(...names.map((name) => Number(name.slice(1, 9)))) + 1;
    return new Claim(store, `g${String(count).padStart(8, "0")}${randomBytes(4).toString("hex")}`);
  }

  /** Returns false if a later writer has begun. Stores the claim if that is new or lost. It can be repeated. */
  async holds(): Promise<boolean> {
    const { store, generation } = this;
    if (this.isStaked && (await store.get(`${WRITERS}/${generation}`)) !== null) return true;
    this.isStaked = false;
    await store.put(`${WRITERS}/${generation}`, new Uint8Array(0));
    const others = (await generationsIn(store)).filter((name) => name !== generation);
    if (others.some((name) => name > generation)) return false;
    await store.remove(others.map((name) => `${WRITERS}/${name}`));
    this.isStaked = true;
    return true;
  }
}

async function generationsIn(store: BackupStore): Promise<string[]> {
  return [...(await store.list(WRITERS)).keys()].flatMap((name) => /\/(g\d{8}[0-9a-f]{8})$/.exec(name)?.[1] ?? []);
}
