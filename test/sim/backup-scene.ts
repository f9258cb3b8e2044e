import assert from "node:assert/strict";
import type { Admin } from "../../src/admin/admin.ts";
import type { ProducerTransaction } from "../../src/admin/records/producer-transaction.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { Backup } from "../../src/backup/backup.ts";
import { type CreateOptions, createBackup } from "../../src/backup/create.ts";
import { Repository } from "../../src/backup/repository.ts";
import { removeBackup } from "../../src/backup/repository-writer.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { SimStore } from "../../src/sim/tiers/sim-store.ts";
import { MemoryStore } from "../support/memory-store.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";
import { WITH_TIERS } from "./story/options.ts";

/** A simulated cluster with tiered storage, and its backups. The topic `orders` is on broker 1. */
export class Scene {
  readonly store = new MemoryStore();
  readonly simulated: SimulatedConsole;
  readonly remote: SimStore;

  private constructor(simulated: SimulatedConsole, remote: SimStore) {
    this.simulated = simulated;
    this.remote = remote;
  }

  static async start(more: Record<string, string> = {}): Promise<Scene> {
    const remotes: SimStore[] = [];
    const simulated = await SimulatedConsole.start(({ simulation }, properties) => {
      remotes[0] ??= new SimStore(simulation, new SeededRandom(1));
      return { tieredStorage: remotes[0].port, properties: { ...properties, ...WITH_TIERS, ...more } };
    });
    const scene = new Scene(simulated, remotes[0]);
    await scene.create("orders");
    await scene.send("orders", 3);
    return scene;
  }

  async create(
    name: string,
    configs: Record<string, string> = { "min.insync.replicas": "1" },
    replicas = [1],
  ): Promise<void> {
    const spec = { name, partitions: null, replicationFactor: null };
    await this.simulated.admin((admin) => createTopic(admin, spec, configs, false, [replicas]));
  }

  async send(topic: string, count: number): Promise<void> {
    for (let i = 0; i < count; i++)
      await this.simulated.route("/api/messages/send", { topic, partition: 0, value: "x".repeat(900) });
    // Closed segments of a tiered topic leave the disk in this time.
    await this.simulated.pass(topic === "archive" ? 10_000 : 0);
  }

  async write(
    admin: Admin,
    topic: string,
    key: string,
    value: string | null,
    transaction?: ProducerTransaction,
  ): Promise<void> {
    const sender = new RecordSender(admin, topic, await admin.runtime.recordPorts(), 0, { transaction });
    await sender.open();
    await sender.send([{ key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }]);
  }

  async backUp(options: CreateOptions = { keep: 1 }) {
    const created = await this.simulated.admin((admin) => createBackup(admin, this.store, options));
    return {
      ...created,
      kept: created.removals.flatMap(({ kept }) => kept.map(({ id, reason }) => `${id} ${reason}`)),
    };
  }

  /** Returns the ids of the backups, and asserts that each can be restored. */
  async intact(): Promise<number[]> {
    const ids = await (await Repository.open(this.store)).ids();
    for (const id of ids) assert.deepEqual(await (await Backup.open(this.store, id)).verify(), []);
    return ids;
  }

  async remove(id: number): Promise<void> {
    await removeBackup(await Repository.open(this.store), id);
  }
}
