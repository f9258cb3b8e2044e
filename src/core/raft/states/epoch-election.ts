import type { VoterSet } from "../voters/voter-set.ts";

/** The votes or pre-votes in one round of an election (Kafka: EpochElection). */
export class EpochElection {
  readonly voters: VoterSet;
  private readonly granted = new Set<number>();
  private readonly rejected = new Set<number>();
  private readonly unreachable = new Set<number>();

  constructor(voters: VoterSet) {
    this.voters = voters;
  }

  grant(id: number): void {
    if (!this.voters.ids.includes(id) || this.rejected.has(id)) return;
    this.granted.add(id);
    this.unreachable.delete(id);
  }

  reject(id: number): void {
    if (!this.voters.ids.includes(id) || this.granted.has(id)) return;
    this.rejected.add(id);
    this.unreachable.delete(id);
  }

  /** Records that a voter is down or its connection broke. It may still respond later. */
  markUnreachable(id: number): void {
    if (this.voters.ids.includes(id) && !this.granted.has(id) && !this.rejected.has(id)) this.unreachable.add(id);
  }

  /** Returns the voters that have not responded. */
  pendingVoters(): number[] {
    return this.voters.ids.filter((id) => !this.granted.has(id) && !this.rejected.has(id));
  }

  grantingIds(): number[] {
    return this.voters.ids.filter((id) => this.granted.has(id));
  }

  get isWon(): boolean {
    return this.granted.size >= this.voters.majority;
  }

  /**
   * Whether too few votes remain possible for a majority. This can change when an unreachable voter
   * returns.
   */
  get cannotWin(): boolean {
    return this.voters.size - this.rejected.size - this.unreachable.size < this.voters.majority;
  }
}
