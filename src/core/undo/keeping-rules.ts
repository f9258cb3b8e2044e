import type { Uuid } from "../base/uuid.js";
import type { NodeConfig } from "../config/node-config.js";
import { topicSettings } from "../config/settings.js";
import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.js";
import { isInternalTopic } from "../metadata/coordinator-types.js";
import { ConfigResource, type MetadataImage } from "../metadata/image.js";
import { ImageConfigs } from "../metadata/image-configs.js";
import { type Deed, defaultsSubject, LIMIT_CONFIGS, readNote, UNDO_WINDOW } from "../metadata/undo-notes.js";
import type { Clock } from "../ports/index.js";
import { type SizeAndAge, sizeAndAgeOf } from "../storage/deletion/retention-limits.js";
import type { KeptState } from "../storage/kept/kept-copy.js";
import type { KeepingRules, KeptSource } from "../storage/kept/kept-source.js";
import type { LogConfig } from "../storage/log-config.js";
import type { LogContext } from "../storage/log-context.js";

/** Derives from the controller's notes what a broker keeps, and for how long. */
export class NotedRules implements KeepingRules {
  private readonly config: NodeConfig;
  private readonly configs: ImageConfigs;
  private readonly source: { readonly image: MetadataImage };
  private readonly logs: LogContext;
  private readonly majorityClock: Clock;

  constructor(config: NodeConfig, source: { readonly image: MetadataImage }, logs: LogContext, majorityClock: Clock) {
    this.config = config;
    this.configs = new ImageConfigs(config);
    this.source = source;
    this.logs = logs;
    this.majorityClock = majorityClock;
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
    return this.logs.isClockTrusted && !this.isHeld ? this.majorityClock.wallMs() : null;
  }

  private get isHeld(): boolean {
    return this.configs.isRetentionHeld(this.source.image);
  }

  purgedMs(topicId: Uuid): number {
    return readNote(this.source.image.configs.byResource, "purged", topicId)?.timeMs ?? 0;
  }

  isWanted({ kind, topicId }: KeptState): boolean {
    const { configs, topics } = this.source.image;
    if (readNote(configs.byResource, "deleted", topicId) !== null) return true;
    // A rebuilt quorum, which holds retention, may have forgotten the note.
    return (kind !== "deleted" && topics.byId.has(topicId)) || this.isHeld;
  }

  formerLimitsOf(log: KeptSource): (SizeAndAge & { readonly by: string }) | null {
    const now = sizeAndAgeOf(log.config);
    const wider = this.formerConfigsOf(log)
      .map(({ config, by }) => ({ ...sizeAndAgeOf(config), by }))
      .filter(
        ({ retentionMs, retentionBytes }) => retentionMs > now.retentionMs || retentionBytes > now.retentionBytes,
      );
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
  private formerConfigsOf({ topic, topicId }: KeptSource): (Deed & { readonly config: LogConfig })[] {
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
          return { timeMs, by, config: topicSettings(former.topic, former, this.config).log };
        });
    });
    return changes.sort((a, b) => a.timeMs - b.timeMs);
  }
}
