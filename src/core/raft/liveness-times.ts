/**
 * Default times in ms after which a node considers another node silent. A leader must step down by
 * itself before the controller elects another leader, so the following must hold:
 *
 *     2 × FETCH_WAIT_MS < ISOLATED_MS ≤ NEXT_FETCH_MS + RESPONSE_MS
 *
 * `2 × FETCH_WAIT_MS` is the normal maximum time between two proofs of contact.
 */

/** Maximum time that a fetch of the metadata log waits at the quorum's leader, in ms. */
export const FETCH_WAIT_MS = 250;
/** Time without a fetch response after which a voter starts an election, in ms. */
export const LEADER_RESPONSE_MS = 750;
/** Time without a fetch of the metadata log after which a broker is probed, in ms. */
export const NEXT_FETCH_MS = 100;
/**
 * Time that a broker has to respond to a liveness probe before it is fenced, in ms. A broker that
 * has just started, or is waiting for the CPU, may need half a second.
 */
export const RESPONSE_MS = 1200;
/**
 * Time without a response from the controller after which a broker must assume that other brokers
 * lead its partitions, in ms.
 */
export const ISOLATED_MS = 1250;
