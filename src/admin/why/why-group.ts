// The part of `why` that examines the consumer group.

import { counted } from "../../core/base/text.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { Admin } from "../admin.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import { fetchMembers, type GroupDescription, type GroupMember } from "../groups/group-description.ts";
import { callCoordinator, committedOffsets } from "../groups/groups.ts";
import { isRebalancing, missingTopics } from "../lookups.ts";
import type { Cause } from "./why-causes.ts";
import type { LogInquiry } from "./why-log.ts";
import type { Evidence, Finding, WhyQuestion } from "./why-report.ts";
import { explainShareGroup } from "./why-share.ts";

const POLL_MS = 200;
const SAME_TOPICS = "Subscribe all members to the same topics, or give each application its own group id.";

/** Causes for which a member keeps its partition without committing. Brokers cannot tell them apart. */
const NO_PROGRESS: readonly Cause[] = [
  "failing-handler",
  "slow-handler",
  "not-committed",
  "request-problem",
  "consumer-gone",
];

/** The group at one moment. */
interface GroupState {
  /** Committed offset in the partition; null if there is none. */
  readonly committed: number | null;
  /** State and members; "missing" if the group does not exist, and "hidden" if this user may not see them. */
  readonly description: GroupDescription | "missing" | "hidden";
}

/** Examines the group's members and its committed offset. */
export class GroupInquiry {
  /** Latest committed offset in the partition; null if there is none. */
  committed: number | null = null;
  private readonly admin: Admin;
  private readonly ports: RecordPorts;
  private readonly question: WhyQuestion;
  private readonly log: LogInquiry;
  private readonly evidence: Evidence;

  constructor(admin: Admin, ports: RecordPorts, question: WhyQuestion, log: LogInquiry, evidence: Evidence) {
    this.admin = admin;
    this.ports = ports;
    this.question = question;
    this.log = log;
    this.evidence = evidence;
  }

  /** Returns what the group shows. Watches it for up to `watchMs` while it may be reading the partition. */
  async explain(watchMs: number): Promise<Finding> {
    const { runtime } = this.admin;
    const deadline = runtime.wallMs() + watchMs;
    let before: number | null = null;
    for (let isFirst = true; ; isFirst = false) {
      const state = await this.observe();
      if (typeof state.description === "object" && state.description.isShareGroup) return this.explainShared();
      const { committed } = state;
      this.committed = committed;
      if (isFirst || committed !== before) this.addOffset(committed, isFirst);
      const finding = await this.explainAtOnce(state, before);
      const isOver = finding !== null || runtime.wallMs() >= deadline;
      if (isFirst || isOver) this.addMembers(state);
      if (isOver) return finding ?? this.explainNoProgress(state, watchMs);
      before = committed;
      await runtime.pause(POLL_MS);
    }
  }

  private async explainShared(): Promise<Finding> {
    const finding = await explainShareGroup(this.admin, this.ports, this.question, this.evidence);
    const hasPassed = finding.reason === "already-read" || finding.reason === "archived";
    this.committed = hasPassed ? this.question.offset + 1 : null;
    return finding;
  }

  private async observe(): Promise<GroupState> {
    const { group } = this.question;
    const description = await callCoordinator<GroupState["description"]>(this.admin, group, async (link) => {
      const { errorCode, found } = await fetchMembers(link, group);
      if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return { errorCode: ErrorCode.NONE, result: "missing" };
      if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return { errorCode: ErrorCode.NONE, result: "hidden" };
      return { errorCode, result: found as GroupDescription };
    });
    if (description === "missing") return { committed: null, description };
    return { committed: (await committedOffsets(this.admin, group)).get(nameOf(this.question)) ?? null, description };
  }

  /** Returns a finding that needs no further watching, if there is one. `before` is the previous committed offset. */
  private async explainAtOnce({ committed, description }: GroupState, before: number | null): Promise<Finding | null> {
    const { group, offset } = this.question;
    if (description === "missing") {
      const causes = ["not-running", "manual-assignment", "group-deleted"] as const;
      return { reason: "no-group", message: `Group ${group} does not exist.`, causes };
    }
    if (committed !== null && committed > offset) return this.explainPassed(committed);
    if (committed !== null && before !== null && committed > before) {
      const left = offset - committed;
      const distance =
        left === 0
          ? "The record is next"
          : `${left === 1 ? "1 offset is" : `${left} offsets are`} left before the record`;
      const message = `The committed offset has advanced from ${before} to ${committed}. ${distance}.`;
      return { reason: "behind", message, causes: ["behind", "not-committed"] };
    }
    if (description === "hidden") return null;
    if (description.members.length === 0) {
      const causes = ["not-running", "evicted", "manual-assignment"] as const;
      return { reason: "no-members", message: `${group} has no members.`, causes };
    }
    if (description.state === "NotReady") return this.explainNotReady(description.sourceTopics ?? []);
    if (isRebalancing(description) || this.ownerIn(description) !== undefined || hasOpaqueAssignments(description))
      return null;
    const message = `No member of ${group} is assigned ${nameOf(this.question)}.`;
    const subscribers = description.members.filter((each) => this.subscribes(description, each) === true);
    if (subscribers.length === 0 || !description.members.some((each) => this.subscribes(description, each) === false))
      return { reason: "not-assigned", message, causes: ["not-subscribed", "stale-metadata"] };
    const mixed = `Only ${subscribers.length} of its ${description.members.length} members ${subscribers.length === 1 ? "subscribes" : "subscribe"} to ${this.question.topic}.`;
    return {
      reason: "not-assigned",
      message: `${message} ${mixed} ${SAME_TOPICS}`,
      causes: ["different-subscriptions", "stale-metadata"],
    };
  }

  /** Explains why a streams group assigns no tasks. Only its members receive the coordinator's own reason. */
  private async explainNotReady(sourceTopics: readonly string[]): Promise<Finding> {
    const missing = await missingTopics(this.admin, sourceTopics);
    const notReady = `The streams group ${this.question.group} is not ready, so no member has tasks.`;
    if (missing.length === 0) {
      const message = `${notReady} The application logs the reason.`;
      return { reason: "not-assigned", message, causes: ["internal-topic-missing", "wrong-partition-count"] };
    }
    this.evidence.add("Metadata", `there is no topic ${missing.join(", ")}`);
    const message = `${notReady} It is waiting for ${missing.join(", ")} to be created.`;
    return { reason: "not-assigned", message, causes: ["source-topic-missing"] };
  }

  private async explainPassed(committed: number): Promise<Finding> {
    // A busy log has grown since it was examined. After a failover, the high watermark may lag.
    const end = (await this.log.logEndOffset()) ?? (await this.log.highWatermark());
    if (committed > end) {
      this.evidence.add("ListOffsets", `the leader's log ends at ${end}`);
      const message = `The committed offset, ${committed}, is beyond the end of the log, ${end}. \`holdfast group reset\` changes the offset.`;
      return { reason: "offset-beyond-log", message, causes: ["log-replaced", "wrong-commit"] };
    }
    return {
      reason: "already-read",
      message: `The group has passed the record: its committed offset is ${committed}. Brokers do not track which records a consumer received.`,
      causes: ["processed", "skipped-by-latest", "skipped-by-seek", "committed-unprocessed"],
    };
  }

  private async explainNoProgress({ committed, description }: GroupState, watchMs: number): Promise<Finding> {
    const { group } = this.question;
    const name = nameOf(this.question);
    const offsets =
      committed === null
        ? "the group has committed nothing there"
        : `the committed offset, ${committed}, has not advanced${watchMs === 0 ? "" : ` in ${watchMs / 1000} s`}`;
    // Without a committed offset inside the log, auto.offset.reset decides where a consumer starts.
    const isReset = committed === null || committed < this.log.start;
    const causes: Cause[] = isReset ? [...NO_PROGRESS, "skipped-by-latest"] : [...NO_PROGRESS];
    const known = typeof description === "string" ? null : description;
    const owner = known === null ? undefined : this.ownerIn(known);
    // A classic group reports its old assignments during a rebalance. In other groups, an owner keeps reading.
    if (known !== null && isRebalancing(known) && (known.epoch === null || owner === undefined)) {
      const message = `${group} is rebalancing, and ${offsets}.`;
      return { reason: "rebalancing", message, causes: ["rebalancing", ...causes] };
    }
    if (owner === undefined) {
      const message = `The members that read ${name} are unknown, and ${offsets}.`;
      return { reason: "undetermined", message, causes: [...causes, "not-subscribed", "rebalancing"] };
    }
    if (known !== null && this.subscribes(known, owner) === false) {
      const ignored = `${owner.clientId} is assigned ${name}, but does not subscribe to ${this.question.topic}`;
      return {
        reason: committed === null ? "nothing-committed" : "stuck",
        message: `${ignored}, and ${offsets}. ${SAME_TOPICS}`,
        // A Java consumer that subscribes to a pattern also reads assigned topics that it has not listed.
        causes: ["different-subscriptions", ...causes],
      };
    }
    const hint = await this.log.describeEmptyBatch(committed ?? this.log.start);
    const message = `${owner.clientId} is assigned ${name}, but ${offsets}.${hint === null ? "" : ` ${hint}`}`;
    if (hint !== null) causes.unshift("empty-batch");
    return {
      reason: committed === null ? "nothing-committed" : hint === null ? "stuck" : "empty-batch",
      message,
      causes,
    };
  }

  private ownerIn({ members }: GroupDescription): GroupDescription["members"][number] | undefined {
    const name = nameOf(this.question);
    return members.find(({ partitions }) => partitions.some((each) => nameOf(each) === name));
  }

  /** Returns whether a member subscribes to the topic; undefined if that is unknown. */
  private subscribes({ subscriptions }: GroupDescription, { memberId }: GroupMember): boolean | undefined {
    return subscriptions?.get(memberId)?.includes(this.question.topic);
  }

  private addOffset(committed: number | null, isFirst: boolean): void {
    const found = `the committed offset ${isFirst ? "is" : "has changed to"} ${committed}`;
    this.evidence.add("OffsetFetch", committed === null ? "nothing is committed" : found);
  }

  private addMembers({ description }: GroupState): void {
    const { evidence } = this;
    const { group } = this.question;
    if (description === "missing") evidence.add("DescribeGroups", `there is no group ${group}`);
    else if (description === "hidden") {
      const problem = "this user lacks Describe on one of the group's topics";
      evidence.addUnavailable("ConsumerGroupDescribe", problem);
    } else {
      const { state, members } = description;
      evidence.add("DescribeGroups", `${group} is ${state} and has ${counted(members.length, "member")}`);
      const owner = this.ownerIn(description);
      if (owner !== undefined)
        evidence.add("DescribeGroups", `${owner.clientId} on ${owner.host} is assigned ${nameOf(this.question)}`);
      else if (hasOpaqueAssignments(description))
        evidence.addUnavailable("DescribeGroups", "the assignments are not in the consumer protocol's format");
      this.addOtherSubscriptions(description, owner);
    }
  }

  /** Adds the subscription of the owner, or of any member if there is none, unless it has the topic. */
  private addOtherSubscriptions(description: GroupDescription, owner: GroupMember | undefined): void {
    const other = (owner ? [owner] : description.members).find((each) => this.subscribes(description, each) === false);
    if (other === undefined) return;
    const topics = description.subscriptions?.get(other.memberId)?.join(", ") || "no topic";
    this.evidence.add("DescribeGroups", `${other.clientId} on ${other.host} subscribes to ${topics}`);
  }
}

function hasOpaqueAssignments({ members }: GroupDescription): boolean {
  return members.some(({ otherBytes }) => otherBytes > 0);
}
