// Says what clients can still do, as far as a cluster's findings show it.

import { counted } from "../../core/base/text.ts";
import type { Cause } from "../../core/server/health/findings.ts";
import type { ClusterStatus } from "../reports.ts";

export interface Ability {
  readonly works: "yes" | "partly" | "no";
  readonly text: string;
}

type Facts = Pick<
  ClusterStatus,
  "findings" | "hasController" | "partitions" | "offline" | "underMinIsr" | "brokers" | "readable"
>;

/** Problems that affect clients only through partitions that the status counts. Any other may affect more. */
const COUNTED: readonly string[] = [
  "records-lost",
  "history-diverged",
  "no-leader",
  "under-min-isr",
  "under-replicated",
  "broker-missing",
  "broker-behind",
  "controller-missing",
] satisfies Cause[];
const ONLY_WRITES: readonly string[] = ["disk-full", "heap-full", "partitions-stalled"] satisfies Cause[];

export function clientAbilities(facts: Facts): Ability[] {
  // The metadata is frozen then, so its leaders and ISRs prove nothing.
  if (!facts.hasController)
    return [
      readingWithoutController(facts),
      ...readingReplicas(facts),
      { works: "no", text: "Writes with acks=all and commits fail if they need a missing broker." },
      { works: "no", text: "Topics and leaders cannot change." },
    ];
  const others = facts.findings
    .filter(({ level, cause }) => level === "problem" && !COUNTED.includes(cause))
    .map(({ cause }) => cause);
  return [reading(facts, others), ...(facts.offline.length > 0 ? readingReplicas(facts) : []), writing(facts, others)];
}

function readingWithoutController({ readable: { fromLeader }, partitions }: Facts): Ability {
  if (fromLeader === 0) return { works: "no", text: "Consumers cannot read." };
  const text = `Consumers can read only what the remaining brokers serve: ${fromLeader} of ${counted(partitions, "partition")}.`;
  return { works: "partly", text };
}

function readingReplicas({ readable: { fromReplica } }: Facts): Ability[] {
  const text = `\`holdfast consume\` and the console can read replicas of ${counted(fromReplica, "partition")}, perhaps without the newest records.`;
  return fromReplica === 0 ? [] : [{ works: "partly", text }];
}

function reading({ offline, partitions }: Facts, others: readonly string[]): Ability {
  if (offline.length > 0) return failing("Consumers cannot read", offline.length, partitions);
  if (others.every((cause) => ONLY_WRITES.includes(cause)))
    return { works: "yes", text: "Consumers can read every partition." };
  return { works: "partly", text: "Every partition has a leader, but some reads may fail." };
}

function writing({ offline, underMinIsr, partitions, brokers }: Facts, others: readonly string[]): Ability {
  const full = others.filter((cause) => cause === "disk-full").length;
  const blocked = offline.length + underMinIsr.length;
  if (full > 0 && full >= brokers.length) return { works: "no", text: "Producers cannot write to the full disks." };
  if (blocked > 0)
    return failing(`Producers${underMinIsr.length > 0 ? " with acks=all" : ""} cannot write to`, blocked, partitions);
  if (full > 0) return { works: "partly", text: "Producers can write only where the leader has room." };
  if (others.length > 0) return { works: "partly", text: "Some writes may fail or be slow." };
  return { works: "yes", text: "Producers can write to every partition." };
}

function failing(what: string, count: number, partitions: number): Ability {
  return {
    works: count < partitions ? "partly" : "no",
    text: `${what} ${count} of ${counted(partitions, "partition")}.`,
  };
}
