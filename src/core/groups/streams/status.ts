/** Conditions that a successful heartbeat response reports (Kafka: StreamsGroupHeartbeatResponse.Status). */
export const StatusCode = {
  staleTopology: 0,
  missingSourceTopics: 1,
  incorrectlyPartitionedTopics: 2,
  missingInternalTopics: 3,
  shutdownApplication: 4,
  assignmentDelayed: 5,
  missingClientTags: 6,
} as const;

export interface Status {
  readonly statusCode: number;
  readonly statusDetail: string;
}

const MAX_LISTED_TOPICS = 3;

/** Lists topics in a status, which every heartbeat response repeats. */
export function summarizeTopics(names: readonly string[]): string {
  const more = names.length - MAX_LISTED_TOPICS;
  return names.slice(0, MAX_LISTED_TOPICS).join(", ") + (more > 0 ? ` and ${more} additional topics` : "");
}
