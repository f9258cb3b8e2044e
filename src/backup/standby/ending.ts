import { derivedUuid } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { Damage } from "../repository.ts";
import { withReserve } from "../room.ts";
import { END, END_MARK, type EndMark, type Round, seal } from "../rounds/round.ts";
import type { RoundStore } from "../rounds/round-store.ts";
import { PlaceFull } from "../store.ts";

/** `isUnstored` is present if the place was too full for the mark, so that the backup has not ended. */
export type Promotion = EndMark & { readonly isUnstored?: true };

/** Ends a continuous backup, so that all nodes get the same mark, even if they end it at the same time. */
export class Ending {
  private readonly rounds: RoundStore;
  private readonly force: boolean;

  /** Without `force`, a new round is a reason to refuse. */
  constructor(rounds: RoundStore, force: boolean) {
    this.rounds = rounds;
    this.force = force;
  }

  /** Like `end`, but does not fail in a full place. Nodes that choose the same moment there still get the same id. */
  async endIfPossible(round: Round, last: number): Promise<Promotion> {
    try {
      return await withReserve(this.rounds.repository.store, () => this.end(round, last));
    } catch (error) {
      if (!(error instanceof PlaceFull)) throw error;
      return (await this.rounds.head(last)).mark ?? unstoredMarkOf(round, last + 1);
    }
  }

  /** Proposes a moment, and returns the mark, which may be another node's. `last` is the newest round that is known. */
  async end(round: Round, last: number): Promise<EndMark> {
    const { rounds } = this;
    if (await rounds.isConditional()) return this.append(markOf(round, last + 1), this.force);
    // Here a slow upload can replace a mark among the rounds, and a slow mark the round that another node has chosen.
    const next = await rounds.find(last + 1);
    if (!this.force && !(next instanceof Damage) && next.kind === "round") throw aliveFailure();
    const number = await this.agree(round.number);
    const mark = markOf(number === round.number ? round : await rounds.read(number), Math.max(last, number) + 1);
    await rounds.repository.store.put(END_MARK, seal(mark));
    // `follow` looks for the next round each second, and earlier releases look nowhere else.
    await this.append(mark, true);
    return mark;
  }

  /**
   * Returns the same proposal to all callers, with plain writes and listings. In each ballot, a node announces its
   * round. If it sees no other, it declares that round sure, and if it then still sees no other, it has decided.
   * Whoever announces another round later finds that declaration, and takes it into the next ballot.
   */
  async agree(proposal: number): Promise<number> {
    const { store } = this.rounds.repository;
    for (let ballot = 1, own = proposal; ; ballot++) {
      const read = async (step: string): Promise<number[]> => {
        const pattern = new RegExp(`^${END}/${ballot}-${step}-(\\d+)$`);
        return [...(await store.list(END)).keys()].flatMap((name) => pattern.exec(name)?.[1] ?? []).map(Number);
      };
      const findRivals = async (step: string): Promise<number[]> => {
        await store.put(`${END}/${ballot}-${step}-${own}`, new Uint8Array(0));
        return (await read("seen")).filter((round) => round !== own);
      };
      let rivals = await findRivals("seen");
      if (rivals.length === 0) rivals = await findRivals("sure");
      if (rivals.length === 0) return own;
      // The earliest moment suits each node's --at.
      own = (await read("sure")).at(0) ?? Math.min(own, ...rivals);
    }
  }

  /** Stores a mark in the place of the next round. Returns the mark that has that place. */
  private async append(first: EndMark, skipsRounds: boolean): Promise<EndMark> {
    for (let { number } = first; ; number++) {
      await this.rounds.take(number, seal({ ...first, number }));
      const found = await this.rounds.find(number);
      if (found instanceof Damage) throw found;
      if (found.kind === "end") return found;
      if (!skipsRounds) throw aliveFailure();
    }
  }
}

/** The cluster's id depends only on the moment, and differs from that of its restore. */
function markOf({ number: round, clusterId, takenAt, restoredClusterId: id }: Round, number: number): EndMark {
  const restoredClusterId = derivedUuid(`promoted ${id}`);
  return { kind: "end", number, clusterId, takenAt, round, restoredClusterId, listsNodes: true };
}

export function unstoredMarkOf(round: Round, number: number): Promotion {
  return { ...markOf(round, number), isUnstored: true };
}

export function aliveFailure(): Failure {
  return new Failure(
    "The old cluster is still running: new rounds are arriving. Nothing was promoted.",
    "Stop its clients, and then `holdfast backup run`. --force promotes regardless, and loses what the clients write from now on.",
  );
}
