/**
 * A `problem` affects clients or the safety of records now. A `warning` becomes a problem if nobody
 * acts. A `notice` is a state that an operator chose or should know about.
 */
export const LEVELS = ["problem", "warning", "notice"] as const;
export type Level = (typeof LEVELS)[number];

export interface CauseRule {
  readonly level: Level;
  /** Name of the rule in deploy/alerts.yml; null if no node can know the cause. */
  readonly alert: string | null;
  /** Words after "Broker N" that say why its replicas do not count in a stop check; absent if they count. */
  readonly unfit?: string;
  /** Whether the node is not ready. */
  readonly blocksReadiness?: true;
}

const RULES = {
  "records-lost": { level: "problem", alert: null },
  "history-diverged": { level: "problem", alert: "HistoryDiverged" },
  "disk-hung": { level: "problem", alert: "DiskHung", unfit: "has a disk that hangs", blocksReadiness: true },
  "disk-slow": { level: "problem", alert: "DiskSlow", unfit: "has a slow disk", blocksReadiness: true },
  "directory-offline": { level: "problem", alert: "OfflineDirectory", unfit: "has an offline directory" },
  "replica-damaged": { level: "problem", alert: "DamagedReplica" },
  "metadata-damaged": { level: "problem", alert: "DamagedReplica" },
  "disk-full": { level: "problem", alert: "DiskNearlyFull", unfit: "has a nearly full disk" },
  "heap-full": { level: "problem", alert: "HeapFull" },
  "no-controller": { level: "problem", alert: "NoController" },
  "no-leader": { level: "problem", alert: "OfflinePartitions" },
  "under-min-isr": { level: "problem", alert: "TooFewReplicas" },
  "under-replicated": { level: "problem", alert: "UnderReplicated" },
  "broker-missing": { level: "problem", alert: "BrokerMissing" },
  "broker-unreachable": { level: "problem", alert: null },
  "link-broken": { level: "problem", alert: "LinkBroken" },
  "leader-unreachable": { level: "problem", alert: "LeaderUnreachable" },
  "broker-behind": { level: "problem", alert: "UnderReplicated" },
  "controller-missing": { level: "problem", alert: "ControllerMissing" },
  "cut-off": { level: "problem", alert: "NodeCutOff", blocksReadiness: true },
  "partitions-stalled": { level: "problem", alert: "StalledPartitions", unfit: "holds up writes" },
  "store-failing": { level: "problem", alert: "StoreFailing" },
  "job-failing": { level: "problem", alert: "JobFailing" },
  "certificate-expired": { level: "problem", alert: "CertificateExpired" },
  "address-wrong": { level: "warning", alert: "WrongAddress" },
  "certificate-expiring": { level: "warning", alert: "CertificateExpiring" },
  "certificate-unused": { level: "warning", alert: "CertificateUnused" },
  "store-excluded": { level: "warning", alert: "StoreExcluded" },
  "uploads-behind": { level: "warning", alert: "UploadsBehind" },
  "disk-space-low": { level: "warning", alert: "DiskSpaceLow" },
  "memory-low": { level: "warning", alert: "MemoryLow" },
  "descriptors-low": { level: "warning", alert: "FilesAndConnections" },
  "damage-found": { level: "warning", alert: "FailingDisk" },
  "unclean-election": { level: "warning", alert: "UncleanElection" },
  "scrubber-behind": { level: "warning", alert: "ScrubberBehind" },
  "clock-wrong": { level: "warning", alert: "WrongClock" },
  "retention-differs": { level: "warning", alert: "RetentionDiffers" },
  "min-isr-lowered": { level: "warning", alert: "MinIsrLowered" },
  "few-internal-replicas": { level: "warning", alert: "FewInternalReplicas" },
  "not-durable": { level: "warning", alert: "NotDurable" },
  "restore-unfinished": { level: "warning", alert: "RestoreUnfinished" },
  "backup-old": { level: "warning", alert: "BackupOld" },
  "job-failed": { level: "warning", alert: "JobFailed" },
  "compaction-stuck": { level: "warning", alert: "CompactionStuck" },
  "config-forced": { level: "warning", alert: "ConfigForced" },
  "records-skipped": { level: "notice", alert: "RecordsSkipped" },
  "failover-delayed": { level: "notice", alert: "FailoverDelayed" },
  "retention-held": { level: "notice", alert: "RetentionHeld" },
  "records-set-aside": { level: "notice", alert: "RecordsSetAside" },
  "undo-gave-way": { level: "notice", alert: "UndoGaveWay" },
  "connections-abandoned": { level: "notice", alert: "ConnectionsAbandoned" },
  "responses-unread": { level: "notice", alert: "ResponsesUnread" },
  "members-timed-out": { level: "notice", alert: "MembersTimingOut" },
  "application-failing": { level: "notice", alert: "ApplicationFailing" },
} as const satisfies Record<string, CauseRule>;

export type Cause = keyof typeof RULES;

/** Everything that can be wrong with a cluster, in the order in which it is reported. */
export const CAUSES: Readonly<Record<Cause, CauseRule>> = RULES;
export const CAUSE_NAMES = Object.keys(CAUSES) as readonly Cause[];

/** One thing that is wrong. */
export interface Finding {
  /** A `Cause`, unless the finding comes from a later release. */
  readonly cause: string;
  readonly level: Level;
  /** Id of the node at fault, which need not be the one that reports it; null if there is no single one. */
  readonly node: number | null;
  /** Description in whole sentences. */
  readonly message: string;
}

export function finding(cause: Cause, node: number | null, message: string): Finding {
  return { cause, level: CAUSES[cause].level, node, message };
}

/** Returns the rule of a cause; null if this release does not know the cause. */
export function ruleOf(cause: string): CauseRule | null {
  return Object.hasOwn(CAUSES, cause) ? CAUSES[cause as Cause] : null;
}

/** Returns the ids of the nodes that exit at every start, so that nobody is advised to start them. */
export function unstartableNodes(findings: readonly Finding[]): number[] {
  return [...new Set(findings.flatMap(({ cause, node }) => (cause === "history-diverged" ? (node ?? []) : [])))];
}

const MAX_NAMES = 3;

/** Lists the first few names, and counts the rest. */
export function abbreviate(names: readonly string[]): string {
  const more = names.length - MAX_NAMES;
  return `${names.slice(0, MAX_NAMES).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

/** Formats a duration in the largest unit of which it has at least two. */
export function durationText(ms: number): string {
  const units = [
    [86_400_000, "days"],
    [3_600_000, "hours"],
    [60_000, "minutes"],
    [1000, "s"],
  ] as const;
  const [size, name] = units.find(([each]) => ms >= 2 * each) ?? [1, "ms"];
  return `${Math.floor(ms / size)} ${name}`;
}
