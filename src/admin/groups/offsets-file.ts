// Saved offsets, in the CSV format of `kafka-consumer-groups.sh --export`. offsets-reader.ts reads them.

import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { formatRow, markFormula } from "../spreadsheet-text.ts";

export interface SavedOffset extends TopicPartition {
  /** Absent if the file has no column for groups. */
  readonly group?: string;
  readonly offset: number;
}

export function formatOffsets(offsets: readonly SavedOffset[]): string {
  const lines = offsets.map(({ group, topic, partition, offset }) => {
    const names = group === undefined ? [topic] : [group, topic];
    return formatRow([...names.map(markFormula), partition, offset], ",");
  });
  return lines.join("");
}
