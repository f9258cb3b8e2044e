import type { Random } from "../../ports/index.ts";

/**
 * Election delays, in ms. `STAGGER_MS` separates the elections of voters that noticed the same
 * failure. The `RETRY_…` values determine the delay after a lost round.
 */
const STAGGER_MS = 50;
const RETRY_MIN_MS = 50;
const RETRY_SPREAD_MS = 101;
/**
 * Maximum number of times that the range of the random delay doubles. The range doubles with each
 * lost election round, because a round with slow disk syncs takes longer than the initial range.
 */
const MAX_RETRY_DOUBLINGS = 3;

/** Staggers the voters' elections to avoid split votes. */
export class ElectionDelays {
  private readonly random: Random;
  private readonly electionTimeoutMs: number;
  /** Number of election rounds lost since this replica last had a leader or was elected. */
  private lostRounds = 0;

  constructor(random: Random, electionTimeoutMs: number) {
    this.random = random;
    this.electionTimeoutMs = electionTimeoutMs;
  }

  onRoundLost(): void {
    this.lostRounds++;
  }

  /** Resets the count of lost election rounds, because there is a leader again. */
  reset(): void {
    this.lostRounds = 0;
  }

  /**
   * Returns a random election timeout between the configured timeout and twice that value, as in
   * Kafka.
   */
  randomTimeout(): number {
    return this.electionTimeoutMs + this.random.below(Math.max(1, this.electionTimeoutMs));
  }

  /**
   * Returns how long this voter waits before starting an election after the leader fails. `index`
   * is the voter's position among the remaining voters. The voters start one after another so that
   * the first can win. After a lost round, the delays are random instead.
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
