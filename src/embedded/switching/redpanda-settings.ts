// Translates Redpanda's settings, which a replaced broker's config has as `redpanda.NAME`.
import { STANDARD_AUTHORIZER } from "../../core/config/unsupported.ts";

const SAME_MEANING: ReadonlyMap<string, string> = new Map(
  Object.entries({
    auto_create_topics_enabled: "auto.create.topics.enable",
    default_topic_partitions: "num.partitions",
    default_topic_replications: "default.replication.factor",
    group_initial_rebalance_delay: "group.initial.rebalance.delay.ms",
    group_max_session_timeout_ms: "group.max.session.timeout.ms",
    group_min_session_timeout_ms: "group.min.session.timeout.ms",
    group_topic_partitions: "offsets.topic.num.partitions",
    kafka_batch_max_bytes: "message.max.bytes",
    kafka_request_max_bytes: "socket.request.max.bytes",
    log_cleanup_policy: "log.cleanup.policy",
    log_message_timestamp_type: "log.message.timestamp.type",
    log_retention_ms: "log.retention.ms",
    node_id: "node.id",
    rack: "broker.rack",
    retention_bytes: "log.retention.bytes",
  }),
);

/** Returns the configs with Kafka's names. Settings without a counterpart keep theirs. */
export function fromRedpanda(given: ReadonlyMap<string, string>): Map<string, string> {
  const configs = new Map(given);
  const take = (name: string): string | undefined => {
    configs.delete(`redpanda.${name}`);
    return given.get(`redpanda.${name}`);
  };
  const set = (name: string, value: string | undefined): void => void (value && configs.set(name, value));
  const words = (list = ""): string[] => list.match(/[^\s,"'[\]]+/g) ?? [];
  for (const [own, name] of SAME_MEANING) set(name, take(own));
  set(
    "super.users",
    words(take("superusers"))
      .map((name) => `User:${name}`)
      .join(";"),
  );
  const hasSasl = take("enable_sasl");
  if ((take("kafka_enable_authorization") ?? hasSasl) === "true") set("authorizer.class.name", STANDARD_AUTHORIZER);
  const mechanisms = words(take("sasl_mechanisms") ?? (hasSasl === "true" ? "SCRAM" : ""));
  set("sasl.enabled.mechanisms", mechanisms.join().replace("SCRAM", "SCRAM-SHA-256,SCRAM-SHA-512"));
  return configs;
}
