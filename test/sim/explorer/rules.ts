import { countedEnd } from "../../../src/core/replication/replica-rules.ts";
import { directoryVerdict } from "../../../src/core/storage/directories/directory-verdict.ts";

/** A crash is a kill, a power loss or a failed volume. */
export type Stop = "clean" | "crash";

/** What a starting broker finds in its directory. */
export interface Start {
  readonly stop: Stop;
  readonly isSameBoot: boolean;
  readonly isCopy: boolean;
}

/** What a starting broker concludes about its replica. */
export interface Standing {
  readonly isUnverified: boolean;
  /** Whether the broker registers with its previous epoch, and so stays eligible. */
  readonly knowsEpoch: boolean;
  /** Whether the loader has noticed that records are missing. */
  readonly isDamaged: boolean;
}

/** The rules that a test can replace with wrong ones. */
export interface Rules {
  standingAfter(start: Start): Standing;
  countedEnd(fetchOffset: number, durableOffset: number): number;
  /** Whether brokers report their logs and act as witnesses. Apache Kafka's do neither. */
  readonly comparesReplicas: boolean;
  /** Whether any two replicas that know of no damage elect the more complete one. */
  readonly electsFromAnyTwo?: boolean;
  /** Whether a new minimum ISR clears the ELR, and then decides how many reports an election needs. */
  readonly countsWithCurrentMinIsr?: boolean;
}

export const PRODUCT_RULES: Rules = {
  standingAfter({ stop, isSameBoot, isCopy }) {
    const { isUnverified, keepsBrokerEpoch } = directoryVerdict({
      inventory: stop === "clean" ? "stopped" : "running",
      cleanMarker: stop === "clean" ? "own" : "none",
      isSameBoot,
      isCopy,
      isAdopted: false,
      wasListed: true,
      hasEarlierRelease: false,
      hasSyncMarker: true,
      durableAcks: "all",
    });
    return { isUnverified, knowsEpoch: keepsBrokerEpoch, isDamaged: false };
  },
  countedEnd,
  comparesReplicas: true,
};
