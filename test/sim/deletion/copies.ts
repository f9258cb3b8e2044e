import { startMoves } from "../../../src/admin/reassignments/execution.ts";
import type { RetainedCopy } from "../../../src/core/storage/retained/retained-copy.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { SMALL_SEGMENTS, sendValues } from "./undo-steps.ts";

/** The kinds that an ordinary run can leave. */
export const KINDS = ["deleted", "removed", "compacted", "spare", "stray", "set-aside", "cut-tail"] as const;

/** Leaves broker 3 a retained copy of a new topic, whose name is the kind. Its values start with "secret". */
export async function leaveCopy(cluster: StoryCluster, kind: (typeof KINDS)[number]): Promise<void> {
  const configs = { "min.insync.replicas": "1", "min.cleanable.dirty.ratio": "0", ...SMALL_SEGMENTS };
  cluster.createTopic(kind, [3, 2], { ...configs, "unclean.leader.election.enable": String(kind === "set-aside") });
  cluster.run(100);
  if (kind === "set-aside" || kind === "cut-tail") return diverge(cluster, kind);
  cluster.fill(12, { topic: kind, label: "secret", key: "key" });
  if (kind === "deleted") cluster.deleteTopic(kind);
  else if (kind === "compacted") cluster.setConfigs({ "cleanup.policy": "compact" }, kind);
  else if (kind === "removed") cluster.deleteRecords(12, kind);
  else {
    if (kind === "stray") cluster.shutdown(3);
    await cluster.admin((admin) =>
      startMoves(admin, [{ topic: kind, partition: 0, before: [3, 2], after: [2] }], null),
    );
    if (kind === "stray") cluster.restart(3);
  }
  cluster.run(kind === "compacted" ? 6000 : 3000);
}

function diverge(cluster: StoryCluster, topic: "set-aside" | "cut-tail"): void {
  if (topic === "set-aside") cluster.shutdown(2);
  const mend = cluster.cut(3, 2);
  cluster.run(100);
  sendValues(cluster, ["secret"], { topic, acks: 1 });
  cluster.run(100);
  cluster.kill(3);
  cluster.reset(3, 2);
  mend();
  if (topic === "set-aside") cluster.start(2);
  cluster.untilLeader(2, 30_000, topic);
  cluster.until(() => sendValues(cluster, ["later"], { topic }) === 0, 5000, "broker 2 takes a record");
  cluster.restart(3);
  cluster.run(3000);
}

export function copiesOf(cluster: StoryCluster): (RetainedCopy & { readonly untilMs: number })[] {
  return cluster.node(3).logs?.context.retained.list() ?? [];
}

/** Returns the topics whose folders on broker 3 have such values. */
export function secrets(cluster: StoryCluster): string[] {
  const files = [...cluster.disk(3).filesBelow("/data")].filter(([, file]) =>
    Buffer.from(file.contents()).includes("secret"),
  );
  return [...new Set(files.flatMap(([path]) => /^\/data\/([\w-]+)-0[./]/.exec(path)?.[1] ?? []))].sort();
}
