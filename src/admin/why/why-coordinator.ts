// The part of `why` that notices a group's move to another coordinator. Failed waits of the embedded API use it too.

import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import type { MetadataResponse } from "../../core/protocol/messages/03-metadata.ts";
import type { Admin } from "../admin.ts";
import type { Evidence, Finding, WhyQuestion } from "./why-report.ts";

/** What the loss of a coordinator means for its clients. */
export const COORDINATOR_ADVICE =
  "Consumers that were connected to it can neither commit nor rejoin until they find the new coordinator. Most clients do so within seconds, but kafkajs takes 30 s or more with its default settings.";

/** The findings that a lost coordinator can explain. */
const MAY_HAVE_MOVED: readonly Finding["reason"][] = [
  "no-members",
  "rebalancing",
  "not-assigned",
  "nothing-committed",
  "stuck",
  "undetermined",
];

/**
 * Returns a sentence about the group's former coordinator, or null if the metadata shows no move. Without `known`, that
 * is the preferred leader of the group's partition. A cluster returns the partition to that broker within minutes
 * once it is back, so another leader means that it is down or that the move is recent.
 */
export function describeCoordinatorMove(
  { brokers, topics }: MetadataResponse,
  group: string,
  known?: number,
): string | null {
  const partitions = topics.find(({ name }) => name === GROUP_COORDINATOR.topic)?.partitions ?? [];
  const index = GROUP_COORDINATOR.partitionOf(group, partitions.length);
  const partition = partitions.find(({ partitionIndex }) => partitionIndex === index);
  if (partition === undefined) return null;
  const { leaderId, replicaNodes } = partition;
  const former = known ?? replicaNodes[0];
  if (former === leaderId) return null;
  const state = brokers.some(({ nodeId }) => nodeId === former) ? "" : ", which is unavailable";
  return leaderId < 0
    ? `Group ${group} has lost its coordinator, broker ${former}${state}, and has no new one.`
    : `The coordinator of group ${group} has moved to broker ${leaderId} from broker ${former}${state}.`;
}

/** Adds a move of the group's coordinator to a finding that the move can explain. */
export async function withCoordinatorMove(
  admin: Admin,
  { group, formerCoordinator }: WhyQuestion,
  finding: Finding,
  evidence: Evidence,
): Promise<Finding> {
  if (!MAY_HAVE_MOVED.includes(finding.reason)) return finding;
  // A request that names the internal topic would be denied, and audited, for most users.
  const move = describeCoordinatorMove(await admin.metadata(null), group, formerCoordinator);
  if (move === null) return finding;
  evidence.add("Metadata", `${move[0].toLowerCase()}${move.slice(1, -1)}`);
  const causes = ["coordinator-moved" as const, ...(finding.causes ?? [])];
  return { ...finding, message: `${finding.message} ${move} ${COORDINATOR_ADVICE}`, causes };
}
