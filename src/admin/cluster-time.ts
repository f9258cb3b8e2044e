import { type Admin, findController } from "./admin.ts";

/**
 * Returns the brokers' current time, including skipped time, in ms since 1970. The value is the
 * active controller's own last-caught-up timestamp. Falls back to this machine's time if there is
 * no controller or the client is not authorized to describe the quorum.
 */
export async function clusterTimeMs(admin: Admin): Promise<number> {
  const { quorum } = await findController(admin);
  const leader = quorum?.currentVoters.find(({ replicaId }) => replicaId === quorum.leaderId);
  return leader !== undefined && leader.lastCaughtUpTimestamp > 0
    ? leader.lastCaughtUpTimestamp
    : admin.runtime.wallMs();
}
