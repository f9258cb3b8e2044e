import { Damage, type Repository } from "../repository.ts";
import {
  type Chain,
  END,
  END_MARK,
  type EndMark,
  following,
  type Handover,
  keyOfRound,
  type Position,
  parseRound,
  positionIn,
  positionOf,
  ROUNDS_PER_FOLDER,
  type Round,
  roundFolder,
  roundName,
  type Stored,
  seal,
} from "./round.ts";

const PROBE = "conditional-writes";

/** The end of the rounds. */
export interface Head {
  /** The first free position. */
  readonly next: Position;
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

  /** Returns a round, or why it cannot be used. */
  async find(position: Position): Promise<Stored<Round> | Damage> {
    const found = await this.objectAt(position);
    return found instanceof Damage || found.kind === "round" ? found : new Damage(roundName(position), "missing");
  }

  /** Returns a round. Throws a `Damage`, also if it lacks the time `takenAt`: format 1 used numbers again. */
  async read(position: Position, takenAt?: number): Promise<Stored<Round>> {
    const found = await this.find(position);
    if (found instanceof Damage) throw found;
    if (found.takenAt !== (takenAt ?? found.takenAt)) throw new Damage(roundName(position), "foreign");
    return found;
  }

  /** Returns the round that an end mark names. Throws a `Damage`. */
  promoted({ round: number, roundGeneration: generation = "", takenAt }: EndMark): Promise<Stored<Round>> {
    return this.read({ number, generation }, takenAt);
  }

  /** Returns the object that has a number, and its position. That is in a later generation after a handover. */
  async resolve(position: Position): Promise<[Stored<Round | EndMark> | Damage, Position]> {
    const found = await this.objectAt(position);
    if (found instanceof Damage || found.kind !== "handover") return [found, position];
    return this.resolve({ number: position.number, generation: found.successor });
  }

  /** Finds the end of the rounds, which is at or beyond that of the newest chain in the catalogue. */
  async head(recorded: Chain | undefined): Promise<Head> {
    const { store } = this.repository;
    const { first = 1, last = 0 } = recorded ?? {};
    const known = new Map<string, Position>();
    for (let number = last; recorded && number >= Math.max(first, last - ROUNDS_PER_FOLDER); number--)
      known.set(roundName(positionIn(recorded, number)), positionIn(recorded, number));
    for (let [at, highest] = [last, last]; at <= highest + 2 * ROUNDS_PER_FOLDER; at += ROUNDS_PER_FOLDER) {
      const names = [...(await store.list(roundFolder(at))).keys()];
      for (const position of names.flatMap((name) => positionOf(name) ?? [])) {
        known.set(roundName(position), position);
        highest = Math.max(highest, position.number);
      }
    }
    // What a generation adds after its successor has begun sorts before that one's rounds, and is passed over.
    const [top, ...earlier] = [...known.values()].sort((a, b) => (keyOfRound(a) < keyOfRound(b) ? 1 : -1));
    const tail: (Stored<Round | EndMark> | Damage)[] = [];
    let next = top ?? { number: 1, generation: "" };
    // A listing may be behind.
    for (; ; next = following(next)) {
      const [found, position] = await this.resolve(next);
      next = position;
      if (found instanceof Damage && found.state === "missing" && next !== top) break;
      tail.unshift(found);
    }
    const isRound = (each: (typeof tail)[0]): each is Stored<Round> =>
      !(each instanceof Damage) && each.kind === "round";
    for (let below = top?.number; !tail.some(isRound) && tail.length < ROUNDS_PER_FOLDER;) {
      const position = earlier.find(({ number }) => number < below);
      if (position === undefined) break;
      tail.push((await this.resolve(position))[0]);
      below = position.number;
    }
    const round = tail.find(isRound) ?? null;
    const beyond = round === null ? tail : tail.slice(0, tail.indexOf(round));
    const marks = beyond.filter((each): each is Stored<EndMark> => !(each instanceof Damage) && each.kind === "end");
    let damage = beyond.findLast((each) => each instanceof Damage) ?? null;
    if (round !== null && round.number + 1 < next.number - marks.length) {
      const [found] = await this.resolve(following(round));
      if (found instanceof Damage) damage = found;
    }
    return { next, round, mark: (await this.separateMark()) ?? marks.at(0) ?? null, damage };
  }

  /** Returns whether the store refuses to replace an object when it is asked to. */
  async isConditional(): Promise<boolean> {
    const write = (): Promise<boolean> => this.repository.store.putNew(PROBE, new Uint8Array(0));
    this.hasConditions ??= !((await write()) && (await write()));
    return this.hasConditions;
  }

  /** Returns the mark that ends the backup before a round; "undecided" if a promotion has only begun, or else null. */
  async endBefore(position: Position): Promise<EndMark | "undecided" | null> {
    const found = await this.objectAt(position);
    if (!(found instanceof Damage) && found.kind === "end") return found;
    return (await this.hasBallots()) ? ((await this.separateMark()) ?? "undecided") : null;
  }

  /** Stores a round. Returns false if the backup has ended, or has been handed over. It can be repeated. */
  async append(position: Position, bytes: Uint8Array): Promise<boolean> {
    const { store } = this.repository;
    if (!(await this.isConditional()) && (await this.hasBallots())) return false;
    if (await store.putNew(roundName(position), bytes)) return true;
    return Buffer.compare((await store.get(roundName(position))) ?? new Uint8Array(0), bytes) === 0;
  }

  /** Stores a handover or an end mark, unless another object has its position. It can be repeated. */
  async close(closing: Handover | EndMark): Promise<void> {
    const { store } = this.repository;
    // Some servers ignore the condition of a write.
    if ((await store.get(roundName(closing))) === null) await store.putNew(roundName(closing), seal(closing));
  }

  private async objectAt(position: Position): Promise<Stored<Round | EndMark | Handover> | Damage> {
    const { store, clusterId } = this.repository;
    const name = roundName(position);
    const bytes = await store.get(name);
    const found = bytes && parseRound(bytes);
    if (found === null) return new Damage(name, bytes === null ? "missing" : "damaged");
    return roundName(found) === name && found.clusterId === clusterId ? found : new Damage(name, "foreign");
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
}
