import type { Random } from "../ports/index.js";

/**
 * Delays in ms between the elections of voters that noticed the same failure (`STAGGER_MS`), and
 * before a lost round is repeated (`RETRY_…`).
 */
const STAGGER_MS = 50;
const RETRY_MIN_MS = 50;
const RETRY_SPREAD_MS = 101;
/**
 * Maximum number of times that the range of the random delay doubles. The range doubles with each
 * lost election round, because a round with slow disk syncs takes longer than the initial range.
 */
const MAX_RETRY_DOUBLINGS = 3;

/** Spreads the elections of several voters over time, to avoid split votes. */
export class ElectionDelays {
  private readonly random: Random;
  private readonly electionTimeoutMs: number;
  /** Number of election rounds lost since this replica last had a leader or was elected. */
  private lostRounds: number;

  constructor(random: Random, electionTimeoutMs: number) {
    this.random = random;
    this.electionTimeoutMs = electionTimeoutMs;
    this.lostRounds = 0;
  }

  onRoundLost(): void {
    this.lostRounds++;
  }

  /** Resets the count of lost election rounds, because there is a leader again. */
  reset(): void {
    this.lostRounds = 0;
  }

  /**
   * Returns a random election timeout between one and two times the configured timeout, like Kafka.
   */
  randomTimeout(): number {
    return this.electionTimeoutMs + this.random.below(Math.max(1, this.electionTimeoutMs));
  }

  /**
   * Returns the delay before this voter starts an election after the leader failed. `index` is the
   * voter's position among the remaining voters. The voters start one after another so that the
   * first can win. After a lost round, the delays are random instead.
   */
  initialDelay(index: number): number {
    return this.lostRounds > 0 ? this.retryDelay() : index * STAGGER_MS;
  }

  /** Returns the random delay before the next election after a lost round. */
  retryDelay(): number {
    const doublings = Math.min(Math.max(0, this.lostRounds - 1), MAX_RETRY_DOUBLINGS);
    return RETRY_MIN_MS + this.random.below(RETRY_SPREAD_MS << doublings);
  }
}
