import { DeniedFailure, onGroup } from "../admin/access/rights.ts";
import { fetchMembers } from "../admin/groups/group-description.ts";
import { findCoordinator } from "../admin/groups/groups.ts";
import { LATEST, listOffsets } from "../admin/records/partition-offsets.ts";
import { counted } from "../core/base/text.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { Failure } from "../runtime/failure.ts";
import { clearTimeout, performance, setTimeout } from "../runtime/time/real-time.ts";
import { formatValue, HoldfastError } from "./error.ts";
import type { GroupEvent, HighWatermarkEvent, HoldfastEvent, IsrEvent, LeaderEvent } from "./events.ts";
import type { ClusterAccess } from "./lifecycle/cluster-access.ts";
import { invalidValue, isPlainObject } from "./options.ts";
import type { CaughtUpGroup, CaughtUpMatch, RecordMatch, RecordsMatch, TopicRecord } from "./records.ts";
import type { Condition, Deadline } from "./waiting/deadline.ts";

/**
 * Condition "isr": the ISR of the partition (default: 0) consists of exactly the brokers in `isr`,
 * in any order (default: all replicas).
 */
export interface IsrMatch {
  readonly topic: string;
  readonly partition?: number;
  readonly isr?: readonly number[];
}

/**
 * Condition "leader": the partition (default: 0) has a leader. If `leader` is set, it must be that
 * broker. If `not` is set, it must be a different broker.
 */
export interface LeaderMatch {
  readonly topic: string;
  readonly partition?: number;
  readonly leader?: number;
  readonly not?: number;
}

/** Condition "hw": the high watermark of the partition (default: 0) is at least `hw`. */
export interface HighWatermarkMatch {
  readonly topic: string;
  readonly partition?: number;
  readonly hw: number;
}

/**
 * Condition "group": the group has this state (such as "Stable", "Empty" or "Dead") and this number
 * of members (default: any).
 */
export interface GroupMatch {
  readonly group: string;
  readonly state?: string;
  readonly members?: number;
}

/** Conditions of `Holdfast.waitFor`, by name. */
export interface WaitMatches {
  isr: IsrMatch;
  leader: LeaderMatch;
  hw: HighWatermarkMatch;
  group: GroupMatch;
  record: RecordMatch;
  records: RecordsMatch;
  "caught-up": CaughtUpMatch;
}

/** Results of `Holdfast.waitFor`, by condition name. */
export interface WaitResults {
  isr: IsrEvent;
  leader: LeaderEvent;
  hw: HighWatermarkEvent;
  group: GroupEvent;
  record: TopicRecord;
  records: readonly TopicRecord[];
  "caught-up": CaughtUpGroup;
}

/** Name of a condition of `Holdfast.waitFor`. */
export type WaitName = keyof WaitMatches;

/**
 * Conditions that are checked using events and metadata. The other conditions require reading
 * records.
 */
export type StateName = Exclude<WaitName, "record" | "records" | "caught-up">;

const POLL_MS = 25;
const RESPONSE_TIMEOUT_MS = 2_000;
/** Fields of each condition. The first one is required. */
const FIELDS: Readonly<Record<WaitName, readonly string[]>> = {
  isr: ["topic", "partition", "isr"],
  leader: ["topic", "partition", "leader", "not"],
  hw: ["topic", "partition", "hw"],
  group: ["group", "state", "members"],
  record: ["topic", "partition", "where"],
  records: ["topic", "count", "partition", "where"],
  "caught-up": ["group", "topic"],
};

/** Throws a `HoldfastError` unless `name` is a condition and `match` is valid for it. */
export function checkMatch(name: WaitName, match: unknown): void {
  if (!Object.hasOwn(FIELDS, name)) {
    const names = Object.keys(FIELDS).map(formatValue).join(", ");
    throw invalidValue("The event", name, `one of ${names}`, "INVALID_ARGUMENT");
  }
  if (!isPlainObject(match)) throw invalidValue("The match", match, "an object", "INVALID_ARGUMENT");
  const fields = FIELDS[name];
  for (const field of Object.keys(match)) {
    if (fields.includes(field)) continue;
    const text = `Unknown field \`${field}\` of waitFor("${name}"). Its fields are ${fields.join(", ")}.`;
    throw new HoldfastError("INVALID_ARGUMENT", text);
  }
  for (const field of fields) {
    const isRequired = field === fields[0] || field === "hw" || field === "count";
    if (isRequired || match[field] !== undefined) checkField(field, match[field], `The match's \`${field}\``);
  }
}

/** Throws a `HoldfastError` about `subject` unless `value` is valid for the field. */
export function checkField(field: string, value: unknown, subject: string): void {
  const [isValid, allowed] = FIELD_CHECKS[field];
  if (!isValid(value)) throw invalidValue(subject, value, allowed, "INVALID_ARGUMENT");
}

const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && (value as number) >= 0;

/** Validator for each field, with a description of its valid values. */
const FIELD_CHECKS: Readonly<Record<string, readonly [isValid: (value: unknown) => boolean, allowed: string]>> = {
  topic: [isText, "a name"],
  group: [isText, "a name"],
  partition: [isCount, "a partition number"],
  isr: [(value) => Array.isArray(value) && value.every(isCount), "an array of broker ids"],
  leader: [isCount, "a broker id"],
  not: [isCount, "a broker id"],
  hw: [isCount, "an offset of 0 or more"],
  offset: [isCount, "an offset of 0 or more"],
  count: [(value) => isCount(value) && value !== 0, "a number of records of at least 1"],
  where: [(value) => typeof value === "function", "a function"],
  state: [isText, 'the name of a state, such as "Stable"'],
  members: [isCount, "a number of members"],
};

interface EventStamp {
  readonly seq: number;
  readonly tNs: number;
}

/**
 * Waits for a condition. Both queries the current state and listens for events, so that changes
 * before and after the call are noticed.
 */
export class Wait<N extends StateName> implements Condition<WaitResults[N]> {
  private readonly name: N;
  private readonly match: WaitMatches[N];
  private readonly access: ClusterAccess;
  /** Description of the last observed state, for the timeout message. */
  private lastState = "no events or responses so far";
  private replicas = 0;

  constructor(name: N, match: WaitMatches[N], access: ClusterAccess) {
    this.name = name;
    this.match = match;
    this.access = access;
  }

  describe(within: string): string {
    return `The condition ${this.name} ${formatValue(this.match)} was not met ${within}: ${this.lastState}.`;
  }

  async run(deadline: Deadline): Promise<WaitResults[N] | null> {
    const { events } = this.access;
    await events?.subscribe();
    let matched: HoldfastEvent | null = null;
    let wake: () => void = () => {};
    const unsubscribe = events?.listen((event) => {
      if (matched === null && event !== null && this.isMatch(event)) matched = event;
      if (matched !== null || event === null) wake();
    });
    try {
      for (;;) {
        const found: HoldfastEvent | null = matched ?? (await this.queryState());
        if (found !== null) return found as unknown as WaitResults[N];
        if (matched !== null) continue;
        this.access.requireOpen();
        const left = deadline.leftMs;
        if (left <= 0) return null;
        await new Promise<void>((resolve) => {
          const timer = setTimeout(resolve, Math.min(POLL_MS, left));
          wake = () => {
            clearTimeout(timer);
            resolve();
          };
        });
      }
    } finally {
      unsubscribe?.();
    }
  }

  private isMatch(event: HoldfastEvent): boolean {
    const { match } = this;
    if ("group" in match) return event.kind === "group" && isMatchingGroup(match, event.detail);
    if (!("topic" in event) || event.topic !== match.topic) return false;
    if (!("partition" in event) || event.partition !== (match.partition ?? 0)) return false;
    // This event only proposes an ISR, and the controller has not accepted it yet.
    if (event.kind === "isr" && event.detail?.proposed === true) return false;
    if (this.name === "isr") return (event.kind === "isr" || event.kind === "leader") && this.isMatchingIsr(event.isr);
    if (this.name === "leader") return event.kind === "leader" && this.isMatchingLeader(event.leader);
    return event.kind === "high-watermark" && event.hw >= (match as HighWatermarkMatch).hw;
  }

  private isMatchingIsr(isr: readonly number[]): boolean {
    const { isr: wanted } = this.match as IsrMatch;
    if (wanted === undefined) return this.replicas > 0 && isr.length === this.replicas;
    return wanted.length === isr.length && wanted.every((id) => isr.includes(id));
  }

  private isMatchingLeader(leader: number): boolean {
    const { leader: wanted, not } = this.match as LeaderMatch;
    return leader >= 0 && (wanted === undefined || wanted === leader) && leader !== not;
  }

  /**
   * Queries the current state and returns it as an event. Returns null if the condition is not met
   * or no broker responds.
   */
  private async queryState(): Promise<HoldfastEvent | null> {
    const stamp = { seq: this.access.events?.newestSeq ?? 0, tNs: Math.round(performance.now() * 1e6) };
    try {
      if ("group" in this.match) return await this.queryGroup(this.match, stamp);
      return await this.queryPartition(stamp);
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.lastState = error.message.replace(/\.$/, "");
      return null;
    }
  }

  private async queryPartition(stamp: EventStamp): Promise<HoldfastEvent | null> {
    const { topic, partition = 0 } = this.match as IsrMatch;
    const found = await this.access.views.partition(topic, partition);
    if (found === null) {
      this.lastState = `${topic}-${partition} does not exist`;
      return null;
    }
    const { leader, isr, epoch } = found;
    this.replicas = found.replicas.length;
    this.lastState = `${topic}-${partition} has ${leader < 0 ? "no leader" : `the leader ${leader}`} and the ISR ${isr.join(", ")}`;
    const common = { ...stamp, topic, partition, epoch, leader, isr };
    if (this.name === "isr") {
      return leader >= 0 && this.isMatchingIsr(isr) ? { kind: "isr", broker: leader, ...common } : null;
    }
    if (this.name === "leader") {
      return this.isMatchingLeader(leader) ? { kind: "leader", broker: leader, ...common } : null;
    }
    if (leader < 0) return null;
    const link = await this.access.views.link(leader);
    const place = { topic, partition };
    const [{ offset, errorCode }] = (
      await listOffsets(link, [place], LATEST, { timeoutMs: RESPONSE_TIMEOUT_MS })
    ).values();
    if (errorCode !== ErrorCode.NONE) return null;
    this.lastState = `the high watermark of ${topic}-${partition} is ${offset}`;
    if (offset < (this.match as HighWatermarkMatch).hw) return null;
    return { kind: "high-watermark", broker: leader, ...stamp, topic, partition, epoch, leader, offset, hw: offset };
  }

  private async queryGroup({ group, state, members }: GroupMatch, stamp: EventStamp): Promise<GroupEvent | null> {
    const coordinator = await findCoordinator(await this.access.views.any(), group);
    if (coordinator.errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED)
      throw new DeniedFailure(`Group ${group}`, onGroup("describe", group));
    if (coordinator.errorCode !== ErrorCode.NONE) return null;
    const { errorCode, found } = await fetchMembers(await this.access.views.link(coordinator.nodeId), group);
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.GROUP_ID_NOT_FOUND) return null;
    const now = { group, state: found?.state ?? "Dead", members: found?.members.length ?? 0 };
    this.lastState = `the group is ${now.state} and has ${counted(now.members, "member")}`;
    if (state !== undefined && now.state !== state) return null;
    if (members !== undefined && now.members !== members) return null;
    return { kind: "group", broker: coordinator.nodeId, ...stamp, detail: now };
  }
}

function isMatchingGroup(match: GroupMatch, detail: GroupEvent["detail"]): boolean {
  if (detail?.group !== match.group) return false;
  if (match.state !== undefined && detail.state !== match.state) return false;
  return match.members === undefined || detail.members === match.members;
}
