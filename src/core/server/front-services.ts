import type { ControllerChannel } from "../client/controller-channel.ts";
import { heapPart, heapPartScale } from "../config/memory/budget.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { AuditSink, Ports } from "../ports/index.ts";
import { ClientFailures } from "./applications/client-failures.ts";
import { AuditLog } from "./audit/audit-log.ts";
import { ProducerIdPool } from "./broker/producer-id-pool.ts";
import { SchemaChecks } from "./broker/schema-checks.ts";
import { StreamsTopics } from "./broker/streams-topics.ts";
import { TopicCreation } from "./broker/topic-creation.ts";
import { ConnectedSettings } from "./clients/connected-settings.ts";
import { BufferedResponses } from "./front/buffered-responses.ts";
import { RateLimitedLogger } from "./front/rate-limited-logger.ts";
import { ServerMetrics } from "./front/server-metrics.ts";
import { EncodedTopics } from "./handlers/encoded-topics.ts";
import { LogLevels } from "./log-levels.ts";
import { ClientQuotas } from "./quotas/client-quotas.ts";
import { StopChecks } from "./stopping/stop-checks.ts";
import { ClientTelemetry } from "./telemetry/client-telemetry.ts";

/** An outdated client gets one line for each kind of request, and may use all of them at once. */
const MAX_REPORT_LINES = 50;

/** Services shared by all handlers on a node. */
export class FrontServices {
  readonly metrics = new ServerMetrics();
  readonly bufferedResponses: BufferedResponses;
  readonly topicCreation: TopicCreation;
  readonly streamsTopics: StreamsTopics;
  readonly producerIds: ProducerIdPool;
  readonly loggers: LogLevels;
  readonly encodedTopics: EncodedTopics;
  readonly schemaChecks = new SchemaChecks();
  readonly connectedSettings = new ConnectedSettings();
  readonly quotas: ClientQuotas;
  readonly telemetry: ClientTelemetry;
  readonly clientFailures: ClientFailures;
  readonly stopChecks: StopChecks;
  /** Rate-limited log for denied requests. */
  readonly denials: RateLimitedLogger;
  /** The audit log; null if it is off. */
  readonly audit: AuditLog | null;

  constructor(
    ports: Ports,
    config: NodeConfig,
    channel: ControllerChannel,
    loggers: LogLevels = new LogLevels(),
    producerIds: ProducerIdPool = new ProducerIdPool(ports, config, channel),
    auditSink: AuditSink | null = null,
  ) {
    this.audit =
      auditSink === null
        ? null
        : new AuditLog(auditSink, ports.clock, config.nodeId, heapPartScale("auditCounts", config.memory));
    this.bufferedResponses = new BufferedResponses(config.memory.shares.responses, ports);
    this.topicCreation = new TopicCreation(ports, config, channel, this.metrics);
    this.streamsTopics = new StreamsTopics(ports.clock, this.topicCreation);
    this.encodedTopics = new EncodedTopics(heapPart("topicLists", config.memory));
    this.producerIds = producerIds;
    this.loggers = loggers;
    const [eventMs, scale] = [config.number("holdfast.health.event.ms"), heapPartScale("applications", config.memory)];
    const reports = new RateLimitedLogger(ports.clock, ports.logger.child({ component: "server" }), MAX_REPORT_LINES);
    this.clientFailures = new ClientFailures(ports.clock, reports, eventMs, scale);
    this.stopChecks = new StopChecks(ports, config, channel);
    this.quotas = new ClientQuotas(ports.clock, config);
    this.telemetry = new ClientTelemetry(ports, config);
    this.denials = new RateLimitedLogger(ports.clock, ports.logger.child({ component: "authorizer" }));
  }
}
