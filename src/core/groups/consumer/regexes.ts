import { expandedSize, MATCHES_PER_SLICE, MAX_REGEX_SIZE, matchCost } from "../../base/regex-size.ts";
import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import type { Patterns } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { Rejection } from "../modern/rejection.ts";
import type { ConsumerGroup, ResolvedRegex } from "./group.ts";
import { GroupPlan } from "./plan.ts";

/** Minimum interval between matching runs triggered by new topics, in ms. */
const NEW_TOPICS_INTERVAL_MS = 10_000;

/**
 * Provides groups to the resolver, and converts its plans to results for the coordinator's runtime.
 */
export interface RegexHost {
  groupNamed(groupId: string): ConsumerGroup | undefined;
  resultOf(plan: GroupPlan): CoordinatorResult;
}

/** Returns an error if the regular expression is invalid, or null if it is valid. */
export function regexRejection(regex: string, patterns: Patterns): Rejection | null {
  const size = expandedSize(regex);
  if (size > MAX_REGEX_SIZE) {
    return new Rejection(
      ErrorCode.INVALID_REGULAR_EXPRESSION,
      `SubscribedTopicRegex is too large: with its repetitions written out, its size is ${size}, and at most ${MAX_REGEX_SIZE} is allowed.`,
    );
  }
  const compiled = patterns.compile(regex);
  if (typeof compiled !== "string") return null;
  return new Rejection(
    ErrorCode.INVALID_REGULAR_EXPRESSION,
    `SubscribedTopicRegex \`${regex}\` is not a valid regular expression: ${compiled}.`,
  );
}

/**
 * Matches the members' regular expressions against topic names. The matching takes several turns of
 * the event loop, so a member's first assignment contains only topics that are already known to
 * match. Later assignments contain the rest.
 */
export class RegexResolver {
  private readonly context: ShardContext;
  private readonly refreshMs: number;
  private readonly host: RegexHost;

  constructor(context: ShardContext, refreshMs: number, host: RegexHost) {
    this.context = context;
    this.refreshMs = refreshMs;
    this.host = host;
  }

  /**
   * Starts a matching run if one is due. Called after a heartbeat from a member that uses `regex`.
   * As in Apache Kafka, topics that this member is not allowed to describe are excluded for all
   * members.
   */
  resolveIfDue(groupId: string, regex: string, mayDescribe: (topic: string) => boolean = () => true): void {
    if (regex === "") return;
    const group = this.host.groupNamed(groupId);
    if (group === undefined || this.isDue(group, regex))
      this.context.commitInSlices(this.resolve(groupId, mayDescribe));
  }

  private isDue({ regexes, regexProgress }: ConsumerGroup, regex: string): boolean {
    if (regexProgress.isRunning) return false;
    const sinceMs = this.context.ports.clock.monotonicMs() - regexProgress.startedMs;
    const isOld = sinceMs >= (regexProgress.hasNewTopics ? NEW_TOPICS_INTERVAL_MS : this.refreshMs);
    return isOld || !regexes.has(regex);
  }

  private *resolve(groupId: string, mayDescribe: (topic: string) => boolean): Generator<CoordinatorResult, void> {
    const before = this.host.groupNamed(groupId);
    if (before === undefined || before.regexProgress.isRunning) return;
    before.regexProgress = { isRunning: true, hasNewTopics: false, startedMs: this.context.ports.clock.monotonicMs() };
    const { topics, offset } = this.context.image;
    const found = new Map<string, ResolvedRegex>();
    let remaining = MATCHES_PER_SLICE;
    for (const regex of usedRegexes(before)) {
      const size = expandedSize(regex);
      // An earlier release may have stored an expression that is too large.
      const compiled = size > MAX_REGEX_SIZE ? "too large" : this.context.ports.patterns.compile(regex);
      const cost = matchCost(size);
      const matching: string[] = [];
      for (const name of topics.byName.keys()) {
        if (typeof compiled !== "string" && compiled.matches(name) && mayDescribe(name)) matching.push(name);
        remaining -= cost;
        if (remaining > 0) continue;
        yield EMPTY_RESULT;
        remaining = MATCHES_PER_SLICE;
      }
      found.set(regex, { topics: matching.sort(), version: offset });
    }
    // The group may have changed during the matching run.
    const group = this.host.groupNamed(groupId);
    if (group === undefined) return;
    group.regexProgress = { ...before.regexProgress, hasNewTopics: group.regexProgress.hasNewTopics, isRunning: false };
    const plan = new GroupPlan(group);
    const used = usedRegexes(group);
    for (const regex of found.keys()) if (!used.has(regex)) found.delete(regex);
    if (plan.setRegexes(found, this.context.ports.clock.wallMs())) {
      const reason = "different topics match its members' regular expressions";
      plan.advanceEpoch(reason, plan.hashOf(this.context.image.topics));
    }
    yield this.host.resultOf(plan);
  }
}

function usedRegexes(group: ConsumerGroup): Set<string> {
  const used = new Set<string>();
  for (const { regex } of group.members.values()) if (regex !== "") used.add(regex);
  return used;
}
