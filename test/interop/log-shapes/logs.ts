import assert from "node:assert/strict";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Admin } from "../../../src/admin/admin.ts";
import { recordPorts } from "../../../src/admin/client/record-ports.ts";
import { alterConfigs, describeConfigs } from "../../../src/admin/configs.ts";
import { deleteRecords } from "../../../src/admin/records/delete-records.ts";
import { deleteTopicAndWait } from "../../../src/admin/topics/topics.ts";
import { listUndoable, restoreKept, type UndoEntry } from "../../../src/admin/undo.ts";
import { baseOffset, batchesIn } from "../../../src/core/protocol/records/batch.ts";
import { type ClusterOptions, Holdfast } from "../../../src/index.ts";
import { engine, isStrict, until } from "../../support/cluster.ts";
import type { CommandLine } from "../../support/command-line.ts";
import { chooseKafkaJvm } from "../../support/kafka-jvm.ts";
import { EAGER_TIERS, kafkaDirectoryStore } from "../../support/tiered-storage.ts";
import { History, LIMIT_MS, SEGMENT_MS, type Written } from "./history.ts";
import type { Shape, Treatment } from "./shapes.ts";

/** A topic that has one of the shapes. */
export interface ShapedLog {
  readonly shape: Shape;
  readonly topic: string;
  /** The records that the log has from the offset at which the clients begin. */
  readonly records: Written[];
  /** The last stable offset, if a transaction is open; otherwise infinity. */
  stableEnd: number;
}

const PROPERTIES = {
  "group.share.max.record.lock.duration.ms": "3600000",
  "group.share.record.lock.duration.ms": "3600000",
  "log.cleaner.backoff.ms": "200",
  "log.cleaner.dedupe.buffer.size": "4194304",
  "log.message.timestamp.after.max.ms": String(1000 * SEGMENT_MS),
  "offsets.topic.num.partitions": "1",
  "share.coordinator.state.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
};
const SKIPPED_MS = 60_000;

/** One broker with a topic for each shape. */
export class ShapedBroker {
  readonly logs: ShapedLog[] = [];
  readonly cluster: Holdfast;
  admin: Admin;
  private readonly cli: CommandLine;
  private readonly histories = new Map<Shape, History>();

  private constructor(cluster: Holdfast, admin: Admin, cli: CommandLine) {
    this.cluster = cluster;
    this.admin = admin;
    this.cli = cli;
  }

  static async start(cli: CommandLine): Promise<ShapedBroker> {
    if (engine === "kafka") await chooseKafkaJvm();
    await mkdir(join(cli.scratch, "remote"));
    const properties = {
      ...EAGER_TIERS,
      ...(engine === "kafka" ? await kafkaDirectoryStore() : {}),
      "holdfast.undo.window.ms": String(SEGMENT_MS),
      "rsm.config.dir": join(cli.scratch, "remote"),
      "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
      "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
      "rlmm.config.remote.log.metadata.topic.min.isr": "1",
    };
    return ShapedBroker.open(cli, "data", { properties });
  }

  /** Only a broker in this process can skip time, and it has no tiered storage. */
  static startInProcess(cli: CommandLine): Promise<ShapedBroker> {
    return ShapedBroker.open(cli, "in-process", { mode: "in-process" });
  }

  private static async open(cli: CommandLine, folder: string, options: ClusterOptions = {}): Promise<ShapedBroker> {
    const cluster = await Holdfast.start({
      ...{ engine, strict: isStrict, brokers: 1, mode: "processes", dataDir: join(cli.scratch, folder) },
      ...options,
      properties: { ...PROPERTIES, ...options.properties },
    });
    return new ShapedBroker(cluster, await Admin.connect(cluster.bootstrapServers), cli);
  }

  async stop(): Promise<void> {
    this.admin.close();
    await this.cluster.stop();
  }

  async write(shapes: readonly Shape[]): Promise<void> {
    const ports = await recordPorts();
    for (const shape of shapes) this.histories.set(shape, new History(this.admin, ports, shape.name));
    await this.each(null, async (shape, history) => {
      await this.cluster.createTopic({ name: shape.name, configs: configsOf(shape) });
      await history.write(shape.history, shape.codec);
    });
    await this.each("compact", (shape, history) => this.untilCompacted(shape, history));
    await this.each("expire", (shape, history) => this.expire(shape, history));
    await this.each("delete-records", (shape) => this.deleteStart(shape));
    await this.each("offload", (shape) => this.offload(shape));
    await this.each("undo-deletion", async (shape, history) => {
      await deleteTopicAndWait(this.admin, shape.name);
      await this.undo(history);
    });
    await this.each("undo-records", async (shape, history) => {
      await this.alter(shape, { "cleanup.policy": "compact,delete" });
      await this.deleteStart(shape);
      await this.undo(history);
    });
    await this.restartAndRepair();
    await this.each(null, async (shape, history) => history.write(shape.later ?? "|"));
    if (shapes.some(({ treatments }) => treatments?.includes("skip-time")))
      await this.cluster.advance({ seconds: SKIPPED_MS / 1000 });
    await this.each("skip-time", (shape, history) => this.untilCompacted(shape, history));
  }

  /** Returns a broker that was restored from a backup of this one. It has the shapes without open transactions. */
  async restore(): Promise<ShapedBroker> {
    const { cli } = this;
    const backups = join(cli.scratch, "backups");
    await cli.out("backup", "create", backups, "--bootstrap-server", this.cluster.bootstrapServers);
    await cli.out("backup", "restore", backups, "--data-dir", join(cli.scratch, "restored"));
    const restored = await ShapedBroker.open(cli, "restored");
    const ports = await recordPorts();
    for (const [shape, { topic, written }] of this.histories) {
      if (shape.openAt !== undefined) continue;
      const history = new History(restored.admin, ports, topic);
      history.written.push(...written);
      restored.histories.set(shape, history);
    }
    return restored;
  }

  /** Aborts the open transactions, and appends a last record to each log. */
  async finish(): Promise<void> {
    await this.each(null, (shape, history) => history.write(shape.openAt === undefined ? "last" : "T~ last"));
    for (const log of this.logs) {
      log.records.push(this.histories.get(log.shape)?.written.at(-1) as Written);
      log.stableEnd = Number.POSITIVE_INFINITY;
    }
  }

  /** Asserts that each log has its shape, and fills `logs`. */
  async listLogs(): Promise<void> {
    const layouts: Record<string, string>[] = [{}, {}];
    for (const [shape, history] of this.histories) {
      const { layout, offsets } = await history.stored(startOf(shape));
      layouts[0][shape.name] = comparable(layout);
      layouts[1][shape.name] = comparable(shape.stored);
      const records = history.written.filter(({ offset }) => offsets.has(offset) && offset >= (shape.from ?? 0));
      this.logs.push({ shape, topic: history.topic, records, stableEnd: shape.openAt ?? Number.POSITIVE_INFINITY });
    }
    assert.deepEqual(layouts[0], layouts[1]);
  }

  private async each(treatment: Treatment | null, work: (shape: Shape, history: History) => Promise<void>) {
    const chosen = [...this.histories].filter(
      ([{ treatments }]) => treatment === null || treatments?.includes(treatment),
    );
    const results = await Promise.allSettled(chosen.map(([shape, history]) => work(shape, history)));
    const failures = results.flatMap((result) => (result.status === "rejected" ? String(result.reason) : []));
    assert.ok(failures.length === 0, failures.join("\n"));
  }

  private folderOf(topic: string): string {
    return join(this.cli.scratch, "data", "broker-1", `${topic}-0`);
  }

  private async alter({ name }: Shape, configs: Record<string, string>): Promise<void> {
    const changes = Object.entries(configs).map(([config, value]) => ({ name: config, value }));
    await alterConfigs(this.admin, { type: "topic", name }, changes);
    // Apache Kafka and a strict broker respond before they have applied a change.
    await until(`${name} has its new configs`, LIMIT_MS, async () => {
      const found = await describeConfigs(this.admin, { type: "topic", name });
      return changes.every((change) => found.some((each) => each.name === change.name && each.value === change.value));
    });
  }

  private expire(shape: Shape, history: History): Promise<void> {
    return until(`${shape.name} has expired`, LIMIT_MS, async () => {
      const { layout } = await history.stored(0);
      const isDone = comparable(layout) === comparable(shape.stored);
      if (!isDone && !layout.endsWith("z z z")) await history.write("| z");
      assert.ok(isDone, layout);
      return true;
    });
  }

  private untilCompacted(shape: Shape, history: History): Promise<void> {
    return until(`${shape.name} is compacted`, LIMIT_MS, async () => {
      const { layout } = await history.stored(0);
      assert.equal(comparable(layout), comparable(shape.compacted ?? shape.stored));
      return true;
    });
  }

  private deleteStart({ name: topic, start = 0 }: Shape): Promise<void> {
    return deleteRecords(this.admin, [{ topic, partition: 0, start: 0, before: start }]);
  }

  private async offload(shape: Shape): Promise<void> {
    await this.alter(shape, { "cleanup.policy": "delete" });
    await this.alter(shape, { "remote.storage.enable": "true", "local.retention.bytes": "1" });
    await until(`${shape.name} has only one local segment`, LIMIT_MS, async () => {
      const names = await readdir(this.folderOf(shape.name));
      return names.filter((name) => name.endsWith(".log")).length === 1;
    });
  }

  private async undo(history: History): Promise<void> {
    let entry: UndoEntry | undefined;
    await until(`${history.topic} can be restored`, LIMIT_MS, async () => {
      entry = (await listUndoable(this.admin)).entries.find(({ topic }) => topic === history.topic);
      return entry !== undefined;
    });
    history.topic = (await restoreKept(this.admin, entry as UndoEntry)).topic;
  }

  /** The restart also starts a leader epoch, and makes the broker read from its files. */
  private async restartAndRepair(): Promise<void> {
    const broker = this.cluster.broker(1);
    await broker.stop();
    for (const { name: topic, lost = [] } of this.histories.keys())
      for (const offset of lost) await damage(this.folderOf(topic), offset);
    await broker.restart();
    await this.each("repair", async (shape, history) => {
      for (const offset of shape.lost ?? []) await history.stored(offset);
    });
    if (![...this.histories.keys()].some(({ lost }) => lost !== undefined)) return;
    await until("the damaged batches are given up", LIMIT_MS, async () => {
      await this.cli.out("recover", "--yes", "--bootstrap-server", this.cluster.bootstrapServers);
      await this.each("repair", async (_, history) => assert.doesNotMatch((await history.stored(0)).layout, /\?/));
      return true;
    });
  }
}

/** Inverts the last byte of a batch, because a single flipped bit would be corrected. */
async function damage(folder: string, offset: number): Promise<void> {
  for (const name of (await readdir(folder)).filter((each) => each.endsWith(".log"))) {
    const bytes = await readFile(join(folder, name));
    const batch = [...batchesIn(bytes)].find((each) => baseOffset(each, 0) === offset);
    if (batch === undefined) continue;
    batch[batch.length - 1] ^= 0xff;
    await writeFile(join(folder, name), bytes);
  }
}

function configsOf({ treatments = [], isSplit }: Shape): Record<string, string> {
  const skipsTime = treatments.includes("skip-time");
  const forgets = skipsTime || treatments.includes("expire");
  const compaction = {
    "cleanup.policy": "compact",
    "min.cleanable.dirty.ratio": "0",
    ...(forgets && { "delete.retention.ms": "1" }),
  };
  return {
    "segment.ms": String(skipsTime ? SKIPPED_MS / 2 : SEGMENT_MS),
    ...(isSplit && { "internal.segment.bytes": "5000" }),
    ...((forgets || treatments.includes("compact")) && compaction),
  };
}

function startOf({ treatments, start = 0 }: Shape): number {
  return treatments?.includes("delete-records") ? start : 0;
}

/** Apache Kafka keeps fewer empty batches, so only its records are compared. */
function comparable(layout: string): string {
  return engine === "kafka" ? layout.replace(/_ ?/g, "").trim() : layout;
}
