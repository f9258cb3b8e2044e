import { randomUuid, type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { heapPart } from "../../config/memory/budget.ts";
import { ENTRY_BYTES } from "../../config/memory/state-kinds.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { ConfigResource, configKey, type MetadataImage } from "../../metadata/image.ts";
import { type CodecId, CompressionError, type Ports } from "../../ports/index.ts";
import type { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import { decompressRecords } from "../../protocol/records/compression.ts";
import type { Input } from "../../protocol/schema.ts";
import { textBytes } from "../../protocol/text.ts";
import type { ClientConnection, Request } from "../front/request.ts";
import { dataPoints, TooManyFieldsError } from "./otlp.ts";
import { collectSeries, MAX_CLIENT_SERIES, type Series } from "./series.ts";
import { type Requested, Subscriptions } from "./subscriptions.ts";

type GetRequest = Request<typeof Apis.GetTelemetrySubscriptions>;
type PushRequest = Request<typeof Apis.PushTelemetry>;

/** Number of clients above which the one with the oldest request is forgotten, as in Apache Kafka. */
const MAX_INSTANCES = 16_384;
/** Time for which a client is kept after its last request, in ms, unless it is connected and pushes less often. */
const MIN_EXPIRY_MS = 60_000;
const MISSED_PUSHES = 3;
const EXPIRY_CHECK_MS = 10_000;
const MAX_CLIENT_ID_CHARS = 200;
/** zstd, lz4, gzip and snappy, in Apache Kafka's order of preference. */
const CODECS: readonly CodecId[] = [4, 3, 1, 2];
const RESERVED_IDS: readonly Uuid[] = [ZERO_UUID, "AAAAAAAAAAAAAAAAAAAAAQ"];
/** Errors after which a client may request its subscription again at once. */
const STALE_SUBSCRIPTION: readonly number[] = [
  ErrorCode.UNKNOWN_SUBSCRIPTION_ID,
  ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
];

/** One running client that has metrics on this broker. */
export interface ReportingClient {
  readonly instanceId: Uuid;
  readonly clientId: string;
  /** The connection of its last request. */
  readonly connection: ClientConnection;
  readonly series: ReadonlyMap<string, Series>;
}

interface Instance extends ReportingClient, Requested {
  readonly subscriptionId: number;
  subscriptions: Subscriptions;
  connection: ClientConnection;
  series: ReadonlyMap<string, Series>;
  /** Monotonic times of the last request, and of the last accepted one of each API, in ms. */
  seenMs: number;
  subscribedMs: number;
  pushedMs: number;
  lastError: number;
  isTerminating: boolean;
}

/** Tells clients which metrics to push, and keeps their latest values (KIP-714; Kafka: ClientMetricsManager). */
export class ClientTelemetry {
  /** Number of series of all clients. */
  seriesCount = 0;
  /** Number of pushes that were not kept whole because of a limit. */
  truncatedPushes = 0;
  private readonly ports: Ports;
  private readonly maxBytes: number;
  private readonly maxInstances: number;
  private readonly maxSeries: number;
  /** The clients by instance id, in the order of their last requests. */
  private readonly instances = new Map<Uuid, Instance>();
  private subscriptions: Subscriptions | null = null;
  private nextExpiryMs = 0;

  constructor(ports: Ports, config: NodeConfig) {
    this.ports = ports;
    this.maxBytes = config.number("telemetry.max.bytes");
    const halfBytes = heapPart("telemetry", config.memory) / 2;
    this.maxInstances = Math.min(MAX_INSTANCES, halfBytes / ENTRY_BYTES.telemetryClient);
    const series = config.number("holdfast.telemetry.max.series");
    const isSet = config.properties.has("holdfast.telemetry.max.series");
    this.maxSeries = isSet ? series : Math.min(series, Math.floor(halfBytes / ENTRY_BYTES.telemetrySeries));
  }

  /** Returns whether any subscription exists. */
  isEnabled(image: MetadataImage): boolean {
    return !this.subscriptionsIn(image).isEmpty;
  }

  clients(): ReportingClient[] {
    this.removeExpired();
    return [...this.instances.values()].filter(({ series }) => series.size > 0);
  }

  subscribe(request: GetRequest, image: MetadataImage): Input<GetRequest["api"]["response"]> {
    const given = request.body.clientInstanceId;
    const instance = this.instanceOf(given === ZERO_UUID ? randomUuid(this.ports.random) : given, request, image);
    const isEarly = instance.seenMs - Math.max(instance.subscribedMs, instance.pushedMs) < instance.intervalMs;
    if (isEarly && !STALE_SUBSCRIPTION.includes(instance.lastError))
      return { errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED };
    instance.subscribedMs = instance.seenMs;
    instance.lastError = ErrorCode.NONE;
    return {
      clientInstanceId: instance.instanceId,
      subscriptionId: instance.subscriptionId,
      acceptedCompressionTypes: this.codecs,
      pushIntervalMs: instance.intervalMs,
      telemetryMaxBytes: this.maxBytes,
      // Prometheus expects totals, which also stay right if a push is lost or goes to another broker.
      deltaTemporality: false,
      requestedMetrics: instance.metrics,
    };
  }

  /** Returns the error code of the response. */
  push(request: PushRequest, image: MetadataImage): number {
    const { body } = request;
    if (RESERVED_IDS.includes(body.clientInstanceId)) return ErrorCode.INVALID_REQUEST;
    const instance = this.instanceOf(body.clientInstanceId, request, image);
    const errorCode = this.admit(instance, body);
    if (errorCode === ErrorCode.NONE) instance.isTerminating = body.terminating;
    instance.lastError = errorCode === ErrorCode.NONE ? this.store(instance, body) : errorCode;
    return instance.lastError;
  }

  private get codecs(): CodecId[] {
    return CODECS.filter((codec) => this.ports.compression.supports(codec));
  }

  private admit(instance: Instance, body: PushRequest["body"]): number {
    if (instance.isTerminating) return ErrorCode.INVALID_REQUEST;
    // The first push after a subscription comes at a random time within the interval.
    const { seenMs, subscribedMs, pushedMs, intervalMs } = instance;
    if (subscribedMs > pushedMs || seenMs - pushedMs >= intervalMs) instance.pushedMs = seenMs;
    else if (!body.terminating) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    if (body.subscriptionId !== instance.subscriptionId) return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
    if (![0, ...this.codecs].includes(body.compressionType)) return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    return body.metrics.length > this.maxBytes ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.NONE;
  }

  private store(instance: Instance, { compressionType: codec, metrics }: PushRequest["body"]): number {
    if (metrics.length === 0) return ErrorCode.NONE;
    const limit = Math.min(MAX_CLIENT_SERIES, this.maxSeries - this.seriesCount + instance.series.size);
    try {
      const { compression } = this.ports;
      const bytes =
        codec === 0 ? metrics : decompressRecords(compression, codec, metrics, 0, metrics.length, this.maxBytes);
      const { series, isIncomplete } = collectSeries(dataPoints(bytes), instance.metrics, instance.series, limit);
      this.seriesCount += series.size - instance.series.size;
      instance.series = series;
      if (isIncomplete) this.truncatedPushes++;
      return ErrorCode.NONE;
    } catch (error) {
      if (error instanceof TooManyFieldsError) return ErrorCode.TELEMETRY_TOO_LARGE;
      if (error instanceof CompressionError || error instanceof ProtocolError) return ErrorCode.INVALID_RECORD;
      throw error;
    }
  }

  /** Returns the client's state, which is reset when the client's subscription has changed. */
  private instanceOf(instanceId: Uuid, request: GetRequest | PushRequest, image: MetadataImage): Instance {
    const nowMs = this.ports.clock.monotonicMs();
    if (nowMs >= this.nextExpiryMs) this.removeExpired();
    const subscriptions = this.subscriptionsIn(image);
    const known = this.instances.get(instanceId);
    let instance =
      known?.subscriptions === subscriptions ? known : this.newInstance(instanceId, request, subscriptions);
    if (known?.subscriptionId === instance.subscriptionId) instance = known;
    if (known !== undefined) this.remove(known);
    else if (this.instances.size >= this.maxInstances) this.remove(this.instances.values().next().value as Instance);
    instance.subscriptions = subscriptions;
    instance.connection = request.connection;
    instance.seenMs = nowMs;
    this.instances.set(instanceId, instance);
    this.seriesCount += instance.series.size;
    return instance;
  }

  private newInstance(instanceId: Uuid, request: GetRequest | PushRequest, subscriptions: Subscriptions): Instance {
    const { clientId, connection, caller } = request;
    const requested = subscriptions.requestedOf({
      client_instance_id: instanceId,
      client_id: clientId,
      client_software_name: connection.clientSoftwareName,
      client_software_version: connection.clientSoftwareVersion,
      client_source_address: caller.host,
      client_source_port: String(connection.remotePort),
    });
    // Every broker computes the same id, so a client can push to any of them.
    const identity = textBytes(JSON.stringify([instanceId, requested]));
    const never = Number.NEGATIVE_INFINITY;
    return {
      ...{ instanceId, connection, subscriptions, ...requested },
      // A slice would keep the whole string in memory.
      clientId: [...(clientId ?? "").slice(0, MAX_CLIENT_ID_CHARS)].join(""),
      subscriptionId: this.ports.digest.crc32c(identity, 0, identity.length) | 0,
      series: new Map(),
      ...{ seenMs: never, subscribedMs: never, pushedMs: never, lastError: ErrorCode.NONE, isTerminating: false },
    };
  }

  private subscriptionsIn({ configs }: MetadataImage): Subscriptions {
    const resources = configs.withPrefix(configKey(ConfigResource.clientMetrics, ""));
    if (this.subscriptions?.configs !== resources) this.subscriptions = new Subscriptions(resources, this.ports);
    return this.subscriptions;
  }

  private removeExpired(): void {
    const nowMs = this.ports.clock.monotonicMs();
    this.nextExpiryMs = nowMs + EXPIRY_CHECK_MS;
    for (const instance of this.instances.values()) {
      const keptMs = Math.max(MIN_EXPIRY_MS, instance.connection.isOpen ? MISSED_PUSHES * instance.intervalMs : 0);
      if (nowMs - instance.seenMs > keptMs) this.remove(instance);
    }
  }

  private remove({ instanceId, series }: Instance): void {
    this.instances.delete(instanceId);
    this.seriesCount -= series.size;
  }
}
