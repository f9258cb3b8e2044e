import type { Admin } from "../../admin/admin.ts";
import type { ScheduledCall } from "../../admin/client/client-runtime.ts";
import { alterConfigs } from "../../admin/configs.ts";
import { ShareLocks } from "../../admin/groups/share-locks.ts";
import { ShareMember } from "../../admin/groups/share-member.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { fetchSlice, findLeader } from "../../console/server/records/records.ts";
import { Failure } from "../../runtime/failure.ts";

/** The config that the workers set on their group, because the jobs are older than the group. */
export const OFFSET_RESET = "share.auto.offset.reset";

/** Interval at which a worker sends a heartbeat and renews its lock, in ms. A learner may think for minutes. */
const RENEW_MS = 5_000;
const TAKE_TIMEOUT_MS = 30_000;
const RETRY_MS = 50;
const READ_LIMITS = { bytes: 65_536, waitMs: 0, records: 1 };

interface Job {
  readonly offset: number;
  readonly value: string;
  readonly delivery: number;
}

/** A member of a share group that takes one job at a time, and holds it until the chapter lets it finish. */
export class QueueWorker {
  private readonly admin: Admin;
  private readonly feed: ConsoleFeed;
  private readonly topic: string;
  private readonly member: ShareMember;
  private readonly locks: ShareLocks;
  private job: Job | null = null;
  /** The latest work. Requests of a share session must not overlap. */
  private lastWork: Promise<unknown> = Promise.resolve();
  private renewal: ScheduledCall | null = null;
  private isStopped = false;

  /** The group has the same name as the topic. */
  constructor(admin: Admin, feed: ConsoleFeed, topic: string, name: string) {
    this.admin = admin;
    this.feed = feed;
    this.topic = topic;
    this.member = new ShareMember(admin, topic, topic, name);
    this.locks = new ShareLocks(this.member);
  }

  /** Joins the group if necessary, and waits for a job. Throws a `Failure` if there is none. */
  take(): Promise<void> {
    return this.inTurn(async () => {
      const { admin, member, topic } = this;
      if (this.job !== null) throw new Failure(`${member.memberId} already has a job.`);
      if (this.renewal === null) {
        await alterConfigs(admin, { type: "group", name: topic }, [{ name: OFFSET_RESET, value: "earliest" }]);
        this.renewLater();
      }
      for (const deadline = admin.runtime.wallMs() + TAKE_TIMEOUT_MS; !this.isStopped;) {
        await member.heartbeatIfDue();
        if (member.assigned.length > 0) this.job = await this.fetch();
        if (this.job !== null) break;
        if (admin.runtime.wallMs() > deadline) throw new Failure(`${member.memberId} got no job.`);
        await admin.runtime.pause(RETRY_MS);
      }
      this.publish("working");
    });
  }

  accept(): Promise<void> {
    return this.inTurn(async () => {
      if (this.job === null) throw new Failure(`${this.member.memberId} has no job.`);
      await this.locks.acknowledge(this.job.offset, "accept");
      this.publish("done");
      this.job = null;
    });
  }

  /** Stops without releasing the job or leaving the group. The caller then closes the connections. */
  stop(isKilled: boolean): void {
    if (isKilled) this.publish("crashed");
    this.isStopped = true;
    this.renewal?.cancel();
  }

  private inTurn(work: () => Promise<void>): Promise<void> {
    const done = this.lastWork.then(work, work);
    this.lastWork = done;
    return done;
  }

  private renewLater(): void {
    const renew = async (): Promise<void> => {
      try {
        await this.member.heartbeatIfDue();
        if (this.job !== null) await this.locks.acknowledge(this.job.offset, "renew");
      } catch (error) {
        // If the lock is lost, `accept` reports that.
        if (!(error instanceof Failure)) throw error;
      }
      this.renewLater();
    };
    if (!this.isStopped) this.renewal = this.admin.runtime.later(RENEW_MS, () => void this.inTurn(renew), false);
  }

  private async fetch(): Promise<Job | null> {
    const { admin, topic } = this;
    const leader = await findLeader(admin, topic, 0);
    const acquired = await this.locks.acquire(await admin.broker(leader));
    if (acquired === null) return null;
    const { offset, deliveryCount: delivery } = acquired;
    const ports = await admin.runtime.recordPorts();
    const { records } = await fetchSlice(admin, leader, { topic, partition: 0, offset }, READ_LIMITS, ports);
    return { offset, value: records[0]?.value?.text ?? "", delivery };
  }

  private publish(state: "working" | "done" | "crashed"): void {
    const { job, topic, member } = this;
    if (job === null || this.isStopped) return;
    const detail = { group: topic, name: member.memberId, state, delivery: job.delivery };
    this.feed.add({ broker: -1, kind: "program", topic, partition: 0, offset: job.offset, cause: job.value, detail });
  }
}
