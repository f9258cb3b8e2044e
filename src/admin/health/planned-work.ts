import { counted, formatBytes } from "../../core/base/text.ts";
import type { MoveProgress } from "../reassignments/progress.ts";
import type { PartitionMove, Progress } from "../reports.ts";

/** A broker's moves between its log directories. */
export interface DirectoryMoves {
  readonly broker: number;
  readonly partitions: number;
  readonly remainingBytes: number;
}

export function partitionMove({ topic, partition, adding, removing, remainingBytes }: MoveProgress): PartitionMove {
  return { topic, partition, from: removing, to: adding, remainingBytes };
}

/** Groups the moves by purpose. A move that leaves a cordoned broker is part of that broker's drain. */
export function progressOf(
  moves: readonly PartitionMove[],
  cordoned: readonly number[],
  directoryMoves: readonly DirectoryMoves[],
): Progress[] {
  const drainedBy = ({ from }: PartitionMove): number | null => from.find((id) => cordoned.includes(id)) ?? null;
  const between = [...cordoned, null].map((broker): Omit<Progress, "message"> => {
    const own = moves.filter((move) => drainedBy(move) === broker);
    const remainingBytes = own.reduce((sum, move) => sum + move.remainingBytes, 0);
    return { kind: broker === null ? "move" : "drain", broker, partitions: own.length, remainingBytes };
  });
  return [...between, ...directoryMoves.map((each) => ({ kind: "directory-move" as const, ...each }))]
    .filter(({ partitions }) => partitions > 0)
    .map((each) => ({ ...each, message: progressText(each) }));
}

function progressText({ kind, broker, partitions, remainingBytes }: Omit<Progress, "message">): string {
  const work = {
    drain: `Draining broker ${broker}`,
    move: "Moving replicas",
    "directory-move": `Moving replicas between the directories of broker ${broker}`,
  }[kind];
  return `${work}: ${counted(partitions, "partition")} and ${formatBytes(remainingBytes)} left.`;
}
