import assert from "node:assert/strict";
import { Admin } from "../../src/admin/admin.ts";
import { Cutter } from "../../src/admin/backup/cut.ts";
import type { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { createBackup } from "../../src/backup/create.ts";
import { Repository } from "../../src/backup/repository.ts";
import { type Removal, RepositoryWriter } from "../../src/backup/repository-writer.ts";
import { type Choice, openChosen } from "../../src/backup/rounds/choice.ts";
import { type Position, positionOf, type Round, roundFolder, roundName } from "../../src/backup/rounds/round.ts";
import { RoundWriter } from "../../src/backup/rounds/round-writer.ts";
import { type RunOptions, runBackup } from "../../src/backup/rounds/run.ts";
import { Timeline } from "../../src/backup/rounds/timeline.ts";
import { Service } from "../../src/backup/service.ts";
import type { BackupStore } from "../../src/backup/store.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { isControl } from "../../src/core/protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../src/core/protocol/records/control.ts";
import { RecordCursor } from "../../src/core/protocol/records/cursor.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import type { MemoryStore } from "../support/memory-store.ts";
import { Scene } from "./backup-scene.ts";

export const COMPACTED = {
  "cleanup.policy": "compact",
  "segment.ms": "100",
  "min.cleanable.dirty.ratio": "0",
  "min.insync.replicas": "1",
};

export interface RunningBackup {
  readonly said: readonly string[];
  readonly written: readonly Round[];
  stop(): Promise<Round>;
}

/** Returns the position of a number in the newest generation that has it. */
export async function numbered(store: BackupStore, number: number): Promise<Position> {
  const names = [...(await store.list(roundFolder(number))).keys()].sort();
  return names.map(positionOf).findLast((each) => each?.number === number) ?? assert.fail(`no round ${number}`);
}

/** A `Scene` with a continuous backup, whose rounds and bases a test takes one by one. It also has the topic `t`. */
export class RoundsScene {
  readonly scene: Scene;
  readonly store: MemoryStore;
  readonly admin: Admin;
  readonly source: Cutter;
  readonly warnings: string[] = [];
  private writer: RoundWriter | null = null;

  private constructor(scene: Scene, admin: Admin) {
    this.scene = scene;
    this.store = scene.store;
    this.admin = admin;
    this.source = new Cutter(admin, 10_000);
  }

  static async start(configs?: Record<string, string>, replicas = [1], properties = {}): Promise<RoundsScene> {
    const scene = await Scene.start({
      ...properties,
      "log.cleaner.backoff.ms": "100",
      "offsets.topic.num.partitions": "1",
      "transaction.state.log.num.partitions": "1",
    });
    await scene.create("t", configs, replicas);
    const admin = await scene.simulated.admin(async (first) => {
      const servers = (await first.metadata([])).brokers.map(({ host, port }) => `${host}:${port}`).join();
      return Admin.connect(servers, "backup", undefined, first.runtime);
    });
    return new RoundsScene(scene, admin);
  }

  /** Runs `work` while virtual time passes. */
  do<R>(work: (admin: Admin) => Promise<R>): Promise<R> {
    return this.scene.simulated.admin(() => work(this.admin));
  }

  /** Writes records such as `key=value`, or `key` for a tombstone, each in its own batch and compacted segment. */
  write(records: string, topic = "t", transaction?: ProducerTransaction): Promise<void> {
    return this.do(async (admin) => {
      for (const [key, value = null] of records.split(" ").map((each) => each.split("="))) {
        await this.scene.write(admin, topic, key, value, transaction);
        await admin.runtime.pause(300);
      }
    });
  }

  /** Gives the cleaner time for two cleanings. */
  compact(): Promise<void> {
    return this.scene.simulated.pass(8000);
  }

  deleteRecords(offset: number, name = "t"): Promise<unknown> {
    const request = { timeoutMs: 5000, topics: [{ name, partitions: [{ partitionIndex: 0, offset }] }] };
    return this.do(async (admin) => (await admin.broker(1)).call(Apis.DeleteRecords, request));
  }

  async timeline(): Promise<Timeline> {
    return Timeline.read(await Repository.open(this.store));
  }

  async nameOf(round: number): Promise<string> {
    return roundName(await numbered(this.store, round));
  }

  /** Replaces the writer, as after a kill. */
  async resume(): Promise<RoundWriter> {
    const { admin, source, warnings } = this;
    const persist = <R>(operation: () => Promise<R>): Promise<R> => operation();
    const context = { admin, source, intervalMs: 1000, persist, warn: (text: string) => void warnings.push(text) };
    this.writer = await RoundWriter.resume(context, await this.timeline());
    return this.writer;
  }

  /** Starts `holdfast backup run`, and waits for its first round. */
  async run(options: Partial<RunOptions> = {}): Promise<RunningBackup> {
    const { admin = this.admin, store = this.store } = options;
    const [said, written] = [[] as string[], [] as Round[]];
    const service = new Service(admin.runtime, (text) => said.push(text));
    const times = { intervalMs: 5000, baseIntervalMs: 86_400_000, keepMs: Number.POSITIVE_INFINITY };
    const { running } = await this.do(async () => {
      const first = new Promise<void>((resolve) => {
        options = { ...options, onRound: (round) => resolve(void written.push(round)) };
      });
      const source = new Cutter(admin, 10_000);
      const running = runBackup({ admin, baseAdmin: admin, source, store, service, ...times, ...options });
      await Promise.race([first, running]);
      return { running };
    });
    const stop = (): Promise<Round> =>
      this.do(() => {
        service.stop();
        return running;
      });
    return { said, written, stop };
  }

  /** Makes a base, calls `meanwhile` before it is adopted, and returns its first round. */
  async base(meanwhile?: () => Promise<unknown>): Promise<Round> {
    const fromRound = this.writer?.next ?? 1;
    const created = await this.do((admin) => createBackup(admin, this.store, { source: this.source, isBase: true }));
    await meanwhile?.();
    const writer = this.writer ?? (await this.resume());
    if (writer.base !== null) await this.do(() => writer.write(false));
    await this.do(() => writer.adopt({ ...created, fromRound }));
    return this.round();
  }

  async round(isLast = false): Promise<Round> {
    await this.scene.simulated.pass(10);
    return (await this.do(() => (this.writer as RoundWriter).write(isLast))) ?? assert.fail("nothing has changed");
  }

  /** Removes what `--keep-for` allows at a time that is `laterMs` from now. */
  async expire(keepMs: number, laterMs = 0): Promise<Removal> {
    const reason = { kind: "expiry", keepMs, nowMs: this.admin.runtime.wallMs() + laterMs } as const;
    return RepositoryWriter.locked(this.store, (await Repository.open(this.store)).clusterId, (writer) =>
      writer.remove(reason),
    );
  }

  /** Returns a restored topic in the notation of `write`, with its markers. */
  async restored(choice: Choice = {}, topic = "t"): Promise<string> {
    const timeline = await this.timeline();
    const cursor = new RecordCursor(SIM_CODECS.compression);
    const found: string[] = [];
    try {
      const backup = await openChosen(timeline, choice);
      await backup.readRestored(
        backup.manifest.logs.find((log) => log.topic === topic) ?? assert.fail(topic),
        (batch) => {
          for (cursor.reset(batch, 0); cursor.next();) {
            if (isControl(batch, 0))
              found.push(parseControlType(cursor.key) === ControlType.COMMIT ? "COMMIT" : "ABORT");
            else
              found.push(
                [cursor.key, cursor.value]
                  .flatMap((each) => (each === null ? [] : String(Buffer.from(each))))
                  .join("="),
              );
          }
        },
      );
    } catch (error) {
      throw await timeline.explain(error);
    }
    return found.join(" ");
  }
}
