import { majorityView } from "../../core/base/majority.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { REMOTE_METADATA_TOPIC } from "../../core/config/tiered-storage.ts";
import {
  GROUP_COORDINATOR,
  SHARE_COORDINATOR,
  TRANSACTION_COORDINATOR,
} from "../../core/metadata/coordinator-types.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { imageFromSnapshot } from "../../core/metadata/snapshot.ts";
import { isTieredTopic } from "../../core/metadata/tiered-topics.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { DescribeClusterResponse } from "../../core/protocol/messages/60-describe-cluster.ts";
import { SCHEMAS_TOPIC } from "../../core/replication/conditional-append.ts";
import { decodeBootstrap } from "../../core/server/bootstrap-file.ts";
import { abbreviate } from "../../core/server/health/findings.ts";
import { MAX_HOLD_MS } from "../../core/transactions/commit-gate.ts";
import { NodeCompression } from "../../runtime/codecs/compression.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { onCluster } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { keyOf, type LogName } from "./manifest.ts";

type BrokerState = NonNullable<DescribeClusterResponse["backup"]> & { readonly clusterId: string };
type Order = Partial<Record<"holdCommits" | "includeMetadata" | "onlyInternal", boolean>>;
type LeaderState = BrokerState["partitions"][number];

/** A partition as its leader reported it for a cut. */
export interface CutLog extends LeaderState {
  readonly topic: string;
  readonly leader: number;
  /** An id that changes when the leader restarts. A cluster that was rolled back uses its leader epochs again. */
  readonly leaderRun?: string | undefined;
  readonly isTiered: boolean;
  /** Present if the log is another Kafka's, which may not know its topic by id. */
  readonly isForeign?: true;
  /** The whole log, if the source has generated it and no broker has it. */
  readonly batches?: Uint8Array;
}

export type Leadership = Pick<CutLog, "leaderEpoch" | "leaderRun">;

export function leadershipOf({ leaderEpoch, leaderRun }: Leadership): Leadership {
  return { leaderEpoch, ...(leaderRun !== undefined && { leaderRun }) };
}

/** Returns whether a log can only have grown, or been compacted, from one look to the other. */
export function isSameLeader(a: Leadership | null | undefined, b: Leadership): boolean {
  return a?.leaderEpoch === b.leaderEpoch && a.leaderRun === b.leaderRun;
}

/**
 * An end for each log, such that every transaction has all its commit markers below the ends or
 * none, and every committed position was reached with records below the ends.
 */
export interface Cut extends Pick<BrokerState, "clusterId" | "metadata" | "lacksUsers"> {
  /** In ms since 1970, by the brokers' clocks if they report them. */
  readonly takenAt: number;
  /** The earliest of this machine's and the brokers' clocks, by which deleted records count as expired. */
  readonly earliestMs: number;
  readonly image: MetadataImage;
  readonly logs: readonly CutLog[];
  /** The partitions that have no leader, and are therefore not in `logs`. */
  readonly offline: readonly LogName[];
  /** Why the cut may lack records or split transactions, as a clause; null if it is complete. */
  readonly flaw: string | null;
}

const POSITION_TOPICS: ReadonlySet<string> = new Set([GROUP_COORDINATOR.topic, SHARE_COORDINATOR.topic]);
const RESPONSE_TIMEOUT_MS = 5_000;
const RETRY_LIMIT_MS = 60_000;
const RETRY_PAUSE_MS = 200;
const MARKER_POLL_MS = 2;
/** Longest wait for a time without commits, and the pause between two looks, in ms. */
const LULL_WAIT_MS = 300;
const LULL_POLL_MS = 5;
/** Largest share of the time for which commits are delayed, and the delay that can be saved up, in ms. */
const HOLD_SHARE = 0.05;
const SAVED_HOLD_MS = 2 * MAX_HOLD_MS;

export interface CutSource {
  /** Present if the cluster is another Kafka, in which nothing is changed. */
  readonly isForeign?: true;
  /** Takes a cut. Throws a `Failure` if the cluster gives not even an incomplete one. */
  take(): Promise<Cut>;
}

/** The brokers' states at the steps of one attempt. */
interface Survey extends Record<"first" | "positions" | "records" | "after", readonly BrokerState[]> {
  readonly takenAt: number;
  readonly flaw: string | null;
}

/** Takes cuts of a running Holdfast cluster, one at a time. */
export class Cutter implements CutSource {
  private readonly admin: Admin;
  private readonly patienceMs: number;
  private queue: Promise<unknown> = Promise.resolve();
  private wasIncomplete = false;
  /** Time at which the delays so far are down to their share, on the monotonic clock in ms. */
  private paidOffMs = Number.NEGATIVE_INFINITY;

  /** `patienceMs` is how long to try for a complete cut, unless the previous one was incomplete too. */
  constructor(admin: Admin, patienceMs = RETRY_LIMIT_MS) {
    this.admin = admin;
    this.patienceMs = patienceMs;
  }

  take(): Promise<Cut> {
    const next = (): Promise<Cut> => this.retry();
    const cut = this.queue.then(next, next);
    this.queue = cut;
    return cut;
  }

  private nowMs(): number {
    return this.admin.runtime.monotonicNs() / 1e6;
  }

  private async retry(): Promise<Cut> {
    const { runtime } = this.admin;
    for (const deadline = this.nowMs() + this.patienceMs; ;) {
      const result = await this.attempt().catch((error: unknown) => {
        if (error instanceof NoResponseFailure) return error.message;
        throw error;
      });
      const isLate = this.nowMs() > deadline;
      if (typeof result !== "string" && (result.flaw === null || this.wasIncomplete || isLate)) {
        this.wasIncomplete = result.flaw !== null;
        return result;
      }
      if (isLate)
        throw new Failure(`The cluster cannot be backed up now. ${result}`, "`holdfast status` shows what it lacks.");
      await runtime.pause(RETRY_PAUSE_MS + runtime.below(RETRY_PAUSE_MS));
    }
  }

  /** Returns a cut, or the reason to try again. */
  private async attempt(): Promise<Cut | string> {
    const { admin } = this;
    const ids = (await admin.metadata([])).brokers.map(({ nodeId }) => nodeId);
    if (ids.length === 0) return "No broker is ready.";
    const links = await Promise.all(ids.map((id) => admin.broker(id)));
    const survey = await this.survey(links);
    const { after, takenAt } = survey;
    // A replaced leader may not know it yet, but its successor does, and so has newer metadata.
    const offsets = after.map(({ metadataOffset }) => metadataOffset);
    const newest = links[offsets.indexOf(Math.max(...offsets))];
    const { clusterId, metadata, lacksUsers } = await queryState(newest, { includeMetadata: true, onlyInternal: true });
    const image = imageFromSnapshot(decodeBootstrap(metadata, { compression: new NodeCompression() }), 0, 0);
    for (const { id, fenced } of image.cluster.brokers.values()) {
      if (!fenced && !ids.includes(id)) return `Broker ${id} is not reachable through this listener.`;
    }
    const { logs, offline } = logsIn(image, survey);
    const earliestMs = Math.min(takenAt, Math.round(admin.runtime.wallMs()), ...clocksOf(after));
    const flaw = offlineFlaw(offline) ?? survey.flaw;
    return { clusterId, metadata, lacksUsers, takenAt, earliestMs, image, logs, offline, flaw };
  }

  /** Returns the time of a majority of the brokers' clocks. This machine's only settles a tie. */
  private timeOf(clocks: readonly number[]): number {
    const ownMs = Math.round(this.admin.runtime.wallMs());
    const { lower, upper, hasMajority } = majorityView(clocks);
    return hasMajority ? Math.min(Math.max(ownMs, lower), upper) : ownMs;
  }

  private async survey(links: readonly BrokerLink[]): Promise<Survey> {
    const { runtime } = this.admin;
    const ask = (order: Order): Promise<BrokerState[]> => Promise.all(links.map((link) => queryState(link, order)));
    const hasCommit = (states: readonly BrokerState[]): boolean => states.some(({ isCommitting }) => isCommitting);
    // Delay no commit unless all brokers respond.
    const first = await ask({});
    // The delay lasts until the commits in progress have ended, so it should begin when there are none.
    const lullDueMs = this.nowMs() + LULL_WAIT_MS;
    while (hasCommit(await ask({ onlyInternal: true })) && this.nowMs() < lullDueMs) await runtime.pause(LULL_POLL_MS);
    const startMs = this.nowMs();
    // Without the delay, an attempt succeeds only if no transaction happens to commit.
    const holdCommits = (this.paidOffMs - startMs) * HOLD_SHARE < SAVED_HOLD_MS;
    const brief = { holdCommits, onlyInternal: true };
    let before: BrokerState[];
    let positions: BrokerState[];
    let takenAt: number;
    let records: BrokerState[];
    let after: BrokerState[];
    try {
      before = await ask(brief);
      while (holdCommits && hasCommit(before) && this.nowMs() < startMs + MAX_HOLD_MS) {
        await runtime.pause(Math.max(MARKER_POLL_MS, (this.nowMs() - startMs) / 10));
        before = await ask(brief);
      }
      // Positions come first, so that the cut has what a consumer read and wrote before it committed.
      positions = await ask(brief);
      takenAt = this.timeOf(clocksOf(positions));
      records = await ask({ holdCommits });
    } finally {
      if (holdCommits)
        this.paidOffMs = Math.max(this.paidOffMs, startMs) + Math.min(this.nowMs() - startMs, MAX_HOLD_MS) / HOLD_SHARE;
      after = await ask({});
    }
    const isTorn = hasCommit([...before, ...after]) || after.some(({ commits }, at) => commits !== before[at].commits);
    return { takenAt, first, positions, records, after, flaw: isTorn ? "a transaction was being committed" : null };
  }
}

function clocksOf(states: readonly BrokerState[]): number[] {
  return states.flatMap(({ timeMs }) => (timeMs < 0 ? [] : timeMs));
}

export function offlineFlaw(offline: readonly LogName[]): string | null {
  return offline.length === 0 ? null : `${abbreviate(offline.map(nameOf))} had no leader`;
}

/** A partition counts only if it had the leader epoch of the newest metadata throughout. */
function logsIn(image: MetadataImage, survey: Survey): Pick<Cut, "logs" | "offline"> {
  const [first, positions, records, after] = [survey.first, survey.positions, survey.records, survey.after].map(
    byLeaderEpoch,
  );
  const logs: CutLog[] = [];
  const offline: LogName[] = [];
  for (const { name: topic, id: topicId, partitions } of image.topics.byId.values()) {
    // A backup has the remote records themselves, so it needs no list of the store's segments.
    if (topic === REMOTE_METADATA_TOPIC) continue;
    const isTiered = isTieredTopic(image, topic);
    // Schemas come last, so that the cut has the schema of each of its records.
    const reports = POSITION_TOPICS.has(topic) ? positions : topic === SCHEMAS_TOPIC ? after : records;
    // A restore ends all transactions, so their coordinators start without state.
    const empty = topic === TRANSACTION_COORDINATOR.topic ? { logStartOffset: 0, highWatermark: 0 } : {};
    for (const { index: partition, leader, leaderEpoch } of partitions) {
      const key = `${keyOf({ topicId, partition })}:${leaderEpoch}`;
      const report = reports.get(key);
      const leaderRun = image.cluster.brokers.get(leader)?.incarnationId;
      if (report === undefined || !first.has(key) || !after.has(key)) offline.push({ topic, topicId, partition });
      else logs.push({ ...report, ...empty, topic, leader, leaderRun, isTiered });
    }
  }
  return { logs, offline };
}

function byLeaderEpoch(states: readonly BrokerState[]): Map<string, LeaderState> {
  const all = states.flatMap(({ partitions }) => partitions);
  return new Map(all.map((each) => [`${keyOf(each)}:${each.leaderEpoch}`, each]));
}

async function queryState(link: BrokerLink, order: Order): Promise<BrokerState> {
  if ((link.versionOf(Apis.DescribeCluster) ?? 0) >= 2) {
    const { errorCode, errorMessage, clusterId, backup } = await link.call(
      Apis.DescribeCluster,
      { backup: order },
      RESPONSE_TIMEOUT_MS,
    );
    throwIfError(errorCode, errorMessage, "The cluster was not backed up", onCluster("cluster-action"));
    if (backup !== null) return { ...backup, clusterId };
  }
  throw new Failure(
    `Broker ${link.name} runs Apache Kafka or an earlier release of Holdfast.`,
    "To back it up through Kafka's public APIs, name the brokers of the new cluster, as in --new-brokers 1,2,3.",
  );
}
