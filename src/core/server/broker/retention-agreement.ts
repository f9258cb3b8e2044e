import { majorityView } from "../../base/majority.ts";
import { agreedValue, GUARDED_CONFIGS, type Guard } from "../../config/guarded-configs.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { LogConfig } from "../../config/settings.ts";
import { fileTopicDefaults, type Overrides } from "../../config/settings.ts";
import { CLOCK_TOLERANCE_MS } from "../../metadata/controller/broker-clocks.ts";
import { ConfigResource, type MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import { readNote } from "../../metadata/undo-notes.ts";
import type { Ports } from "../../ports/index.ts";
import type {
  BrokerHeartbeatResponse,
  RetentionDefaults,
  Witness,
} from "../../protocol/messages/63-broker-heartbeat.ts";
import type { ValidationRules } from "../../protocol/records/validate.ts";
import {
  type RetainedLog,
  type RetentionLimits,
  type RetentionSource,
  type SizeAndAge,
  sizeAndAgeOf,
} from "../../storage/deletion/retention-limits.ts";
import { AgreedAppendRules, TIMESTAMP_TYPES } from "./agreed-append-rules.ts";
import { AgreedClock, CLOCK_SLACK_MS } from "./agreed-clock.ts";
import { electorateOf, judgesOf, MIN_JUDGES } from "./retention-judges.ts";

/** This broker's clocks when it sent a heartbeat. */
interface Question {
  readonly monotonicMs: number;
  readonly wallMs: number;
  readonly skippedMs: number;
}

/** The controller's response to a heartbeat. `witnesses` is null if the controller reports none. */
type Evidence = Question & Pick<BrokerHeartbeatResponse, "witnesses" | "committedOffset">;

/** The limits that one broker would apply. */
type Vote = RetentionDefaults & { readonly nowMs: number };

/**
 * Lets something expire only if this broker and a majority of the partition's replicas would delete
 * it. Such a majority includes a replica whose clock and configs are right.
 *
 * The evidence comes with each heartbeat response. It counts once this broker has applied the
 * metadata that was committed by then, and ages are measured at the time of that heartbeat. So a
 * broker that misses a later config change deletes only what had expired before the change.
 */
export class RetentionAgreement implements RetentionSource {
  /** Stamps records and offsets. If in doubt, it is late, so that they do not expire early. */
  readonly clock: AgreedClock;
  /** Moves ahead only with a majority. It stamps transactions, which a time in the future would keep open. */
  readonly majorityClock: AgreedClock;
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly configs: ImageConfigs;
  private readonly source: { readonly image: MetadataImage };
  private readonly adoption: { readonly isPending: boolean };
  /** Time after which evidence is too old, in ms. */
  private readonly maxAgeMs: number;
  /** Monotonic plus skipped time at which a configured `log.initial.task.delay.ms` ends. */
  private readonly delayEndMs: number;
  private readonly appendRules: AgreedAppendRules;
  private readonly defaultsInFile: RetentionDefaults;
  private question: Question | null = null;
  private evidence: Evidence | null = null;
  /** Newer evidence, whose metadata has not been applied yet. */
  private pending: Evidence | null = null;
  /** The configs in which other brokers differ, since when, and whether that was logged. */
  private difference = { text: "", sinceMs: 0, isLogged: true };

  constructor(
    ports: Ports,
    config: NodeConfig,
    source: { readonly image: MetadataImage },
    adoption: { readonly isPending: boolean } = { isPending: false },
  ) {
    const { clock } = ports;
    this.clock = new AgreedClock(clock, "later");
    this.majorityClock = new AgreedClock(clock, "earlier");
    this.ports = ports;
    this.config = config;
    this.configs = new ImageConfigs(config);
    this.source = source;
    this.adoption = adoption;
    this.maxAgeMs = Math.max(
      config.number("broker.session.timeout.ms"),
      2 * config.number("broker.heartbeat.interval.ms"),
    );
    this.defaultsInFile = this.defaultsFrom(fileTopicDefaults(config));
    this.appendRules = new AgreedAppendRules(this.maxAgeMs);
    const delayMs = config.properties.has("log.initial.task.delay.ms") ? config.number("log.initial.task.delay.ms") : 0;
    this.delayEndMs = clock.monotonicMs() + clock.skippedMs() + delayMs;
  }

  get isHeld(): boolean {
    const { image } = this.source;
    return image.offset < 0 || this.configs.isRetentionHeld(image);
  }

  /** Whether the evidence is recent, and includes every unfenced broker. */
  get isComplete(): boolean {
    const witnesses = this.currentEvidence()?.witnesses;
    if (witnesses === undefined || witnesses === null) return witnesses === null;
    const known = new Set([this.config.nodeId, ...witnesses.map(({ brokerId }) => brokerId)]);
    return [...this.source.image.cluster.brokers.values()].every(({ id, fenced }) => fenced || known.has(id));
  }

  /** Configs in which this broker has lastingly differed from the majority, or in which there is no majority. */
  get outvotedConfigs(): string[] {
    const others = defaultsOf(this.currentEvidence()?.witnesses);
    if (!this.difference.isLogged || this.difference.text === "") return [];
    const own = this.ownDefaults();
    const isOutvoted = (field: keyof RetentionDefaults): boolean =>
      majorityView([false, ...others.map((each) => each[field] !== own[field])]).upper > 0;
    return [...new Set(FIELDS.filter(isOutvoted).map((field) => GUARDS[field].name))];
  }

  /** Time by which a majority of the brokers' clocks is ahead of this one, in ms; 0 if that is tolerable. */
  get clockLagMs(): number {
    const lagMs = this.majorityClock.wallMs() - this.ports.clock.wallMs();
    return lagMs > CLOCK_TOLERANCE_MS ? lagMs : 0;
  }

  /** The time by which retained copies expire; null while this broker is the last of three or more. */
  get confirmedTimeMs(): number | null {
    const isAlone = (this.pending ?? this.evidence)?.witnesses?.length === 0;
    return isAlone && this.source.image.cluster.brokers.size >= MIN_JUDGES ? null : this.majorityClock.wallMs();
  }

  /** The defaults in this broker's file; null unless a dynamic config changes them. */
  get fileDefaults(): RetentionDefaults | null {
    const own = this.ownDefaults();
    return FIELDS.some((field) => this.defaultsInFile[field] !== own[field]) ? this.defaultsInFile : null;
  }

  /** Returns the configs to send in a heartbeat. */
  takeDefaults(): RetentionDefaults {
    const { clock } = this.ports;
    this.question = { monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs(), skippedMs: clock.skippedMs() };
    return this.ownDefaults();
  }

  onResponse({ witnesses, committedOffset, isFenced, quorumTimeMs }: BrokerHeartbeatResponse): void {
    if (this.question === null) return;
    const times = (witnesses ?? []).flatMap(({ defaults, timeMs }) => (defaults === null ? [] : timeMs));
    for (const clock of [this.clock, this.majorityClock]) clock.compareWith(times, quorumTimeMs);
    this.adoptPending();
    // The older evidence stays, because a broker that always lags a little would never reach the newest.
    this.pending ??= { ...this.question, witnesses, committedOffset };
    if (witnesses === null) return;
    const { brokers } = this.source.image.cluster;
    this.appendRules.compare(this.ownDefaults(), defaultsOf(witnesses), brokers.size, this.ports.clock.monotonicMs());
    if (!isFenced && this.source.image.offset >= committedOffset) this.warnOfDifferences(witnesses);
  }

  appendRulesOf({ topic, config }: RetainedLog): ValidationRules {
    if (!this.appendRules.isOutvoted) return config;
    const { image } = this.source;
    const own = image.configs.of(ConfigResource.broker, String(this.config.nodeId));
    return this.appendRules.apply(config, this.configs.topicOverrides(topic, image), own);
  }

  widestLimitsOf({ topic, config }: RetainedLog, topicConfigs?: ReadonlyMap<string, string>): SizeAndAge {
    const overrides = topicConfigs ?? this.configs.topicOverrides(topic, this.source.image);
    const others = defaultsOf((this.pending ?? this.evidence)?.witnesses);
    const all = [config, ...others.map((defaults) => withOverrides(defaults, overrides, config))].map(sizeAndAgeOf);
    return {
      retentionMs: Math.max(...all.map(({ retentionMs }) => retentionMs)),
      retentionBytes: Math.max(...all.map(({ retentionBytes }) => retentionBytes)),
    };
  }

  limitsOf({ topic, partition }: RetainedLog): RetentionLimits | null {
    const { image } = this.source;
    const evidence = this.currentEvidence();
    const { id: topicId = "", partitions } = image.topics.byName.get(topic) ?? {};
    const state = partitions?.[partition];
    if (evidence === null || state === undefined || this.isHeld || this.adoption.isPending) return null;
    if (readNote(image.configs.byResource, "restoring", topicId) !== null) return null;
    const { replicas } = state;
    const { log } = this.configs.valuesOf(topic, image);
    const configs = { ...this.ownDefaults(), ...log };
    const own = limitsFrom(configs, evidence.wallMs);
    const overrides = this.configs.topicOverrides(topic, image);
    const ownOverrides = image.configs.of(ConfigResource.broker, String(this.config.nodeId));
    const voteOf = (id: number): Vote | null => {
      const witness = evidence.witnesses?.find(({ brokerId }) => brokerId === id);
      // Apache Kafka and earlier releases report nothing, and would follow any leader.
      if (id === this.config.nodeId || evidence.witnesses === null || witness?.defaults === null) return own;
      if (witness === undefined) return null;
      // A default that the metadata sets for this broker is no mistake in its file, so only a replica may object.
      const defaults = withOverrides(witness.defaults, overrides, configs, replicas.includes(id) ? null : ownOverrides);
      return limitsFrom(defaults, witness.timeMs + evidence.skippedMs);
    };
    const judged = this.agreeOn(own, judgesOf(replicas, image.cluster.brokers.values()), voteOf);
    if (judged === null) return null;
    // The other judges have repeated such a default, which must not outvote a second replica.
    const hasOwnDefaults = FIELDS.some((field) => ownOverrides.has(GUARDS[field].name));
    const agreed = hasOwnDefaults ? this.agreeOn(judged, replicas, voteOf) : judged;
    if (agreed === null) return null;
    const limits = { ...agreed, nowMs: judged.nowMs };
    const { clock } = this.ports;
    if (clock.monotonicMs() + clock.skippedMs() >= this.delayEndMs) return limits;
    return { ...limits, retentionMs: Number.POSITIVE_INFINITY, retentionBytes: Number.POSITIVE_INFINITY };
  }

  /** Returns as much of `own` as a majority of the judges allows; null if too few of them have voted. */
  private agreeOn(own: Vote, judges: readonly number[], voteOf: (id: number) => Vote | null): Vote | null {
    const { brokers } = this.source.image.cluster;
    const ballots = judges.map(voteOf);
    const votes = ballots.filter((vote) => vote !== null);
    const isAwaiting = judges.some((id, at) => ballots[at] === null && brokers.get(id)?.fenced === false);
    const electorate = isAwaiting ? judges.length : electorateOf(judges.length, judges.length - votes.length);
    const times = votes.map(({ nowMs }) => nowMs);
    const { lower, hasMajority } = majorityView(times, electorate);
    if (!hasMajority) return null;
    const agreed = fromFields((field) => {
      const reports = votes.map((vote) => vote[field]);
      return agreedValue(GUARDS[field], own[field], reports, electorate);
    });
    return { ...agreed, nowMs: Math.abs(own.nowMs - lower) <= CLOCK_SLACK_MS ? own.nowMs : lower };
  }

  private adoptPending(): void {
    if (this.pending === null || this.source.image.offset < this.pending.committedOffset) return;
    this.evidence = this.pending;
    this.pending = null;
  }

  private currentEvidence(): Evidence | null {
    const { clock } = this.ports;
    this.adoptPending();
    const { evidence } = this;
    if (evidence?.skippedMs !== clock.skippedMs()) return null;
    return clock.monotonicMs() - evidence.monotonicMs <= this.maxAgeMs ? evidence : null;
  }

  private ownDefaults(): RetentionDefaults {
    return this.defaultsFrom(this.configs.topicDefaults(this.source.image).log);
  }

  private defaultsFrom(log: LogConfig): RetentionDefaults {
    const { config } = this;
    const bounded = (value: number): number => Math.min(value, Number.MAX_SAFE_INTEGER);
    return {
      delete: log.delete,
      compact: log.compact,
      retentionMs: bounded(log.retentionMs),
      retentionBytes: bounded(log.retentionBytes),
      minCompactionLagMs: bounded(log.minCompactionLagMs),
      deleteRetentionMs: bounded(log.deleteRetentionMs),
      offsetsRetentionMs: config.number("offsets.retention.minutes") * 60_000,
      transactionalIdExpirationMs: config.number("transactional.id.expiration.ms"),
      timestampType: TIMESTAMP_TYPES.indexOf(log.messageTimestampType),
    };
  }

  /** Logs a difference once it has lasted, because a cluster-wide change reaches the brokers in turn. */
  private warnOfDifferences(witnesses: readonly Witness[]): void {
    const own = this.ownDefaults();
    const differences = witnesses.flatMap(({ brokerId, defaults }) => {
      const names = FIELDS.filter((field) => defaults !== null && defaults[field] !== own[field]);
      return [...new Set(names.map((field) => `${GUARDS[field].name} on broker ${brokerId}`))];
    });
    const text = differences.sort().join(", ");
    const nowMs = this.ports.clock.monotonicMs();
    if (text !== this.difference.text) this.difference = { text, sinceMs: nowMs, isLogged: text === "" };
    if (this.difference.isLogged || nowMs - this.difference.sinceMs < this.maxAgeMs) return;
    this.difference.isLogged = true;
    const message =
      "Other brokers have other retention configs. Only what a majority of the replicas would delete expires.";
    this.ports.logger.warn(message, { differences: text });
  }
}

const GUARDS: Record<keyof RetentionDefaults, Guard> = GUARDED_CONFIGS.brokers;
const FIELDS = Object.keys(GUARDS) as (keyof RetentionDefaults)[];

function fromFields(valueFor: (field: keyof RetentionDefaults) => number | boolean): RetentionDefaults {
  const values: Partial<Record<keyof RetentionDefaults, number | boolean>> = {};
  for (const field of FIELDS) values[field] = valueFor(field);
  return values as RetentionDefaults;
}

/** Returns the defaults of the witnesses that have reported theirs. */
function defaultsOf(witnesses: readonly Witness[] | null | undefined): RetentionDefaults[] {
  return witnesses?.flatMap(({ defaults }) => defaults ?? []) ?? [];
}

/**
 * Returns another broker's configs for a topic. `values` are the topic's configs on this broker, which replace those
 * that the overrides of the topic or of a broker name.
 */
function withOverrides(
  defaults: RetentionDefaults,
  topic: Overrides,
  values: Partial<RetentionDefaults>,
  broker: Overrides | null = null,
): RetentionDefaults {
  const isOverridden = (guard: Guard): boolean => topic.has(guard.topic ?? "") || broker?.has(guard.name) === true;
  return fromFields((field) => (isOverridden(GUARDS[field]) ? values[field] : null) ?? defaults[field]);
}

function limitsFrom(configs: RetentionDefaults, nowMs: number): Vote {
  return { ...configs, ...sizeAndAgeOf(configs), nowMs };
}
