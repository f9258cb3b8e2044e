// Finds out, before the first change, what would stop a plan and what it would destroy.

import { nameOf } from "../../core/base/topic-partition.ts";
import { PROTECTED, protectedDeletionError } from "../../core/metadata/protection.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { hasOperation } from "../access/acl-operations.ts";
import { fetchClusterOperations, fetchTopicOperations } from "../access/allowed-operations.ts";
import { ineffectiveAclNotes, superUsers } from "../access/configured-access.ts";
import { aclMistakes, operationMistake } from "../access/mistakes.ts";
import { DeniedFailure, isDenial, onCluster, onTopic } from "../access/rights.ts";
import { deletionObstacles } from "../access/users.ts";
import type { Admin } from "../admin.ts";
import { logOffsets } from "../records/partition-offsets.ts";
import type { RetentionPreview, TopicReport } from "../reports.ts";
import { previewConfigChange } from "../retention/change-preview.ts";
import { PARTITIONS, REPLICATION_FACTOR } from "../topics/topic-differences.ts";
import type { Change } from "./changes.ts";
import { findLockOut } from "./lock-out.ts";
import { type ApplyTarget, buildsOn, type Plan } from "./plan.ts";
import { configsOf, type Step, sendStep, stepsOf } from "./steps.ts";
import type { Wanted } from "./wanted.ts";

/** A reason why a plan cannot be carried out. */
export interface Problem {
  /** The change that it concerns; null if it concerns several. */
  readonly change: Change | null;
  readonly text: string;
  /** Whether it is only that this run lacks a right or a password, which a dry run need not have. */
  readonly isOwnLack: boolean;
}

/** What a review has found. */
export class Review {
  readonly problems: Problem[] = [];
  readonly notes: string[] = [];
  /** The effect of each change of a topic's configs on its records. */
  readonly previews = new Map<Change, RetentionPreview>();
  /** Upper bound of the records in each topic that would be deleted; absent if a leader did not respond. */
  readonly recordCounts = new Map<Change, number>();
  private readonly target: ApplyTarget;
  private readonly admin: Admin;
  private readonly plan: Plan;

  private constructor(target: ApplyTarget, plan: Plan) {
    this.target = target;
    this.admin = target.admin;
    this.plan = plan;
  }

  /** Reviews a plan. It changes nothing. */
  static async of(target: ApplyTarget, wanted: Wanted, plan: Plan): Promise<Review> {
    const review = new Review(target, plan);
    for (const step of stepsOf(plan.changes)) await review.checkStep(step);
    await review.checkDeletedTopics();
    await review.checkAccess(wanted);
    return review;
  }

  private refuse(change: Change | null, reason: string | Failure): void {
    // Nothing is known about a change whose validation got no response.
    if (reason instanceof NoResponseFailure) throw reason;
    const text = typeof reason === "string" ? reason : `${reason.message} ${reason.advice}`.trim();
    this.problems.push({ change, text, isOwnLack: isDenial(reason) });
  }

  private async checkStep(step: Step): Promise<void> {
    const [change] = step;
    if (change.type === "acl") {
      for (const each of step)
        if (each.type === "acl" && each.action === "create")
          for (const text of [...aclMistakes([each.entry]), ...operationMistake(each.entry)]) this.refuse(each, text);
    } else if (change.type === "schema") await this.checkSchema(change);
    else if (change.type === "user") await this.checkUser(change);
    else if (change.type === "topic" && change.action === "update") await this.checkTopic(change);
    else for (const rejected of await sendStep(this.admin, step, true)) this.refuse(...rejected);
  }

  private async checkTopic(change: Change): Promise<void> {
    const { name, values } = change;
    const [partitions, replicas] = [PARTITIONS, REPLICATION_FACTOR].map((what) =>
      values.find((each) => each.name === what),
    );
    if (replicas !== undefined)
      return this.refuse(
        change,
        `Topic ${name} has the replication factor ${replicas.from}, not ${replicas.to}. Changing that moves data, so do it with \`holdfast topic reassign --replication-factor\`, or correct the file.`,
      );
    if (partitions !== undefined && Number(partitions.to) < Number(partitions.from))
      return this.refuse(
        change,
        `Topic ${name} has ${partitions.from} partitions, and cannot go down to ${partitions.to}. Correct the file, or use a new topic.`,
      );
    if (partitions !== undefined)
      this.notes.push(`With more partitions, most keys of ${name} go to another partition than their earlier records.`);
    const failure = (await sendStep(this.admin, [change], true)).get(change);
    if (failure !== undefined) this.refuse(change, failure);
    else if (configsOf(change).length > 0)
      this.previews.set(change, await previewConfigChange(this.admin, { type: "topic", name }, configsOf(change)));
  }

  private async checkSchema(change: Change & { type: "schema" }): Promise<void> {
    const { action, name, entry } = change;
    if (action !== "create") return;
    const { changes } = this.plan;
    const earlier = changes.slice(0, changes.indexOf(change));
    if (
      buildsOn(entry, earlier) ||
      changes.some(
        (each) => each.type === "schema" && each.name === name && (each.action === "update" || earlier.includes(each)),
      )
    ) {
      this.notes.push(
        `A new version of ${name} can be checked only when it is registered, because it depends on another change.`,
      );
      return;
    }
    try {
      const { isCompatible, messages } = await (await this.target.subjects()).check(name, entry);
      if (!isCompatible)
        this.refuse(change, `The schema is not compatible with subject ${name}. ${messages.join(" ")}`.trim());
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      this.refuse(change, error);
    }
  }

  private async checkUser(change: Change & { type: "user" }): Promise<void> {
    const { admin } = this;
    const { name, entry } = change;
    if (entry?.password === null)
      this.problems.push({
        change,
        text: `The password of ${name} is in ${entry.variable}, which is not set.`,
        isOwnLack: true,
      });
    if (entry !== null) return;
    const reasons = await deletionObstacles(admin, name, admin.runtime.sasl?.user);
    if ((await superUsers(admin)).includes(`User:${name}`)) reasons.push("It is one of the super.users.");
    if (reasons.length > 0)
      this.refuse(change, `User ${name} cannot be pruned. ${reasons.join(" ")} Add it to the file.`);
  }

  private async checkDeletedTopics(): Promise<void> {
    const { state, changes } = this.plan;
    const deleted = changes.filter(({ type, action }) => type === "topic" && action === "delete");
    if (deleted.length === 0) return;
    const placesOf = ({ name }: Change) =>
      (state.topics.get(name) as TopicReport).partitions.map((each) => ({ ...each, topic: name }));
    const [operations, offsets] = [
      await fetchTopicOperations(this.admin),
      await logOffsets(this.admin, deleted.flatMap(placesOf)),
    ];
    for (const change of deleted) {
      const { name } = change;
      const overrides = new Map([[PROTECTED, state.topicConfigs.get(name)?.get(PROTECTED)?.value ?? ""]]);
      const protection = protectedDeletionError(name, overrides);
      if (protection !== null) this.refuse(change, protection.message);
      if (!hasOperation(operations.get(name) ?? 0, "delete"))
        this.refuse(change, new DeniedFailure(`Could not delete topic ${name}`, onTopic("delete", name)));
      const logs = placesOf(change).map((place) => offsets.get(nameOf(place)));
      if (logs.every((log) => log !== undefined))
        this.recordCounts.set(
          change,
          logs.reduce((sum, { start, end }) => sum + end - start, 0),
        );
    }
  }

  private async checkAccess({ topics = [] }: Wanted): Promise<void> {
    const { admin, plan } = this;
    const changes = plan.changes.filter(({ type }) => type === "acl" || type === "user");
    if (changes.length === 0) return;
    const principals = changes.flatMap((each) => (each.type === "acl" ? each.entry.principal : []));
    this.notes.push(...(await ineffectiveAclNotes(admin, principals)));
    if (!hasOperation(await fetchClusterOperations(admin), "alter"))
      return this.refuse(null, new DeniedFailure("Could not change users or ACLs", onCluster("alter")));
    const lockOut =
      principals.length === 0
        ? null
        : await findLockOut(
            admin,
            plan,
            topics.map(({ name }) => name),
          );
    if (lockOut !== null) this.refuse(null, lockOut);
  }
}
