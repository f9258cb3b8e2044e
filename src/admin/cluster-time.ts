import { Apis } from "../core/protocol/apis.js";
import { type Admin, quorumViews } from "./admin.js";

/**
 * Returns the time on the brokers' clocks, in ms since 1970, which includes skipped time. It is the
 * time at which the active controller last caught up with itself. Returns this machine's time if
 * there is no controller, or the client may not describe the quorum.
 */
export async function clusterTimeMs(admin: Admin): Promise<number> {
  const hasQuorum = (await admin.any()).versionOf(Apis.DescribeQuorum) !== null;
  const quorum = hasQuorum ? (await quorumViews(admin)).at(0)?.partition : undefined;
  const leader = quorum?.currentVoters.find(({ replicaId }) => replicaId === quorum.leaderId);
  return leader !== undefined && leader.lastCaughtUpTimestamp > 0
    ? leader.lastCaughtUpTimestamp
    : admin.runtime.wallMs();
}
