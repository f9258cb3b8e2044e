import assert from "node:assert/strict";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { electLeaders } from "../../src/admin/topics/elections.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic, describeTopics } from "../../src/admin/topics/topics.ts";
import { metaProperties, newUuid } from "../../src/cluster/engines/meta-properties.ts";
import { corruptLog } from "../../src/cluster/faults/corrupt-log.ts";
import type { CorruptionSpec } from "../../src/cluster/faults/corruption.ts";
import { produceRecords, readRecords } from "../../src/embedded/records.ts";
import { NodeDisk } from "../../src/runtime/disk/disk.ts";
import { FAULTS_VARIABLE } from "../../src/runtime/faults/fault-state.ts";
import { leaderOf, until, untilInSync, withAdmin } from "./cluster.ts";
import { freePorts, NodeGroup } from "./node-group.ts";

export const TOPIC = "orders";
export const NODES = [1, 2, 3];
/** Number of records in a segment. Each batch has ten records of 10 KB. */
export const SEGMENT_RECORDS = 100;
const BATCH_RECORDS = 10;
const READY = /The node is ready\./;
const LIMIT_MS = 30_000;
/** Time in which two running nodes would form a quorum, if they were going to, in ms. */
const ELECTION_MS = 3_000;

function valueAt(offset: number): string {
  return `record ${offset} `.padEnd(10_000, ".");
}

interface NodeOptions {
  /** Names of each node's log directories. */
  readonly directoryNames?: readonly string[];
  readonly properties?: Readonly<Record<string, string>>;
}

/** Three `serve` nodes with one replicated partition, whose files a test damages. */
export class DamagedNodes implements AsyncDisposable {
  private readonly group: NodeGroup;
  private readonly directoryNames: readonly string[];
  /** Number of acknowledged records. */
  private count = 0;

  private constructor(group: NodeGroup, directoryNames: readonly string[]) {
    this.group = group;
    this.directoryNames = directoryNames;
  }

  static async start({ directoryNames = ["node"], properties = {} }: NodeOptions = {}): Promise<DamagedNodes> {
    const { brokers, controllers } = await freePorts(NODES.length);
    const specs = NODES.map((id) => ({
      id,
      port: brokers[id - 1],
      properties: {
        "process.roles": "broker,controller",
        "controller.quorum.voters": NODES.map((each) => `${each}@127.0.0.1:${controllers[each - 1]}`).join(),
        "controller.listener.names": "CONTROLLER",
        listeners: `PLAINTEXT://127.0.0.1:${brokers[id - 1]},CONTROLLER://127.0.0.1:${controllers[id - 1]}`,
        "log.dirs": directoryNames.map((name) => `$DIR/${name}-${id}`).join(),
        "broker.session.timeout.ms": "3000",
        "broker.heartbeat.interval.ms": "250",
        ...properties,
      },
    }));
    const nodes = new DamagedNodes(await NodeGroup.make(specs), directoryNames);
    for (const id of NODES) nodes.format(id);
    await nodes.group.start();
    return nodes;
  }

  directoriesOf(id: number): string[] {
    return this.directoryNames.map((name) => join(this.group.directory, `${name}-${id}`));
  }

  /** Returns the log directory that holds the partition on a node. */
  directoryOf(id: number): string {
    const directories = this.directoriesOf(id);
    return directories.find((each) => existsSync(join(each, `${TOPIC}-0`))) ?? directories[0];
  }

  /** Formats a node's directories like `holdfast format`, but without starting a process. */
  format(id: number): void {
    for (const directory of this.directoriesOf(id)) {
      mkdirSync(directory, { recursive: true });
      writeFileSync(join(directory, "meta.properties"), metaProperties(this.group.clusterId, id, newUuid()));
    }
  }

  /** Starts the nodes, and waits until each of them serves clients. */
  async startAndServe(...ids: number[]): Promise<void> {
    await this.launch(...ids);
    await this.untilServing(ids);
  }

  /** Starts the nodes with new log files, without waiting for them. */
  async launch(...ids: number[]): Promise<void> {
    for (const id of ids) rmSync(this.group.node(id).plan.logFile);
    await Promise.all(ids.map((id) => this.group.node(id).start()));
  }

  untilServing(ids: readonly number[]): Promise<void> {
    return this.untilLogged(ids, READY, LIMIT_MS);
  }

  untilInSync(): Promise<void> {
    return untilInSync(this.group, TOPIC, LIMIT_MS);
  }

  /**
   * Starts two nodes, and gives them the chance to elect a controller and serve. They may instead
   * wait for the third node, so neither outcome is required.
   */
  async startWithoutThird(...ids: number[]): Promise<void> {
    await this.launch(...ids);
    await this.untilLogged(ids, /Joining the metadata quorum\./, LIMIT_MS);
    await this.untilLogged(ids, READY, ELECTION_MS).catch(() => undefined);
  }

  private async untilLogged(ids: readonly number[], pattern: RegExp, limitMs: number): Promise<void> {
    await Promise.all(ids.map((id) => this.group.untilLogged(id, pattern, limitMs)));
  }

  /** Stops the nodes cleanly, one after the other. */
  async stop(...ids: number[]): Promise<void> {
    for (const id of ids) await this.group.node(id).stop();
  }

  /** Copies a running node's directory like `cp -a`. Returns a function that puts the copy back. */
  backUp(id: number): () => void {
    const directory = this.directoryOf(id);
    const options = { recursive: true, preserveTimestamps: true };
    const resume = this.group.node(id).pause();
    cpSync(directory, `${directory}.backup`, options);
    resume();
    return () => {
      rmSync(directory, { recursive: true });
      cpSync(`${directory}.backup`, directory, options);
    };
  }

  /** Kills all nodes at the same moment. At their next start, they see another boot id. */
  async reboot(): Promise<void> {
    for (const node of this.group.nodes) {
      node.pause();
      node.environment[FAULTS_VARIABLE] = JSON.stringify({ token: newUuid().repeat(2), powerLosses: 1 });
    }
    await Promise.all(this.group.nodes.map((node) => node.kill()));
  }

  async createTopic(name = TOPIC): Promise<void> {
    const configs = { "segment.bytes": "1048576" };
    await withAdmin(this.group, (admin) => createTopic(admin, parseTopicSpec(`${name}:1:3`), configs, false));
  }

  /** Creates the topic with three segments. Returns its leader, followed by its followers. */
  async fill(): Promise<number[]> {
    await this.untilServing(NODES);
    await this.createTopic();
    await this.untilInSync();
    await this.produce(2.5 * SEGMENT_RECORDS);
    const leader = await leaderOf(this.group, TOPIC);
    return [leader, ...NODES.filter((id) => id !== leader)];
  }

  async produce(count: number): Promise<void> {
    await withAdmin(this.group, async (admin) => {
      for (const end = this.count + count; this.count < end; this.count += BATCH_RECORDS) {
        const values = Array.from({ length: BATCH_RECORDS }, (_, index) => valueAt(this.count + index));
        await produceRecords(admin, TOPIC, values, {});
      }
    });
  }

  async corrupt(id: number, spec: Omit<CorruptionSpec, "topic">): Promise<void> {
    await corruptLog(new NodeDisk(), id, this.directoryOf(id), { ...spec, topic: TOPIC });
  }

  /** Returns the paths of the partition's segment files on a node, oldest first. */
  segmentsOf(id: number, topic = TOPIC): string[] {
    const folder = join(this.directoryOf(id), `${topic}-0`);
    const names = readdirSync(folder).filter((name) => name.endsWith(".log"));
    return names.sort().map((name) => join(folder, name));
  }

  /** Makes the preferred replica the leader again, as the controller would after a few minutes. */
  async electPreferred(): Promise<void> {
    await until("the preferred replica leads", LIMIT_MS, () =>
      withAdmin(this.group, async (admin) => {
        const [{ leader, replicas }] = (await describeTopics(admin, [TOPIC]))[0].partitions;
        if (leader !== replicas[0]) await electLeaders(admin, "preferred", [{ topic: TOPIC, partition: 0 }]);
        return leader === replicas[0];
      }),
    );
  }

  /** Asserts that a consumer gets every acknowledged record, unchanged and at its offset. */
  async assertReadable(): Promise<void> {
    await until("the partition has a leader", LIMIT_MS, async () => (await leaderOf(this.group, TOPIC)) > 0);
    const records = await withAdmin(this.group, (admin) => readRecords(admin, TOPIC, {}));
    const intact = records.filter((record, index) => record.offset === index && record.text() === valueAt(index));
    assert.deepEqual({ read: records.length, intact: intact.length }, { read: this.count, intact: this.count });
  }

  /** Asserts that every record is readable, and that these nodes end with identical segments. */
  async assertRepaired(ids: readonly number[] = NODES): Promise<void> {
    if (ids.length === NODES.length) await this.untilInSync();
    await this.assertReadable();
    await until(`the nodes ${ids} have the same bytes`, LIMIT_MS, async () => {
      const [first, ...others] = ids.map((id) => Buffer.concat(this.segmentsOf(id).map((path) => readFileSync(path))));
      return others.every((bytes) => bytes.equals(first));
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.group.end();
  }
}
