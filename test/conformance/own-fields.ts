import type { Schema } from "../../src/core/protocol/schema.ts";

const VOTER_VIEW = "the voters in the sender's log";

interface Extension {
  message: string;
  fields: string[];
  purpose: string;
  /** The decision, or the page in docs/development, that explains the fields. */
  decision?: number;
  page?: string;
}

/**
 * Fields that Holdfast adds to Apache Kafka's inter-node protocol. No Kafka release uses their
 * tags.
 */
export const EXTENSIONS: readonly Extension[] = [
  {
    message: "AlterPartition",
    fields: ["Request.successors"],
    purpose: "handing a partition from a nearly full disk to a follower with room",
    decision: 42,
  },
  {
    message: "AlterReplicaLogDirs",
    fields: ["Request.acceptLoss"],
    purpose: "giving up damaged batches that no replica has",
  },
  {
    message: "ApiVersions",
    fields: ["Request.incarnationId", "Response.isOtherIncarnation"],
    purpose: "checking that an address leads to the registered broker, and not to its twin in a copy of the cluster",
  },
  {
    message: "ApiVersions",
    fields: ["Request.linkReport", "Request.padding", "Response.linkReport", "Response.padding"],
    purpose: "finding broken links, and nodes with another history",
    page: "failure-detection.md#broken-links",
  },
  {
    message: "ApiVersions",
    fields: ["Response.responder"],
    purpose: "checking that an address leads to the expected cluster and node",
    decision: 92,
  },
  {
    message: "BeginQuorumEpoch",
    fields: ["Request.relayFor", "Request.relayed", "Response.relayed"],
    purpose: "relaying the quorum's requests to a voter that nobody can connect to",
    page: "failure-detection.md#broken-links",
  },
  {
    message: "BeginQuorumEpoch",
    fields: ["Request.voterView"],
    purpose: VOTER_VIEW,
    page: "elections.md#a-voters-vote",
  },
  {
    message: "BrokerHeartbeat",
    fields: ["Request.silentBrokers"],
    purpose: "brokers that do not respond to the sender",
    page: "failure-detection.md",
  },
  {
    message: "BrokerHeartbeat",
    fields: ["Request.replicaReports"],
    purpose: "what the sender's leaderless replicas contain",
    page: "elections.md#a-partitions-leader",
  },
  {
    message: "BrokerHeartbeat",
    fields: ["Request.timeMs", "Response.clockVerdict"],
    purpose: "comparing clocks",
    decision: 51,
  },
  {
    message: "BrokerHeartbeat",
    fields: ["Request.retentionDefaults", "Response.witnesses", "Response.committedOffset", "Response.quorumTimeMs"],
    purpose: "agreeing on what expires",
    decision: 51,
  },
  {
    message: "BrokerHeartbeat",
    fields: ["Request.fileDefaults"],
    purpose: "protecting topics",
  },
  {
    message: "BrokerHeartbeat",
    fields: ["Request.room"],
    purpose: "the sender's memory for more replicas",
    decision: 94,
  },
  {
    message: "DefaultPrincipalData",
    fields: [".groups"],
    purpose: "the groups of the client whose request is forwarded",
    decision: 100,
  },
  {
    message: "DescribeCluster",
    fields: ["Request.backup", "Response.backup"],
    purpose: "the metadata and the ends of the logs",
    decision: 41,
  },
  {
    message: "DescribeCluster",
    fields: ["Request.includeClients", "Request.metricsOf", "Response.clients"],
    purpose: "the settings that connected clients have revealed, and the metrics that they have pushed",
  },
  {
    message: "DescribeCluster",
    fields: ["Request.includeAccess", "Response.access"],
    purpose: "the users and rights that a broker's file grants",
    decision: 101,
  },
  {
    message: "DescribeCluster",
    fields: ["Request.newReaderOf", "Response.newReader"],
    purpose: "a client that may read one topic, but not another whose records it would get",
  },
  {
    message: "DescribeCluster",
    fields: ["Request.hiddenOffsetsOf", "Response.hiddenOffsets"],
    purpose: "whether a group has offsets that the client may not see",
  },
  {
    message: "DescribeCluster",
    fields: ["Request.includeRetention", "Response.retention", "Request.retainedWith", "Response.retained"],
    purpose: "what would expire without the hold on retention, or with other limits",
  },
  {
    message: "DescribeCluster",
    fields: ["Request.listIdleGroups", "Request.listIdleTransactions", "Request.pruneTransactions", "Response.idle"],
    purpose: "finding and deleting idle groups and transactional ids",
    decision: 94,
  },
  {
    message: "DescribeCluster",
    fields: ["Request.probeDisks", "Response.diskLatencyMs"],
    purpose: "comparing disks",
    page: "failure-detection.md#hung-and-slow-disks",
  },
  {
    message: "DescribeCluster",
    fields: [
      "Request.undo",
      "Request.listKept",
      "Request.readKept",
      "Request.copyKept",
      "Request.restorePositions",
      "Request.beginRestore",
      "Request.finishRestore",
      "Request.purgeKept",
      "Request.noteOutcome",
      "Request.eraseCopy",
      "Response.isErased",
      "Response.undo",
      "Response.kept",
      "Response.keptRecords",
      "Response.copied",
      "Response.positions",
      "Response.noted",
    ],
    purpose: "listing, restoring and purging the data that is kept for an undo",
    decision: 70,
  },
  {
    message: "DescribeCluster",
    fields: [
      "Request.includeApplications",
      "Request.includeBriefFailures",
      "Response.applications",
      "Request.boundsOf",
      "Response.bounds",
    ],
    purpose: "requests that keep failing, and groups in trouble",
    decision: 103,
  },
  {
    message: "DescribeCluster",
    fields: ["Request.includeHttpPort", "Response.httpPort"],
    purpose: "where the console finds a broker's events",
  },
  {
    message: "DescribeLogDirs",
    fields: [
      "Request.includeHealth",
      "Request.includeRemote",
      "Request.includeForgotten",
      "Request.includeCopies",
      "Response.health",
    ],
    purpose: "findings, damage, set-aside data and remote records",
    decision: 57,
  },
  {
    message: "DescribeLogDirs",
    fields: ["Request.stopCheck", "Response.stopObstacles"],
    purpose: "whether a node can stop",
    decision: 42,
  },
  {
    message: "DescribeShareGroupOffsets",
    fields: ["Request.includeInFlight", "Response.inFlight"],
    purpose: "the locks of a share group's records",
  },
  { message: "EndQuorumEpoch", fields: ["Request.voterView"], purpose: VOTER_VIEW, page: "elections.md#a-voters-vote" },
  {
    message: "Envelope",
    fields: ["Request.identity", "Request.repeatedData"],
    purpose: "applying a forwarded change at most once",
    decision: 91,
  },
  {
    message: "Fetch",
    fields: ["Request.isRepair"],
    purpose: "reading a hole's batches from any replica",
    decision: 35,
  },
  {
    message: "Fetch",
    fields: ["Request.isLowOnSpace", "Request.withoutRoom"],
    purpose: "a follower's nearly full disk",
    decision: 42,
  },
  {
    message: "Fetch",
    fields: ["Request.durableOffset", "Response.allowsFetchingAhead"],
    purpose: "a follower that fetches before its sync has ended",
    decision: 109,
  },
  {
    message: "Fetch",
    fields: ["Request.wantsEmptyBatches"],
    purpose: "a backup's copy of the batches without records",
  },
  {
    message: "Fetch",
    fields: ["Response.mayLackTombstones"],
    purpose: "a follower that compaction has overtaken",
    decision: 51,
  },
  {
    message: "Fetch",
    fields: ["Request.cleaning", "Response.compaction"],
    purpose: "the tombstones and markers that may go",
    decision: 93,
  },
  { message: "Fetch", fields: ["Response.producersFrom"], purpose: "the producers that a follower must remember" },
  { message: "Fetch", fields: ["Response.kept"], purpose: "removed records that a follower must keep", decision: 70 },
  { message: "Fetch", fields: ["Request.voterView"], purpose: VOTER_VIEW, page: "elections.md#a-voters-vote" },
  { message: "Fetch", fields: ["Request.voterReport"], purpose: "a voter's clock and configs", decision: 51 },
  {
    message: "Fetch",
    fields: ["Response.knownDirectoryId"],
    purpose: "the disk that a voter joined with",
    page: "elections.md#a-replaced-disk",
  },
  {
    message: "ListOffsets",
    fields: ["Response.mayHideCommitted"],
    purpose: "whether a read from the last survivor is complete",
  },
  { message: "RequestHeader", fields: [".stamp"], purpose: "recognizing a late or repeated request", decision: 91 },
  {
    message: "Vote",
    fields: ["Response.voterLog"],
    purpose: "the end of the responding voter's log",
    page: "elections.md#a-voters-vote",
  },
  {
    message: "Vote",
    fields: ["Request.voterView", "Response.voterView"],
    purpose: VOTER_VIEW,
    page: "elections.md#a-voters-vote",
  },
  {
    message: "Vote",
    fields: ["Request.knownDirectoryId", "Response.knownDirectoryId"],
    purpose: "the disk that a voter joined with",
    page: "elections.md#a-replaced-disk",
  },
];

export const OWN_FIELDS: readonly string[] = EXTENSIONS.flatMap(({ message, fields }) =>
  fields.map((field) => message + field),
);

/** Kafka's current names for fields that keep their released names in `holdfast/protocol`. */
const KAFKA_NAMES: Readonly<Record<string, string>> = {
  "TxnOffsetCommitRequest.generationId": "generationIdOrMemberEpoch",
  "StreamsGroupHeartbeatResponse.acceptableRecoveryLag": "acceptableRecoveryLagLegacy",
  "StreamsGroupHeartbeatResponse.acceptableRecoveryLagOffsets": "acceptableRecoveryLag",
};

/** Returns the schema as Apache Kafka defines it: with its names, and without Holdfast's own fields. */
export function withoutOwnFields(schema: Schema): Schema {
  const kept = (fields: Schema["fields"]): Schema["fields"] =>
    Object.fromEntries(
      Object.entries(fields)
        .filter(([name]) => !OWN_FIELDS.includes(`${schema.name}.${name}`))
        .map(([name, field]) => [
          KAFKA_NAMES[`${schema.name}.${name}`] ?? name,
          field.fields ? { ...field, fields: kept(field.fields) } : field,
        ]),
    );
  return { ...schema, fields: kept(schema.fields), codecs: [] };
}
