import type { HostPort } from "../../config/node-config.js";
import type { Voter, VoterSet } from "./voter-set.js";

/**
 * Returns why a copied voter of a dynamic quorum must not start, or null if it may. If its configs
 * name none of the addresses in the metadata, the whole quorum was copied. The node would then
 * contact the original's voters, and take the place of the one with its id.
 */
export function copiedQuorumProblem(local: Voter, voters: VoterSet, servers: readonly HostPort[]): string | null {
  const others = voters.voters.filter(({ id }) => id !== local.id);
  if (others.length === 0 || others.length === voters.voters.length || servers.length === 0) return null;
  const stored = voters.voters.flatMap(({ endpoints }) => endpoints.map(addressOf));
  if ([...local.endpoints, ...servers].some((each) => stored.includes(addressOf(each)))) return null;
  return (
    `This directory is a copy. Its metadata has the voters ${stored.join(", ")}, but the node's configs name none of them. ` +
    'To run a copy of a cluster at other addresses, run "holdfast recover quorum" for each of its nodes first. ' +
    "If only this node has moved, add one of these voters to controller.quorum.bootstrap.servers."
  );
}

function addressOf({ host, port }: HostPort): string {
  return `${host}:${port}`;
}
