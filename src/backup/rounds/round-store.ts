import { Damage, type Repository } from "../repository.js";
import {
  type EndMark,
  parseRound,
  ROUNDS_PER_FOLDER,
  type Round,
  roundFolder,
  roundName,
  roundNumberOf,
  type Stored,
} from "./round.js";

/** The end of the rounds. */
export interface Head {
  /** The highest number in use; 0 if there is none. */
  readonly number: number;
  /** The newest intact round; null if there is none. */
  readonly round: Stored<Round> | null;
  readonly mark: EndMark | null;
  /** The first damaged object after `round`; null if there is none. */
  readonly damage: Damage | null;
}

/** Reads and appends the numbered objects of a continuous backup. */
export class RoundStore {
  readonly repository: Repository;

  constructor(repository: Repository) {
    this.repository = repository;
  }

  /** Returns an object, or why it cannot be used. */
  async find(number: number): Promise<Stored<Round | EndMark> | Damage> {
    const { store, clusterId } = this.repository;
    const name = roundName(number);
    const bytes = await store.get(name);
    const found = bytes && parseRound(bytes);
    if (found === null) return new Damage(name, bytes === null ? "missing" : "damaged");
    return found.number === number && found.clusterId === clusterId ? found : new Damage(name, "foreign");
  }

  /** Returns a round. Throws a `Damage`. */
  async read(number: number): Promise<Stored<Round>> {
    const found = await this.find(number);
    if (found instanceof Damage) throw found;
    if (found.kind === "end") throw new Damage(roundName(number), "foreign");
    return found;
  }

  /** Finds the end of the rounds, which is known to be at `from` or later. */
  async head(from: number): Promise<Head> {
    const { store } = this.repository;
    let number = from;
    for (let at = from; at <= number + 2 * ROUNDS_PER_FOLDER; at += ROUNDS_PER_FOLDER) {
      for (const name of (await store.list(roundFolder(at))).keys())
        if (name === roundName(roundNumberOf(name))) number = Math.max(number, roundNumberOf(name));
    }
    // A listing may be behind.
    while ((await store.get(roundName(number + 1))) !== null) number++;
    let mark: EndMark | null = null;
    let damage: Damage | null = null;
    for (let at = number; at > Math.max(0, number - ROUNDS_PER_FOLDER); at--) {
      const found = await this.find(at);
      if (found instanceof Damage) damage = found;
      else if (found.kind === "end") mark = found;
      else return { number, round: found, mark, damage };
    }
    return { number, round: null, mark, damage };
  }

  /** Stores a sealed object under a number. Returns false if another object has that number. It can be repeated. */
  async append(number: number, bytes: Uint8Array): Promise<boolean> {
    const { store } = this.repository;
    const name = roundName(number);
    // Some servers ignore the condition of a write.
    const existing = await store.get(name);
    if (existing === null && (await store.putNew(name, bytes))) return true;
    return Buffer.compare(existing ?? (await store.get(name)) ?? new Uint8Array(0), bytes) === 0;
  }
}
