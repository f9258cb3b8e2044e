// What a cluster waits for, and how an operator ends the wait. docs/reliability.md lists all waits.
import type { RaftNode } from "../../raft/raft-node.ts";

const REBUILD = "stop all nodes and run `holdfast recover quorum`";

/** `unstartable` has the nodes that exit at every start, here and below. */
export function controllerWait(unstartable: readonly number[]): string {
  const exception = unstartable.length === 0 ? "" : ` except ${named("node", unstartable)}`;
  return `Start the missing controllers${exception}; one on a new or copied disk waits for the others, as its /readyz says. If they are gone for good, ${REBUILD}.`;
}

/** `absent` has the brokers that are not in the cluster and have a replica of a partition without a leader. */
export function leaderWait(absent: readonly number[], unstartable: readonly number[]): string {
  if (absent.length === 0) return "If that lasts, `holdfast recover` shows why.";
  const options = absent.map((id) => `--without ${id}`).join(" ");
  const startable = absent.filter((id) => !unstartable.includes(id));
  const advice = startable.length === 0 ? "See" : `Start ${named("broker", startable)}, or see`;
  return `${advice} what \`holdfast recover ${options}\` would lose.`;
}

/** Returns null if the node is in contact with an active controller and may use it. */
export function quorumWait(nodeId: number, raft: RaftNode): string | null {
  const { awaited, awaitedServers } = raft.voterPoll;
  const otherwise = `If that is impossible, ${REBUILD}.`;
  const cause = `Node ${nodeId} runs on a new, copied or damaged disk, so it may have forgotten votes or metadata.`;
  if (awaited.length > 0) {
    return `${cause} Start ${named("controller", awaited)}, which it must ask before it joins the quorum. ${otherwise}`;
  }
  if (awaitedServers.length > 0) {
    const remedy = "If an address has never had a voter, remove it from controller.quorum.bootstrap.servers.";
    return `${cause} The quorum may have grown, so it must first ask ${awaitedServers.join(" and ")}. ${remedy} ${otherwise}`;
  }
  if (raft.hasLeader) return null;
  return `Node ${nodeId} waits for an active controller. Start a majority of the controllers, and let it reach them. ${otherwise}`;
}

function named(noun: string, ids: readonly number[]): string {
  return `${noun}${ids.length === 1 ? "" : "s"} ${ids.join(", ")}`;
}
