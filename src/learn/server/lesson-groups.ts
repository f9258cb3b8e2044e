import type { Admin } from "../../admin/admin.ts";
import type { ScheduledCall } from "../../admin/client/client-runtime.ts";
import { alterConfigs } from "../../admin/configs.ts";
import { committedOffsets, deleteGroup, listGroups } from "../../admin/groups/groups.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { audit } from "../../console/server/served-cluster.ts";
import type { Target } from "../../console/server/target.ts";
import { Failure } from "../../runtime/failure.ts";
import { OFFSET_RESET } from "./queue-worker.ts";

/** Pattern that matches the consumer groups of chapters and lessons. */
const LESSON_GROUP = /^(lesson-.*|breakdown-reader|me|kitchen|forgetful|hasty)$/;
const RETRY_MS = 10_000;
/** Number of attempts. Together they outlast the 45 s session of a consumer that a lesson killed. */
const MAX_ATTEMPTS = 7;

/**
 * Deletes the consumer groups that lessons leave behind. A group stays if it has members, or
 * offsets in a topic that still exists.
 */
export class LessonGroups {
  private readonly target: Target;
  private readonly feed: ConsoleFeed;
  private timer: ScheduledCall | null = null;
  private isClosed = false;

  constructor(target: Target, feed: ConsoleFeed) {
    this.target = target;
    this.feed = feed;
    target.onClose.add(() => {
      this.isClosed = true;
      this.timer?.cancel();
    });
  }

  /** Deletes the unused groups in the background, so that the next lesson does not wait for that. */
  deleteUnused(): void {
    this.schedule(0, MAX_ATTEMPTS);
  }

  private schedule(delayMs: number, attempts: number): void {
    this.timer?.cancel();
    if (!this.isClosed) this.timer = this.target.runtime.later(delayMs, () => void this.attempt(attempts - 1), false);
  }

  private async attempt(attemptsLeft: number): Promise<void> {
    try {
      if (await this.target.as("holdfast-lesson", deleteUnusedGroups)) return;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
      if (attemptsLeft === 0) audit(this.feed, `could not delete the groups of a lesson: ${error.message}`);
    }
    if (attemptsLeft > 0) this.schedule(RETRY_MS, attemptsLeft);
  }
}

/** Deletes the lessons' unused groups. Returns false if any of their groups still has members. */
async function deleteUnusedGroups(admin: Admin): Promise<boolean> {
  const groups = (await listGroups(admin)).filter(({ group }) => LESSON_GROUP.test(group));
  const empty = groups.filter(({ state }) => state === "Empty");
  const topics = new Set((await admin.metadata(null)).topics.map(({ name }) => name));
  for (const { group, type } of empty) {
    const partitions = [...(await committedOffsets(admin, group)).keys()];
    if (partitions.some((name) => topics.has(name.replace(/-\d+$/, "")))) continue;
    await deleteGroup(admin, group);
    if (type === "share")
      await alterConfigs(admin, { type: "group", name: group }, [{ name: OFFSET_RESET, value: null }]);
  }
  return empty.length === groups.length;
}
