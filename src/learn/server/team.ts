import type { Admin } from "../../admin/admin.ts";
import type { ScheduledCall } from "../../admin/client/client-runtime.ts";
import { GroupReader } from "../../admin/groups/group-reader.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import type { Target } from "../../console/server/target.ts";
import { Failure } from "../../runtime/failure.ts";
import type { GroupStep } from "../chapters/chapter.ts";
import { runInspector } from "./inspector.ts";
import { QueueWorker } from "./queue-worker.ts";

export interface GroupStepRequest {
  readonly topic: string;
  readonly name: string;
  readonly step: GroupStep;
}

/**
 * Session timeout of the members, in ms. This is the shortest timeout that brokers allow by
 * default.
 */
const SESSION_TIMEOUT_MS = 6_000;
/** Time after which members stop on their own, in ms, because the page may have been closed. */
const LIFETIME_MS = 600_000;

interface Member {
  readonly reader: GroupReader;
  readonly admin: Admin;
  readonly lifetimeTimer: ScheduledCall;
  /** Promise that resolves when the member has stopped reading. */
  readonly done: Promise<void>;
}

interface RunningWorker {
  readonly worker: QueueWorker;
  end(isKilled: boolean): void;
}

/**
 * The programs that read a chapter's topic as members of one consumer group or share group. In a
 * consumer group, their names determine the order in which they are assigned partitions.
 */
export class GroupMembers {
  private readonly target: Target;
  private readonly feed: ConsoleFeed;
  private readonly members = new Map<string, Member>();
  private readonly workers = new Map<string, RunningWorker>();

  constructor(target: Target, feed: ConsoleFeed) {
    this.target = target;
    this.feed = feed;
    target.onClose.add(() => this.endAll());
  }

  async runStep({ topic, name, step }: GroupStepRequest): Promise<object> {
    const known = this.members.get(name);
    const running = this.workers.get(name);
    if (step === "inspect") await runInspector(this.target, this.feed, topic, name);
    else if (step === "take") await (running?.worker ?? (await this.startWorker(topic, name))).take();
    else if (step === "accept") {
      if (running === undefined) throw new Failure(`${name} has no job.`);
      await running.worker.accept();
    } else if (step === "die" && running !== undefined) running.end(true);
    else if (step === "join") {
      if (known !== undefined) throw new Failure(`${name} is already a member.`);
      await this.join(topic, name);
    } else {
      if (known === undefined) throw new Failure(`${name} is not a member.`);
      if (step === "die") this.kill(name, known);
      else known.reader.stop();
      this.publish(topic, name, step === "die" ? "killed" : "left");
      await known.done;
    }
    return { name, step };
  }

  /** Stops all members. Call this before deleting their topic. */
  endAll(): void {
    for (const [name, member] of this.members) this.kill(name, member);
    for (const { end } of this.workers.values()) end(false);
  }

  /** Starts a worker, whose connections stay open until it ends. */
  private startWorker(topic: string, name: string): Promise<QueueWorker> {
    return new Promise((onStarted, reject) => {
      const run = (admin: Admin) =>
        new Promise<void>((onEnded) => {
          const worker = new QueueWorker(admin, this.feed, topic, name);
          const end = (isKilled: boolean): void => {
            lifetimeTimer.cancel();
            this.workers.delete(name);
            worker.stop(isKilled);
            onEnded();
          };
          const lifetimeTimer = this.target.runtime.later(LIFETIME_MS, () => end(false), false);
          this.workers.get(name)?.end(false);
          this.workers.set(name, { worker, end });
          onStarted(worker);
        });
      this.target.as(name, run).catch(reject);
    });
  }

  private async join(topic: string, name: string): Promise<void> {
    const ports = await this.target.recordPorts();
    await new Promise<void>((resolve, reject) => {
      const done = this.target.as(name, async (admin) => {
        const reader = new GroupReader(admin, topic, topic, ports, {
          fromBeginning: true,
          follow: true,
          assignors: ["range"],
          sessionTimeoutMs: SESSION_TIMEOUT_MS,
          onPartitions: (partitions) => {
            const isMember = this.members.get(name)?.reader === reader;
            if (isMember) this.publish(topic, name, partitions.length > 0 ? "assigned" : "revoked", partitions);
          },
        });
        const member: Member = {
          reader,
          admin,
          lifetimeTimer: this.target.runtime.later(LIFETIME_MS, () => this.kill(name, member), false),
          done: reader.read(({ partition, offset, value }) => {
            const cause = new TextDecoder().decode(value ?? new Uint8Array(0));
            const detail = { group: topic, name, state: "done" };
            this.feed.add({ broker: -1, kind: "program", topic, partition, offset, cause, detail });
            return true;
          }),
        };
        this.members.set(name, member);
        resolve();
        try {
          await member.done;
        } finally {
          member.lifetimeTimer.cancel();
          if (this.members.get(name) === member) this.members.delete(name);
        }
      });
      done.catch(reject);
    });
  }

  private publish(topic: string, name: string, state: string, partitions: readonly number[] = []): void {
    const detail = { group: topic, name, state, partitions: partitions.join() };
    this.feed.add({ broker: -1, kind: "program", topic, detail });
  }

  private kill(name: string, { reader, admin }: Member): void {
    this.members.delete(name);
    reader.simulateCrash();
    admin.close();
  }
}
