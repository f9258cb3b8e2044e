import { Damage, type Repository } from "../repository.ts";
import {
  END,
  END_MARK,
  type EndMark,
  parseRound,
  ROUNDS_PER_FOLDER,
  type Round,
  roundFolder,
  roundName,
  roundNumberOf,
  type Stored,
} from "./round.ts";

const PROBE = "conditional-writes";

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
  private hasConditions: boolean | null = null;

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

  /** Returns the round that a summary or an end mark names. Another writer may have taken its number since. */
  async readTakenAt(number: number, takenAt: number): Promise<Stored<Round>> {
    const round = await this.read(number);
    if (round.takenAt !== takenAt) throw new Damage(roundName(number), "foreign");
    return round;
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
    let mark = await this.separateMark();
    let damage: Damage | null = null;
    for (let at = number; at > Math.max(0, number - ROUNDS_PER_FOLDER); at--) {
      const found = await this.find(at);
      if (found instanceof Damage) damage = found;
      else if (found.kind === "end") mark ??= found;
      else return { number, round: found, mark, damage };
    }
    return { number, round: null, mark, damage };
  }

  /** Returns whether the store refuses to replace an object when it is asked to. */
  async isConditional(): Promise<boolean> {
    const write = (): Promise<boolean> => this.repository.store.putNew(PROBE, new Uint8Array(0));
    this.hasConditions ??= !((await write()) && (await write()));
    return this.hasConditions;
  }

  /** Returns the mark that ends the backup before a round; "undecided" if a promotion has only begun, or else null. */
  async endBefore(number: number): Promise<EndMark | "undecided" | null> {
    const found = await this.find(number);
    if (!(found instanceof Damage) && found.kind === "end") return found;
    return (await this.hasBallots()) ? ((await this.separateMark()) ?? "undecided") : null;
  }

  private async separateMark(): Promise<EndMark | null> {
    const { store, clusterId } = this.repository;
    const bytes = await store.get(END_MARK);
    const found = bytes && parseRound(bytes);
    return found?.kind === "end" && found.clusterId === clusterId ? found : null;
  }

  /** A ballot may have decided on its moment, so it ends the backup even if its node has died. */
  private async hasBallots(): Promise<boolean> {
    return (await this.repository.store.list(END)).size > 0;
  }

  /** Stores a round. Returns false if the backup has ended, or another object has that number. It can be repeated. */
  async append(number: number, bytes: Uint8Array): Promise<boolean> {
    if (!(await this.isConditional()) && (await this.hasBallots())) return false;
    return this.take(number, bytes);
  }

  /** Stores a sealed object under a number. Returns false if another object has that number. It can be repeated. */
  async take(number: number, bytes: Uint8Array): Promise<boolean> {
    const { store } = this.repository;
    const name = roundName(number);
    // Some servers ignore the condition of a write.
    const existing = await store.get(name);
    if (existing === null && (await store.putNew(name, bytes))) return true;
    return Buffer.compare(existing ?? (await store.get(name)) ?? new Uint8Array(0), bytes) === 0;
  }
}
