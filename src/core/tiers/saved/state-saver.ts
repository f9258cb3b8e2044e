import { attempt, type Task } from "../../base/tasks.ts";
import { accessRulesOf } from "../../metadata/access/access-rules.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Work } from "../../ports/index.ts";
import { MAX_BATCH_BYTES } from "../../raft/raft-log.ts";
import type { Partition } from "../../replication/partition.ts";
import { removeState } from "../removals.ts";
import { TierError } from "../store-tasks.ts";
import type { TierContext } from "../tier-context.ts";
import { encodeReport, parseVersion, versionsIn } from "./format.ts";
import { InternalLog, SAVED_TOPICS } from "./internal-log.ts";
import { encodePortableMetadata } from "./portable-metadata.ts";
import { METADATA_FOLDER, type StateWriter } from "./state-writer.ts";

const IMAGE_PARTS = [
  "features",
  "cluster",
  "topics",
  "configs",
  "producerIds",
  "clientQuotas",
  "scram",
  "acls",
] as const;
const TOPIC_ID_LENGTH = 22;

/**
 * Saves what a recovery needs besides the tiered logs. In each round, a broker reports its replicas and saves
 * the internal logs that it leads. The unfenced broker with the lowest id also saves the metadata.
 */
export class StateSaver {
  /** Time at which the last round began that saved everything, in monotonic ms. */
  savedMs: number;
  private readonly context: TierContext;
  private readonly writer: StateWriter;
  private readonly logs = new Map<Partition, InternalLog>();
  /** The metadata that this broker saved last, its version, and the number of rounds since. */
  private metadata: { readonly image: MetadataImage; readonly version: string; rounds: number } | null = null;
  /** The work in progress, and the reason why each kind of work last failed. */
  private readonly running = new Set<string>();
  private readonly problems = new Map<string, string>();

  constructor(context: TierContext, writer: StateWriter) {
    this.context = context;
    this.writer = writer;
    this.savedMs = context.ports.clock.monotonicMs();
  }

  startRound(): void {
    // The report does not wait for the rest, because a recovery takes its absence as the cluster's end.
    this.start("report", this.report());
    this.start("state", this.saveState());
  }

  private start(kind: string, task: Task): void {
    const { stats, logger } = this.context;
    if (this.running.has(kind)) return;
    this.running.add(kind);
    const work = (): Work => ({ job: "upload of the state for a recovery" });
    this.context.runJob(task, work, (result) => {
      this.running.delete(kind);
      const reason = result instanceof TierError ? result.message : "";
      if (reason !== "") stats.taskErrors++;
      if (reason !== "" && ![...this.problems.values()].includes(reason))
        logger.warn("The state for a recovery could not be uploaded, and will be retried.", { reason });
      this.problems.set(kind, reason);
    });
  }

  private *report(): Task {
    const { ports, settings, host, owner } = this.context;
    yield* owner.confirm();
    const member = yield* owner.membership.renew();
    const logs = host.replicas.partitions().flatMap(({ log, topicId, index: partition, leaderEpoch }) => {
      return log === null ? [] : { topicId, partition, leaderEpoch, start: log.logStartOffset, end: log.highWatermark };
    });
    const intervalMs = Math.min(settings.number("remote.log.manager.task.interval.ms"), Number.MAX_SAFE_INTEGER);
    const report = encodeReport(ports.digest, {
      savedAt: Math.round(ports.clock.wallMs()),
      intervalMs,
      logs,
      ...member,
    });
    yield* this.writer.put(`brokers/${host.replicas.nodeId}`, report);
  }

  private *saveState(): Task {
    const { context } = this;
    const startedMs = context.ports.clock.monotonicMs();
    for (const [partition, { log, leaderEpoch }] of this.logs)
      if (partition.isRemoved || partition.log !== log || partition.leaderEpoch !== leaderEpoch)
        this.logs.delete(partition);
    yield* context.owner.confirm();
    const partitions = SAVED_TOPICS.flatMap((topic) => context.host.replicas.partitionsOf(topic));
    let failure: TierError | null = null;
    for (const task of [this.saveMetadata(), ...partitions.map((partition) => this.saveLog(partition))]) {
      const result = yield* attempt(task, TierError);
      if (result instanceof TierError) failure ??= result;
    }
    if (failure !== null) throw failure;
    this.savedMs = startedMs;
  }

  private *saveLog(partition: Partition | null | undefined): Task {
    const log = partition?.log;
    // A new leader's high watermark may be below records that its predecessor saved.
    if (log == null || !partition?.isActiveLeader || partition.epochStartOffset > log.highWatermark) return;
    let saved = this.logs.get(partition);
    if (saved?.log !== log || saved.leaderEpoch !== partition.leaderEpoch)
      saved = new InternalLog(this.context, log, partition.leaderEpoch);
    this.logs.set(partition, saved);
    yield* saved.save(this.writer);
  }

  private *saveMetadata(): Task {
    const { writer, context } = this;
    const { replicas } = context.host;
    const unfenced = [...replicas.image.cluster.brokers.values()].filter(({ fenced }) => !fenced);
    // Without a controller, the image may be older than the one that another broker has saved.
    if (Math.min(...unfenced.map(({ id }) => id)) !== replicas.nodeId || !replicas.options.hasController()) return;
    const [newest] = versionsIn(yield* writer.list(METADATA_FOLDER));
    const { image } = replicas;
    let { metadata } = this;
    if (
      metadata === null ||
      metadata.version !== newest ||
      IMAGE_PARTS.some((at) => metadata?.image[at] !== image[at])
    ) {
      const rules = accessRulesOf(context.host.configs.config);
      const batches = encodePortableMetadata(image, context.ports, { showsUsers: true, rules });
      if (batches.length > MAX_BATCH_BYTES)
        throw new TierError(`the metadata has ${batches.length} bytes, but a recovery can write ${MAX_BATCH_BYTES}`);
      const version = yield* writer.save(METADATA_FOLDER, { leaderEpoch: 0, start: 0, end: 0, epochs: [], batches });
      metadata = { image, version, rounds: 0 };
      this.metadata = metadata;
    }
    // The sweeps are repeated at doubling intervals, because a deleted topic's last write may arrive late.
    if (Number.isInteger(Math.log2(++metadata.rounds))) yield* this.sweep();
  }

  /** Removes the states of deleted topics. */
  private *sweep(): Task {
    const { writer, context } = this;
    for (const name of yield* writer.list("logs")) {
      const topicId = name.slice(0, TOPIC_ID_LENGTH);
      const offset = parseVersion(name.slice(name.indexOf("/") + 1).replace(/\.tmp$/, ""))?.metadataOffset;
      if (offset === undefined || context.host.replicas.image.topics.byId.has(topicId)) continue;
      const state = yield* writer.read(`logs/${name}`);
      const existed =
        state !== null && writer.isFormerOwners(state) ? null : { offset, epoch: state?.metadataEpoch ?? 0 };
      if (context.deletedTopics.fateOf(topicId, existed) === "deleted")
        yield* removeState(context, `logs/${name}`, { kind: "topic deleted", topicId, existed });
    }
  }
}
