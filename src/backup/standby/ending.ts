import { derivedUuid } from "../../admin/backup/manifest.ts";
import { Failure } from "../../runtime/failure.ts";
import { Damage } from "../repository.ts";
import { withReserve } from "../room.ts";
import {
  END,
  END_MARK,
  type EndMark,
  following,
  keyOfRound,
  type Position,
  positionOf,
  type Round,
  seal,
} from "../rounds/round.ts";
import type { RoundStore } from "../rounds/round-store.ts";
import { Timeline } from "../rounds/timeline.ts";
import { fits, PlaceFull } from "../store.ts";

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
  async endIfPossible(round: Round, next: Position): Promise<Promotion> {
    try {
      return await withReserve(this.rounds.repository.store, () => this.end(round, next));
    } catch (error) {
      if (!(error instanceof PlaceFull)) throw error;
      return (await Timeline.read(this.rounds.repository)).head.mark ?? unstoredMarkOf(round, next);
    }
  }

  /** Proposes a moment, and returns the mark, which may be another node's. `next` was the first free position. */
  async end(round: Round, next: Position): Promise<EndMark> {
    const { rounds } = this;
    const { store } = rounds.repository;
    if (await rounds.isConditional()) {
      const mark = await this.append(markOf(round, next), this.force);
      // The copy counts even if the place loses the mark, or a handover before it.
      await fits(store.putNew(END_MARK, seal({ ...mark, hash: undefined, body: undefined })));
      return mark;
    }
    // Here a slow upload can replace a mark among the rounds, and a slow mark the round that another node has chosen.
    const [found] = await rounds.resolve(next);
    if (!this.force && !(found instanceof Damage) && found.kind === "round") throw aliveFailure();
    const agreed = await this.agree(keyOfRound(round));
    const chosen = agreed === keyOfRound(round) ? round : await rounds.read(positionOf(agreed) as Position);
    const mark = markOf(chosen, keyOfRound(next) > agreed ? next : following(chosen));
    await store.put(END_MARK, seal(mark));
    // `follow` looks for the next round each second.
    await this.append(mark, true);
    return mark;
  }

  /**
   * Returns the same proposal to all callers, with plain writes and listings. In each ballot, a node announces its
   * round. If it sees no other, it declares that round sure, and if it then still sees no other, it has decided.
   * Whoever announces another round later finds that declaration, and takes it into the next ballot.
   */
  async agree(proposal: string): Promise<string> {
    const { store } = this.rounds.repository;
    for (let ballot = 1, own = proposal; ; ballot++) {
      const read = async (step: string): Promise<string[]> => {
        const pattern = new RegExp(`^${END}/${ballot}-${step}-((\\w+-)?\\d+)$`);
        // Format 1 has no leading zeros here.
        return [...(await store.list(END)).keys()].flatMap((name) => pattern.exec(name)?.[1].padStart(10, "0") ?? []);
      };
      const findRivals = async (step: string): Promise<string[]> => {
        await store.put(`${END}/${ballot}-${step}-${own}`, new Uint8Array(0));
        return (await read("seen")).filter((round) => round !== own);
      };
      let rivals = await findRivals("seen");
      if (rivals.length === 0) rivals = await findRivals("sure");
      if (rivals.length === 0) return own;
      // The earliest moment suits each node's --at.
      own = (await read("sure")).at(0) ?? [own, ...rivals].sort()[0];
    }
  }

  /** Stores a mark in the place of the next round. Returns the mark that has that place. */
  private async append(first: EndMark, skipsRounds: boolean): Promise<EndMark> {
    for (let at: Position = first; ;) {
      await this.rounds.close({ ...first, ...at });
      const [found, resolved] = await this.rounds.resolve(at);
      if (found instanceof Damage && (resolved === at || found.state !== "missing")) throw found;
      if (found instanceof Damage) at = resolved;
      else if (found.kind === "end") return found;
      else if (skipsRounds) at = following(found);
      else throw aliveFailure();
    }
  }
}

/** The cluster's id depends only on the moment, and differs from that of its restore. */
function markOf(round: Round, { generation, number }: Position): EndMark {
  const { clusterId, takenAt } = round;
  const moment = { takenAt, round: round.number, roundGeneration: round.generation };
  const restoredClusterId = derivedUuid(`promoted ${round.restoredClusterId}`);
  return { kind: "end", generation, number, clusterId, ...moment, restoredClusterId, listsNodes: true };
}

export function unstoredMarkOf(round: Round, next: Position): Promotion {
  return { ...markOf(round, next), isUnstored: true };
}

export function aliveFailure(): Failure {
  return new Failure(
    "The old cluster is still running: new increments are arriving. Nothing was promoted.",
    "Stop its clients, and then `holdfast backup run`. --force promotes regardless, and loses what the clients write from now on.",
  );
}
