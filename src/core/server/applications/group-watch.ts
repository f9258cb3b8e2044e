import type { Group } from "../../groups/group.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { OWN_CLIENT } from "../clients/own-requests.ts";
import type { Request } from "../front/request.ts";
import { MIN_ABSENCE_MS, presumeDead, type StoredGroup, type StoredOffsets } from "./dead-groups.ts";
import { GroupHistory, LATE_MS, type Leave, type LogBounds, type PartitionLook } from "./group-history.ts";
import { type GroupVerdict, isAboutRetention, judgeGroup } from "./group-verdict.ts";
import { assignsItself, hasRun } from "./member-changes.ts";

/** Shortest time between two looks at all groups. All times are in ms. */
const ROUND_MS = 2_000;
/** A round pauses after this much of `MAX_WATCHED`, so that it takes neither long turns nor much of a core. */
const SLICE = 500;
const SLICE_PAUSE_MS = 250;
/** The search for dead groups pauses after this many groups. */
const SEARCH_SLICE = 500;
const SEARCH_PAUSE_MS = 10;
const LONG_STALL_MS = 5_000;
/** Time without a request after which a group gives way to running ones. */
const SILENT_MS = 60_000;
/** A service that has stopped is watched until the default retention has overtaken it. */
const KEEP_SERVICE_MS = 8 * 24 * 3_600_000;
/** Limit on the watched partitions. A group counts as two more, and as several with a long id or an eventful past. */
export const MAX_WATCHED = 10_000;
const ID_CHARS_PER_PARTITION = 100;
const EVENTS_PER_PARTITION = 6;
const LEISURELY_CLIENT = /StreamThread|^connector-consumer-/;
/** The default id of Java's Admin client, with which Apache Kafka's tools reset offsets. */
const ADMIN_CLIENT = /^adminclient-\d+$/;
const REBALANCING: ReadonlySet<string> = new Set([
  "PreparingRebalance",
  "CompletingRebalance",
  "Assigning",
  "Reconciling",
]);

const WATCHED_APIS: ReadonlySet<number> = new Set(
  [
    ...[Apis.JoinGroup, Apis.Heartbeat, Apis.LeaveGroup, Apis.ConsumerGroupHeartbeat, Apis.StreamsGroupHeartbeat],
    ...[Apis.OffsetCommit, Apis.TxnOffsetCommit],
  ].map(({ key }) => key),
);

type GroupState = StoredGroup & Pick<Group, "type" | "state" | "isSubscribedTo">;

const NEW_GROUP: GroupState = {
  ...{ type: "classic", state: "Empty", protocolType: null, members: new Map() },
  ...{ isSubscribedTo: () => false, retentionStartMs: () => null },
};

/** The parts of a broker that show a group's progress. */
export interface ProgressSources {
  readonly groups: {
    find(groupId: string): GroupState | undefined | number;
    committedOffsets(groupId: string): StoredOffsets;
    /** A shard is null while it loads, and a new object after each load. */
    shards(): readonly ({ readonly groups: ReadonlyMap<string, unknown> } | null)[];
  };
  readonly logs: {
    /** `expiring` is needed only if a record `isLate`. */
    boundsOf(topic: string, partition: number, isLate: boolean): LogBounds;
    /** Called after each round. */
    refresh(): void;
  };
}

interface WatchedGroup {
  readonly history: GroupHistory;
  /** Time of the group's last request. */
  activeMs: number;
  isLeisurely: boolean;
  size: number;
}

/** The fields of the watched requests. */
interface GroupRequestBody {
  readonly groupId: string;
  readonly memberId?: string;
  readonly memberEpoch?: number;
  readonly groupInstanceId?: string | null;
  readonly instanceId?: string | null;
  readonly rebalanceTimeoutMs?: number;
  readonly members?: readonly { readonly reason: string | null }[];
}

/** Keeps the histories of this coordinator's running groups. A group is watched from its first request. */
export class GroupWatch implements TimerTask {
  private readonly ports: Pick<Ports, "clock" | "timers">;
  private readonly sources: ProgressSources;
  private readonly eventMs: number;
  private readonly capacity: number;
  private readonly groups = new Map<string, WatchedGroup>();
  /** The groups that may have died under another coordinator, each with its share of `capacity`. */
  private readonly inherited = new Map<string, number>();
  private readonly searchedShards = new WeakSet<object>();
  /** The search that `searchTimer` will continue; null if none is in progress. */
  private search: Iterator<void> | null = null;
  private searchTimer: Timer | null = null;
  private size = 0;
  private fullMs: number = Number.NEGATIVE_INFINITY;
  private round: { readonly beganMs: number; readonly groups: Iterator<WatchedGroup> } | null = null;
  private timer: Timer | null = null;
  /** Monotonic time at which the timer should fire. */
  private dueMs = 0;
  private stalledMs = 0;
  private isStopped = false;

  /** A group is forgotten `eventMs` after its last request. `scale` comes from `heapPartScale`. */
  constructor(ports: Pick<Ports, "clock" | "timers">, sources: ProgressSources, eventMs: number, scale = 1) {
    this.ports = ports;
    this.sources = sources;
    this.eventMs = eventMs;
    this.capacity = MAX_WATCHED * scale;
  }

  /** Whether running groups have lately been left out for lack of room. */
  get isFull(): boolean {
    return this.nowMs - this.fullMs < SILENT_MS;
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    this.searchTimer?.cancel();
  }

  /** Called before any request is handled. */
  onRequest(
    request: Pick<Request, "api" | "body" | "clientId"> & { readonly connection: { readonly id: number } },
  ): void {
    const { key } = request.api;
    if (!WATCHED_APIS.has(key)) return;
    const [body, clientId, atMs] = [request.body as unknown as GroupRequestBody, request.clientId ?? "", this.nowMs];
    if (key === Apis.OffsetCommit.key && body.memberId === "" && isOperator(clientId)) {
      const group = this.groups.get(body.groupId);
      // A group with members rejects the request.
      if (group?.history.latest?.members === 0) group.history.add({ kind: "reset", atMs });
      return;
    }
    const known = this.groups.get(body.groupId);
    const group = known ?? this.begin(body.groupId);
    if (group === null) return;
    const { history } = group;
    const connection = request.connection.id;
    const isNew = known === undefined && !history.isInherited;
    // A member's first request may have arrived while the coordinator was still loading.
    if (key === Apis.JoinGroup.key ? body.memberId === "" || isNew : body.memberEpoch === 0)
      history.add({ kind: "join", atMs, connection, pollIntervalMs: Math.max(0, body.rebalanceTimeoutMs ?? 0) });
    else if (key === Apis.LeaveGroup.key || (body.memberEpoch ?? 0) < 0) {
      // A batch job commits just before it leaves.
      if (history.latest?.members === 1) this.look(group);
      history.add({ kind: "leave", atMs, connection, reason: leaveReason(body.members?.[0]?.reason) });
    }
    group.activeMs = atMs;
    group.isLeisurely ||= Boolean(body.groupInstanceId ?? body.instanceId) || LEISURELY_CLIENT.test(clientId);
  }

  /** Called before the coordinator removes a member that has not responded in time. */
  onMemberTimeout(groupId: string): void {
    const group = this.groups.get(groupId) ?? this.begin(groupId);
    group?.history.add({ kind: "leave", atMs: this.nowMs, connection: -1, reason: "timeout" });
  }

  /** Returns the verdicts on the groups that are in trouble. */
  verdicts(): (GroupVerdict & { readonly groupId: string })[] {
    const found = [];
    if (this.search === null) this.continueSearch();
    for (const [groupId, { history, size }] of this.groups) {
      const verdicts = judgeGroup(history, this.eventMs);
      for (const verdict of verdicts) found.push({ groupId, ...verdict });
      if (history.isInherited && history.latest?.members === 0) this.inherited.set(groupId, size);
      if (!verdicts.every(isAboutRetention)) this.inherited.delete(groupId);
    }
    for (const groupId of this.inherited.keys()) {
      const verdict = this.presumedVerdictOn(groupId);
      if (verdict === null) this.inherited.delete(groupId);
      else if (verdict.lastedMs >= MIN_ABSENCE_MS) found.push({ groupId, ...verdict });
    }
    return found;
  }

  onTimer(): void {
    const { nowMs, isFull } = this;
    this.round ??= { beganMs: nowMs, groups: this.groups.values() };
    for (let work = 0; work < SLICE;) {
      const { done, value: group } = this.round.groups.next();
      if (done) {
        const restMs = Math.max(SLICE_PAUSE_MS, this.round.beganMs + ROUND_MS - nowMs);
        this.round = null;
        this.timer = null;
        if (this.groups.size > 0) this.schedule(restMs);
        this.sources.logs.refresh();
        return;
      }
      work += group.size;
      const keepMs = group.history.isService ? Math.max(this.eventMs, KEEP_SERVICE_MS) : this.eventMs;
      const mustMakeRoom = isFull && this.size > this.capacity / 2;
      if (nowMs - group.activeMs > (mustMakeRoom ? Math.min(keepMs, SILENT_MS) : keepMs)) this.forget(group);
      else this.look(group);
    }
    this.schedule(SLICE_PAUSE_MS);
  }

  /** Leaves out long stalls, in which no group could commit. Short ones count, because they do for the clients' timeouts. */
  private get nowMs(): number {
    const monotonicMs = this.ports.clock.monotonicMs();
    if (this.timer !== null && monotonicMs - this.dueMs > LONG_STALL_MS) {
      this.stalledMs += monotonicMs - this.dueMs;
      this.dueMs = monotonicMs;
    }
    return Math.round(monotonicMs - this.stalledMs);
  }

  private continueSearch(): void {
    this.search ??= this.searchNewShards();
    if (this.isStopped || this.search.next().done) this.search = null;
    else this.searchTimer = this.ports.timers.schedule(SEARCH_PAUSE_MS, { onTimer: () => this.continueSearch() });
  }

  /** A dead group sends no request that would begin its watch, so each shard is searched once after its load. */
  private *searchNewShards(): Generator<void> {
    let searched = 0;
    for (const shard of this.sources.groups.shards()) {
      if (shard === null || this.searchedShards.has(shard)) continue;
      this.searchedShards.add(shard);
      let room = [...this.inherited.values()].reduce((rest, size) => rest - size, this.capacity - this.size);
      for (const groupId of shard.groups.keys()) {
        if (++searched % SEARCH_SLICE === 0) yield;
        const partitions = this.presumedVerdictOn(groupId)?.partitions.length;
        if (partitions === undefined || partitions + 2 > room) continue;
        this.inherited.set(groupId, partitions + 2);
        room -= partitions + 2;
      }
    }
  }

  /** Returns null if the group seems well, or has run under this coordinator, whose history then tells more. */
  private presumedVerdictOn(groupId: string): GroupVerdict | null {
    const { groups } = this.sources;
    const [state, history] = [groups.find(groupId), this.groups.get(groupId)?.history];
    if (typeof state !== "object" || (history !== undefined && hasRun(history))) return null;
    return presumeDead(state, groups.committedOffsets(groupId), this.ports.clock.wallMs(), this.eventMs);
  }

  private schedule(delayMs: number): void {
    this.dueMs = this.ports.clock.monotonicMs() + delayMs;
    this.timer = this.ports.timers.schedule(delayMs, this);
  }

  /** Begins to watch a group, and returns it. Returns null if it is not this coordinator's, or there is no room. */
  private begin(groupId: string): WatchedGroup | null {
    const { nowMs } = this;
    if (this.size >= this.capacity) this.fullMs = nowMs;
    // A group's first request comes before the group exists.
    const state = this.sources.groups.find(groupId) ?? NEW_GROUP;
    if (this.size >= this.capacity || this.isStopped || typeof state !== "object" || state.type === "share")
      return null;
    const group = { history: new GroupHistory(groupId, nowMs), activeMs: nowMs, isLeisurely: false, size: 0 };
    this.groups.set(groupId, group);
    if (this.timer === null) this.schedule(ROUND_MS);
    this.look(group, state);
    return group;
  }

  private look(group: WatchedGroup, state = this.sources.groups.find(group.history.groupId)): void {
    const { history, activeMs, isLeisurely } = group;
    const atMs = this.nowMs;
    if (typeof state !== "object") {
      if (state !== undefined || atMs - history.beganMs >= ROUND_MS) this.forget(group);
      return;
    }
    const members = state.members.size;
    const events = history.changes.length + history.pauses.length;
    const ownSize =
      2 + Math.floor(history.groupId.length / ID_CHARS_PER_PARTITION) + Math.floor(events / EVENTS_PER_PARTITION);
    const room = Math.max(group.size, this.capacity - this.size + group.size) - ownSize;
    const isRebalancing = REBALANCING.has(state.state);
    const isSettled = members > 0 && !isRebalancing;
    const takesAll = history.partitions.length === 0 || assignsItself(history);
    const known = isSettled || takesAll ? null : new Set(history.partitions.map(({ topic }) => topic));
    const find = history.finder();
    const partitions: PartitionLook[] = [];
    for (const [topic, offsets] of this.sources.groups.committedOffsets(history.groupId)) {
      // A group keeps the offsets of topics that it no longer reads, and has no subscription between its members.
      if (isSettled ? !state.isSubscribedTo(topic) : known?.has(topic) === false) continue;
      for (const [partition, { offset: committed }] of offsets) {
        if (partitions.length >= room) {
          this.fullMs = atMs;
          break;
        }
        if (committed < 0) continue;
        const before = find(topic, partition);
        const isLate = before !== undefined && history.waitedMsOf(before, atMs) >= LATE_MS;
        const { start, end, expiring } = this.sources.logs.boundsOf(topic, partition, isLate);
        partitions.push({ topic, partition, committed, start, end, expiring });
      }
    }
    history.add({ kind: "look", atMs, activeMs, members, isRebalancing, isLeisurely, partitions });
    this.size += ownSize + partitions.length - group.size;
    group.size = ownSize + partitions.length;
  }

  private forget(group: WatchedGroup): void {
    this.size -= group.size;
    group.size = 0;
    this.groups.delete(group.history.groupId);
  }
}

function isOperator(clientId: string): boolean {
  return OWN_CLIENT.test(clientId) || ADMIN_CLIENT.test(clientId);
}

function leaveReason(stated: string | null | undefined): Leave["reason"] {
  if (!stated) return "unstated";
  return stated.includes("poll timeout") ? "poll-timeout" : "closed";
}
