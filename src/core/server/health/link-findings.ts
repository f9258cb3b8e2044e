import { type BrokenLink, nodeAtFault } from "../links/link-table.ts";
import { type Finding, finding } from "./findings.ts";

const NO_ROUTE = "there is no route, or a firewall rejects the packets";
const NO_ADDRESS = "the name does not resolve";
const RESET = "connections are reset";

/** The words for each value of `LinkProbe.failure`. */
const REASONS: ReadonlyMap<string, string> = new Map([
  ["timeout", "there is no response"],
  ["new-connections", "an old connection works, but new ones time out"],
  ["large-packets", "small messages arrive, but large ones do not (check the MTU)"],
  ["other-cluster", "a node of another cluster has that address"],
  ["other-node", "another node of this cluster has that address"],
  ["other-process", "another process has that address"],
  ["disconnected", "connections are closed without a response"],
  ["malformed", "the response is not in Kafka's protocol"],
  ["ECONNREFUSED", "connections are refused"],
  ["ECONNRESET", RESET],
  ["EPIPE", RESET],
  ["EHOSTUNREACH", NO_ROUTE],
  ["ENETUNREACH", NO_ROUTE],
  ["ENOTFOUND", NO_ADDRESS],
  ["EAI_AGAIN", NO_ADDRESS],
  ["EACCES", "the login or the connection is denied"],
]);

type LinkEnd = Pick<BrokenLink, "isController" | "address" | "reason">;

/** Returns the words after the name of the node whose link to node `to` fails. */
export function linkText(to: number, { isController, address, reason }: LinkEnd): string {
  const how = REASONS.get(reason) ?? `connections fail with ${reason}`;
  return `cannot reach the ${isController ? "controller" : "replication"} port of node ${to} at ${address}: ${how}.`;
}

export function linkFindings(links: readonly BrokenLink[]): Finding[] {
  return links
    .map((each) => finding("link-broken", nodeAtFault(each, links), `Node ${each.from} ${linkText(each.to, each)}`))
    .sort((a, b) => (a.message < b.message ? -1 : 1));
}

export function historyFinding(id: number): Finding {
  const message =
    `Node ${id} has committed metadata that the quorum lacks, so it exits at every start. ` +
    "If the quorum has continued on a reverted snapshot or on new disks, the cluster has lost acknowledged changes, " +
    `and node ${id} may have the only copy of those records and topics. ` +
    "Keep its disk, and run `holdfast recover` with its configuration.";
  return finding("history-diverged", id, message);
}
