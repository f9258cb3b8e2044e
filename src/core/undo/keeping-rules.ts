import { type Uuid, ZERO_UUID } from "../base/uuid.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { topicSettings } from "../config/settings.ts";
import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import { isInternalTopic } from "../metadata/coordinator-types.ts";
import { ConfigResource, type MetadataImage } from "../metadata/image.ts";
import { ImageConfigs } from "../metadata/image-configs.ts";
import {
  type Deed,
  defaultsSubject,
  LIMIT_CONFIGS,
  notesIn,
  readNote,
  restoresIn,
  UNDO_WINDOW,
} from "../metadata/undo-notes.ts";
import { type SizeAndAge, sizeAndAgeOf } from "../storage/deletion/retention-limits.ts";
import { METADATA_TOPIC } from "../storage/files/file-names.ts";
import type { KeepingRules, KeptSource } from "../storage/kept/kept-source.ts";
import type { LogConfig } from "../storage/log-config.ts";
import type { LogContext } from "../storage/log-context.ts";
import type { CopyFacts, TopicStanding } from "../storage/retained/fate.ts";
import type { StoredCopy } from "../storage/retained/retained-copy.ts";

/** The part of `ReplicaManager` that the rules use. */
interface Replicas {
  readonly image: MetadataImage;
  partitionById(topicId: Uuid, index: number): { readonly log: { readonly logStartOffset: number } | null } | null;
}

/** A log's config before a noted change. */
interface FormerConfig extends Deed {
  readonly config: LogConfig;
  readonly topicConfigs: ReadonlyMap<string, string>;
}

/** Derives from the controller's notes what a broker keeps, and for how long. */
export class NotedRules implements KeepingRules {
  private readonly config: NodeConfig;
  private readonly configs: ImageConfigs;
  private readonly source: Replicas;
  private readonly logs: LogContext;
  /** Returns the time by a majority of the clocks; null if it is not known. */
  private readonly agreedTimeMs: () => number | null;

  constructor(config: NodeConfig, source: Replicas, logs: LogContext, agreedTimeMs: () => number | null) {
    this.config = config;
    this.configs = new ImageConfigs(config);
    this.source = source;
    this.logs = logs;
    this.agreedTimeMs = agreedTimeMs;
  }

  get windowMs(): number {
    const { image } = this.source;
    // The controller's notes expire by the cluster's value, so no broker has one of its own.
    const value = Number(
      image.configs.of(ConfigResource.broker, "").get(UNDO_WINDOW) ?? this.config.number(UNDO_WINDOW),
    );
    return Math.min(value, Number.MAX_SAFE_INTEGER / 2 - 0.5);
  }

  nowMs(): number {
    return this.logs.retention.clock.wallMs();
  }

  expiryTimeMs(): number | null {
    return this.logs.isClockTrusted && !this.isHeld ? this.agreedTimeMs() : null;
  }

  private get isHeld(): boolean {
    return this.configs.isRetentionHeld(this.source.image);
  }

  purgedMs(topicId: Uuid): number {
    return readNote(this.source.image.configs.byResource, "purged", topicId)?.timeMs ?? 0;
  }

  isRestoring(): boolean {
    return restoresIn(this.source.image).size > 0;
  }

  factsOf(copy: StoredCopy): Pick<CopyFacts, "topic" | "isPurged" | "isHeld"> {
    const { isHeld } = this;
    if (copy.topic === METADATA_TOPIC) return { topic: "unknown", isPurged: false, isHeld };
    const topicId = copy.topicId === ZERO_UUID ? this.idByName(copy) : copy.topicId;
    const purgedMs = this.purgedMs(topicId);
    // A replica that was behind at the purge may have set the removed records aside since.
    const start = this.source.partitionById(topicId, copy.partition)?.log?.logStartOffset ?? 0;
    const hasRemoved = (copy.kind === "cut-tail" || copy.kind === "spare") && copy.fromOffset < start;
    const isPurged = purgedMs > (hasRemoved ? 0 : copy.purgedMs);
    return { topic: this.standingOf(topicId, copy.partition), isPurged, isHeld };
  }

  /** Returns the topic of a copy that has only its name. A live one comes first, because it may need the copy. */
  private idByName({ topic, purgedMs }: StoredCopy): Uuid {
    const { image } = this.source;
    const later = (kind: "deleted" | "purged"): Uuid | undefined =>
      [...notesIn(image, kind)].find(([, note]) => note.topic === topic && note.timeMs > purgedMs)?.[0];
    return image.topics.byName.get(topic)?.id ?? later("purged") ?? later("deleted") ?? ZERO_UUID;
  }

  private standingOf(topicId: Uuid, index: number): TopicStanding {
    const { configs, topics } = this.source.image;
    const topic = topics.byId.get(topicId);
    if (topic === undefined) {
      if (readNote(configs.byResource, "deleted", topicId) !== null) return "deleted";
      return readNote(configs.byResource, "purged", topicId) === null ? "absent" : "erased";
    }
    const partition = topic.partitions.at(index);
    const isHealthy = partition && partition.leader >= 0 && partition.isr.length === partition.replicas.length;
    return isHealthy ? "healthy" : "degraded";
  }

  formerLimitsOf(log: KeptSource): (SizeAndAge & { readonly by: string }) | null {
    const { topic, partition } = log;
    const { retention } = this.logs;
    // This broker's defaults may be wrong, so what any broker would have kept is kept.
    const wider = this.formerConfigsOf(log).flatMap(({ config, topicConfigs, by }) => {
      const widest = retention.widestLimitsOf({ topic, partition, config }, topicConfigs);
      const wasLowered =
        isWider(sizeAndAgeOf(config), sizeAndAgeOf(log.config)) || isWider(widest, retention.widestLimitsOf(log));
      return wasLowered ? [{ ...widest, by }] : [];
    });
    if (wider.length === 0) return null;
    return {
      retentionMs: Math.max(...wider.map(({ retentionMs }) => retentionMs)),
      retentionBytes: Math.max(...wider.map(({ retentionBytes }) => retentionBytes)),
      by: wider[wider.length - 1].by,
    };
  }

  compactedBy(log: KeptSource): string | null {
    return this.formerConfigsOf(log).findLast(({ config }) => !config.compact)?.by ?? null;
  }

  /** Returns the configs that the log had before each noted change, oldest first. */
  private formerConfigsOf({ topic, topicId }: KeptSource): FormerConfig[] {
    if (isInternalTopic(topic) || topic === REMOTE_METADATA_TOPIC) return [];
    const { configs } = this.source.image;
    const nodeId = String(this.config.nodeId);
    const current = {
      topic: configs.of(ConfigResource.topic, topic),
      cluster: configs.of(ConfigResource.broker, ""),
      broker: configs.of(ConfigResource.broker, nodeId),
    };
    const subjects = { topic: topicId, cluster: defaultsSubject(""), broker: defaultsSubject(nodeId) };
    const sinceMs = Math.max(this.purgedMs(topicId), (this.expiryTimeMs() ?? 0) - this.windowMs);
    const changes = (["topic", "cluster", "broker"] as const).flatMap((level) => {
      const names: readonly string[] = level === "topic" ? LIMIT_CONFIGS.topic : LIMIT_CONFIGS.broker;
      const noted = readNote(configs.byResource, "limits", subjects[level])?.changes ?? [];
      return noted
        .filter(({ timeMs }) => timeMs > sinceMs)
        .map(({ timeMs, by, values }) => {
          const others = [...current[level]].filter(([name]) => !names.includes(name));
          const former = { ...current, [level]: new Map([...others, ...Object.entries(values)]) };
          return {
            timeMs,
            by,
            topicConfigs: former.topic,
            config: topicSettings(former.topic, former, this.config).log,
          };
        });
    });
    return changes.sort((a, b) => a.timeMs - b.timeMs);
  }
}

function isWider(limits: SizeAndAge, other: SizeAndAge): boolean {
  return limits.retentionMs > other.retentionMs || limits.retentionBytes > other.retentionBytes;
}
