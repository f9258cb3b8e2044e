import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import type { Hono } from "hono";
import { recordPorts } from "../../admin/client/record-ports.ts";
import { committedOffsets } from "../../admin/groups/groups.ts";
import type { RecoveredPartition } from "../../backup/bucket/plan.ts";
import type { Recovery } from "../../backup/bucket/recovery.ts";
import { prepareRecovery } from "../../backup/bucket/takeover.ts";
import { restoreCluster } from "../../backup/restore.ts";
import { createTemporaryDirectory, removeTemporary } from "../../cluster/data-directory.ts";
import { LocalCluster, type LocalClusterOptions } from "../../cluster/local-cluster.ts";
import type { PartitionView } from "../../console/event.ts";
import type { ConsoleFeed } from "../../console/server/feed/feed.ts";
import { fetchPartitionView } from "../../console/server/partition-view.ts";
import type { Target } from "../../console/server/target.ts";
import { countOffsets } from "../../core/base/offset-ranges.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { GROUP_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { ConfigResource } from "../../core/metadata/image.ts";
import { decodeRecordKey, decodeRecordValue, recordTypeOf } from "../../core/protocol/coordinator-record.ts";
import { GroupRecords } from "../../core/protocol/group-records.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import { Failure } from "../../runtime/failure.ts";
import { DirectoryStore } from "../../runtime/tiers/directory-store.ts";

const STORE_CONFIG = "rsm.config.dir";
/** The brokers upload often, and have few internal partitions to save, so that the learner need not wait. */
const PROPERTIES = {
  "remote.log.storage.system.enable": "true",
  "remote.log.manager.task.interval.ms": "300",
  "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
  "offsets.topic.num.partitions": "1",
};
const TIMEOUT_MS = 60_000;
const POLL_MS = 150;

/** A chapter's topic, whose only partition is 0, and the group that reads it. */
interface Subject {
  readonly topic: string;
  readonly group: string;
}

/** What a recovery finds in the store. */
interface Contents extends Pick<RecoveredPartition, "end" | "missing"> {
  /** The group's committed offset; null if the store has none. */
  readonly position: number | null;
  readonly segmentMs: number;
}

/** A temporary cluster with a remote store in a directory of its own, from which it can be recovered. */
export class StoreCluster {
  readonly cluster: LocalCluster;
  private readonly directory: string;

  private constructor(cluster: LocalCluster, directory: string) {
    this.cluster = cluster;
    this.directory = directory;
  }

  static async start(options: LocalClusterOptions): Promise<StoreCluster> {
    const directory = await createTemporaryDirectory(() => undefined);
    try {
      const store = join(directory, "store");
      await mkdir(store);
      const properties = { ...PROPERTIES, [STORE_CONFIG]: store };
      // Apache Kafka's brokers upload no state for a recovery.
      const cluster = await LocalCluster.start({ ...options, engine: "holdfast", properties });
      cluster.guardian.removeDirectory(directory);
      return new StoreCluster(cluster, directory);
    } catch (error) {
      await removeTemporary(directory);
      throw error;
    }
  }

  /** Deletes the store. The brokers must have stopped. */
  deleteStore(): Promise<void> {
    return removeTemporary(this.directory);
  }

  /** Adds the routes that wait for uploads and recover the cluster. Each publishes a `store` event. */
  addRoutes(app: Hono, target: Target, feed: ConsoleFeed): void {
    const publish = (topic: string, cause: string, { end, missing, ...rest }: Contents, view: PartitionView): void => {
      const detail = { ...rest, notUploaded: countOffsets(missing.filter(({ reason }) => reason === "not-uploaded")) };
      const state = { leader: view.leader ?? -1, epoch: view.epoch, isr: view.isr, hw: view.highWatermark };
      feed.add({ broker: -1, kind: "store", topic, partition: 0, offset: end, cause, ...state, detail });
    };
    app.post("/api/store/upload", async (context) => {
      const body = await context.req.json<Subject & { end: number }>();
      const subject = parseSubject(body);
      if (!Number.isInteger(body.end)) throw new Failure(`\`end\` must be an offset, not ${JSON.stringify(body.end)}.`);
      const view = await target.ask((admin) => fetchPartitionView(admin, subject.topic, 0));
      const contents = await this.awaitUpload(target, subject, body.end, view.highWatermark);
      publish(subject.topic, "uploaded", contents, view);
      return context.json(contents);
    });
    app.post("/api/store/recover", async (context) => {
      const subject = parseSubject(await context.req.json<Subject>());
      const contents = await this.recover(subject);
      // The brokers may elect the leader before their event streams are connected, so the event includes it.
      const view = await poll(target, async () => {
        const found = await target.ask((admin) => fetchPartitionView(admin, subject.topic, 0));
        if (found.highWatermark >= 0 && found.isr.length === found.replicas.length) return found;
        throw new Failure(`The replicas of ${subject.topic} are not in sync.`);
      });
      publish(subject.topic, "recovered", contents, view);
      return context.json(contents);
    });
  }

  /** Waits until the store has the records before `end`, the group's position, and a report of the high watermark. */
  private async awaitUpload(target: Target, subject: Subject, end: number, highWatermark: number): Promise<Contents> {
    const { topic, group } = subject;
    const positions = await target.ask((admin) => committedOffsets(admin, group));
    const position = positions.get(nameOf({ topic, partition: 0 })) ?? null;
    return poll(target, async () => {
      const found = await contentsOf(await this.plan(true), subject);
      const reportedEnd = found.end + countOffsets(found.missing);
      if (found.end >= end && reportedEnd >= highWatermark && found.position === position) return found;
      throw new Failure(`The upload of ${topic} has not finished.`, "Start the chapter again.");
    });
  }

  /** Does what `holdfast recover --from-bucket` does, and starts the brokers on the new directories. */
  private async recover(subject: Subject): Promise<Contents> {
    const { cluster } = this;
    if (cluster.brokers.some(({ isUp }) => isUp))
      throw new Failure("A cluster can only be recovered while all its brokers are down.", "Kill them first.");
    const recovery = await this.plan(false);
    const contents = await contentsOf(recovery, subject);
    const { recoveredClusterId } = recovery.plan;
    const directory = join(cluster.plan.directory, `recovered-${recoveredClusterId}`);
    await restoreCluster(recovery, directory);
    await cluster.startFrom(directory, recoveredClusterId);
    return contents;
  }

  private plan(isDryRun: boolean): Promise<Recovery> {
    const store = new DirectoryStore(this.cluster.plan.properties[STORE_CONFIG], STORE_CONFIG);
    // The command watches the store for running brokers. Their supervisor already knows that there are none.
    return prepareRecovery(store, { nodeId: null, isDryRun, pause: () => Promise.resolve() });
  }
}

function parseSubject({ topic, group }: Subject): Subject {
  if (typeof topic === "string" && typeof group === "string") return { topic, group };
  throw new Failure("`topic` and `group` must be strings.");
}

async function contentsOf(recovery: Recovery, subject: Subject): Promise<Contents> {
  const { topic } = subject;
  const found = recovery.plan.partitions.find((each) => each.topic === topic);
  if (found === undefined) throw new Failure(`The store has no topic ${topic}.`);
  const segmentMs = Number(recovery.image.configs.of(ConfigResource.topic, topic).get("segment.ms"));
  return { end: found.end, missing: found.missing, position: await positionIn(recovery, subject), segmentMs };
}

/** Returns the committed offset that a recovery would write for the group, or null. */
async function positionIn(recovery: Recovery, subject: Subject): Promise<number | null> {
  const { OffsetCommit } = GroupRecords;
  const cursor = new RecordCursor((await recordPorts()).compression);
  let position: number | null = null;
  for (const log of recovery.manifest.logs.filter(({ topic }) => topic === GROUP_COORDINATOR.topic)) {
    await recovery.readRestored(log, (batch) => {
      for (cursor.reset(batch, 0); cursor.next();) {
        const { key, value } = cursor;
        if (key === null || value === null || recordTypeOf(key) !== OffsetCommit.type) continue;
        const { group, topic } = decodeRecordKey(OffsetCommit, key);
        if (group === subject.group && topic === subject.topic)
          position = decodeRecordValue(OffsetCommit, value).value.offset;
      }
    });
  }
  return position;
}

/** Repeats `attempt` while it throws a `Failure`. Throws the last one after the timeout, or once the target is closed. */
async function poll<T>({ runtime, onClose }: Target, attempt: () => Promise<T>): Promise<T> {
  let deadline = runtime.wallMs() + TIMEOUT_MS;
  const giveUp = (): void => {
    deadline = 0;
  };
  onClose.add(giveUp);
  try {
    for (; ; await runtime.pause(POLL_MS)) {
      try {
        return await attempt();
      } catch (error) {
        if (!(error instanceof Failure) || runtime.wallMs() > deadline) throw error;
      }
    }
  } finally {
    onClose.delete(giveUp);
  }
}
