// Says what clients can still do, as far as a cluster's status shows it.

import { counted } from "../../core/base/text.ts";
import type { Cause } from "../../core/server/health/findings.ts";
import type { ClusterStatus, PartitionCounts } from "../reports.ts";

export interface Ability {
  readonly works: "yes" | "partly" | "no" | "unknown";
  readonly text: string;
}

type Facts = Pick<ClusterStatus, "findings" | "hasController" | "brokers" | "readable" | "availability">;

/** Problems that affect clients only through partitions that the status counts. Any other may affect more. */
const COUNTED: readonly string[] = [
  "records-lost",
  "history-diverged",
  "no-controller",
  "no-leader",
  "under-min-isr",
  "under-replicated",
  "broker-missing",
  "broker-unreachable",
  "broker-behind",
  "controller-missing",
] satisfies Cause[];
const ONLY_WRITES: readonly string[] = ["disk-full", "heap-full", "partitions-stalled"] satisfies Cause[];

export function clientAbilities(facts: Facts): Ability[] {
  const { findings, hasController, availability } = facts;
  const others = findings
    .filter(({ level, cause }) => level === "problem" && !COUNTED.includes(cause))
    .map(({ cause }) => cause);
  return [
    ...(hasController || totalOf(availability.read) > 0
      ? [reading(facts, others), ...readingReplicas(facts), writing(facts, others)]
      : []),
    committing(facts, others),
    ...(hasController ? [] : [{ works: "no", text: "Topics and leaders cannot change." } as const]),
  ];
}

function reading({ availability: { read, commit } }: Facts, others: readonly string[]): Ability {
  // Whatever a consumer without a group cannot read, a group cannot read either.
  if (!allWork(read)) return limited("Consumers", "read", read);
  if (!others.every((cause) => ONLY_WRITES.includes(cause)))
    return { works: "partly", text: "Every partition has a leader, but some reads may fail." };
  return {
    works: "yes",
    text: `${allWork(commit) ? "Consumers" : "Consumers without a group"} can read every partition.`,
  };
}

function readingReplicas({ readable: { fromReplica }, availability: { read } }: Facts): Ability[] {
  const text = "`holdfast consume` and the console can read the running replicas, perhaps without the newest records.";
  return fromReplica === 0 || read.failing === 0 ? [] : [{ works: "partly", text }];
}

function writing({ availability: { read, write }, brokers }: Facts, others: readonly string[]): Ability {
  const full = others.filter((cause) => cause === "disk-full").length;
  if (full > 0 && full >= brokers.length) return { works: "no", text: "Producers cannot write to the full disks." };
  if (!allWork(write))
    return limited(
      write.failing > read.failing || write.unknown > read.unknown ? "Producers with acks=all" : "Producers",
      "write to",
      write,
    );
  if (full > 0) return { works: "partly", text: "Producers can write only where the leader has room." };
  if (others.length > 0) return { works: "partly", text: "Some writes may fail or be slow." };
  return { works: "yes", text: "Producers can write to every partition." };
}

/** A group's coordinator stores both its members and its offsets in one partition. */
function committing({ availability: { commit } }: Facts, others: readonly string[]): Ability {
  const { working, failing, unknown } = commit;
  if (failing > 0 && working + unknown === 0) return { works: "no", text: "Groups cannot join or commit." };
  if (failing > 0) return { works: "partly", text: "Some groups cannot join or commit." };
  // The topic may not exist yet, or be hidden from this user.
  if (unknown > 0 || working === 0 || others.length > 0)
    return { works: "unknown", text: "It is unknown whether groups can join and commit." };
  return { works: "yes", text: "Groups can join and commit." };
}

function limited(clients: string, verb: string, counts: PartitionCounts): Ability {
  const { failing, unknown } = counts;
  const total = totalOf(counts);
  const share = (count: number): string => `${count} of ${counted(total, "non-internal partition")}`;
  if (failing === total) return { works: "no", text: `${clients} cannot ${verb} any partition.` };
  if (failing === 0) {
    const which = unknown === total ? "any partition" : share(unknown);
    return { works: "unknown", text: `It is unknown whether ${clients.toLowerCase()} can ${verb} ${which}.` };
  }
  const rest = unknown === 0 ? "" : ` For ${unknown} more, it is unknown.`;
  return { works: "partly", text: `${clients} cannot ${verb} ${share(failing)}.${rest}` };
}

function allWork({ failing, unknown }: PartitionCounts): boolean {
  return failing + unknown === 0;
}

function totalOf({ working, failing, unknown }: PartitionCounts): number {
  return working + failing + unknown;
}
