import assert from "node:assert/strict";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { Log } from "../../../src/core/storage/log.ts";
import type { Inode } from "../../../src/sim/disk/inode.ts";
import { readRecords } from "../../../src/sim/workload/records.ts";
import type { StoryCluster } from "../story/cluster.ts";
import type { Configs, StoryOptions } from "../story/options.ts";
import type { WriteOptions } from "../story/records.ts";
import { configChange, type Resource } from "../story/topics.ts";

/** One setting, and how a user would notice it. */
export interface Row {
  readonly name: string;
  /** The config of a topic is also changed through its cluster-wide default, if it has one. */
  readonly scope: "topic" | "broker" | "group" | "client-metrics" | "quota";
  readonly value: string | number;
  /** The value that undoes the change. By default, the setting is deleted. */
  readonly otherValue?: string;
  /** Configs that the topic has throughout. */
  readonly configs?: Configs;
  /** Cluster-wide configs that apply throughout. */
  readonly clusterConfigs?: Configs;
  readonly cluster?: StoryOptions;
  /** Writes the records that the observation needs, usually before the change. By default, there is one. */
  prepare?(scene: Scene): void;
  /** Returns whether broker 1 behaves as `value` requires. */
  isInEffect(scene: Scene): boolean;
}

/** A topic with one partition, and a group with the same name. */
export class Scene {
  readonly cluster: StoryCluster;
  readonly topic: string;

  constructor(cluster: StoryCluster, topic: string) {
    this.cluster = cluster;
    this.topic = topic;
  }

  get leaderLog(): Log {
    return this.cluster.log(this.cluster.leaderOf(this.topic, 2), this.topic);
  }

  /** Writes one record with the present time and always the same key. Returns the name of the error. */
  offer(bytes = 900, options: WriteOptions = {}): string {
    const { cluster, topic } = this;
    const broker = cluster.leaderOf(topic, 2);
    const defaults = { topic, broker, key: "key", timestamp: cluster.wallMs };
    return cluster.tryWrite("x".repeat(bytes), { ...defaults, ...options }).error;
  }

  fill(count: number, options: WriteOptions = {}): void {
    for (let i = 0; i < count; i++) assert.equal(this.offer(900, options), "NONE");
  }

  /** Writes a record, and returns its batch as a consumer gets it. */
  roundTrip(options?: WriteOptions): Uint8Array {
    const { cluster, topic } = this;
    const offset = cluster.log(1, topic).logEndOffset;
    this.fill(1, options);
    return cluster.fetch(offset, { topic }).records as Uint8Array;
  }

  /** Returns whether a consumer gets the record at `offset`. */
  has(offset: number): boolean {
    const { records } = this.cluster.fetch(offset, { topic: this.topic });
    return readRecords(records ?? new Uint8Array(0), [], offset).at(0)?.offset === offset;
  }

  /** Returns the partition's files on broker 1 whose names end with `suffix`. */
  files(suffix: string): Inode[] {
    const { cluster, topic } = this;
    const files = [...cluster.disk(1).filesBelow(cluster.log(1, topic).directory)];
    return files.filter(([path]) => path.endsWith(suffix)).map(([, file]) => file);
  }

  /** Returns whether `work` makes broker 1 begin a segment. */
  rolls(work: () => void): boolean {
    const before = this.files(".log").length;
    work();
    return this.files(".log").length > before;
  }

  /** Returns whether `condition` becomes true within `ms` of simulated time. */
  within(ms: number, condition: () => boolean): boolean {
    for (let left = ms; left > 0 && !condition(); left -= 500) this.cluster.run(500);
    return condition();
  }

  /** Changes a config through node 2. */
  alter(name: string, value: string | number | null, resource: Resource, resourceType?: number): void {
    const change = configChange({ [name]: value }, resource);
    const resources = [{ ...change, resourceType: resourceType ?? change.resourceType }];
    const [{ errorCode, errorMessage }] = this.cluster.request(2, Apis.IncrementalAlterConfigs, 1, {
      resources,
    }).responses;
    assert.equal(errorCode, 0, errorMessage ?? "");
  }
}
