import { brokerDefinitions } from "./catalogue.ts";
import { checkListenerSettings } from "./listener-checks.ts";
import type { NodeConfig } from "./node-config.ts";
import type { Problems } from "./problems.ts";
import { findSimilarName } from "./similar-name.ts";
import { checkTieredStorage } from "./tiered-storage.ts";

const REPLICA_SELECTORS = [
  "",
  "org.apache.kafka.common.replica.RackAwareReplicaSelector",
  "org.apache.kafka.common.replica.LeaderSelector",
];

/** Matches one of Apache Kafka's own classes, or none. */
const KAFKA_CLASS = /^\s*(org\.apache\.kafka\.|$)/;
const JDK_TRUST_MANAGER = /^\s*(PKIX|SunPKIX|(Sun)?X\.?509)?\s*$/i;
export const STANDARD_AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/**
 * Configs that name Java policy classes. Setting one is an error, because a node without the class
 * would allow what the policy forbids.
 */
const POLICY_CLASSES = [
  "alter.config.policy.class.name",
  "client.quota.callback.class",
  "create.topic.policy.class.name",
] as const;

/** Configs, for all listeners or for one, that choose Java code to decide access, each with its built-in values. */
export const ACCESS_PLUGINS: readonly (readonly [string, RegExp, string])[] = [
  ["sasl.server.callback.handler.class", KAFKA_CLASS, ", so this class would not validate logins"],
  ["ssl.engine.factory.class", KAFKA_CLASS, ", so this class would not validate certificates"],
  ["ssl.trustmanager.algorithm", JDK_TRUST_MANAGER, ", so certificates are validated only by PKIX"],
  ["principal.builder.class", /(^|\.)DefaultKafkaPrincipalBuilder\s*$/, "; only Kafka's default is built in"],
];

/** Configs that Apache Kafka removed in 4.0. They have no effect. */
const REMOVED = new Set([
  "broker.id.generation.enable",
  "control.plane.listener.name",
  "inter.broker.protocol.version",
  "log.message.downconversion.enable",
  "log.message.format.version",
  "log.message.timestamp.difference.max.ms",
  "reserved.broker.max.id",
  "zookeeper.clientCnxnSocket",
  "zookeeper.connect",
  "zookeeper.connection.timeout.ms",
  "zookeeper.max.in.flight.requests",
  "zookeeper.metadata.migration.enable",
  "zookeeper.session.timeout.ms",
  "zookeeper.set.acl",
]);

/** Prefixes of names that belong to a plug-in or to one listener. */
const FOREIGN_PREFIXES = [
  "listener.name.",
  "rsm.config.",
  "rlmm.config.",
  "config.providers.",
  "metrics.jmx.",
  "sasl.jaas.",
];

/**
 * Reports configured features that this release does not support, if users would notice their
 * absence.
 */
export function checkSupported(config: NodeConfig, problems: Problems): void {
  checkListenerSettings(config, problems);
  const authorizer = config.text("authorizer.class.name");
  if (authorizer !== "" && authorizer !== STANDARD_AUTHORIZER) {
    problems.error(
      "authorizer.class.name",
      `Java classes are not supported, so ${authorizer} cannot be loaded; only Kafka's default, ${STANDARD_AUTHORIZER}, is built in`,
    );
  }
  for (const name of POLICY_CLASSES) {
    if (config.optionalText(name) !== null)
      problems.error(name, "Java classes are not supported, so this policy would not be enforced");
  }
  for (const [name, value] of config.properties) {
    for (const [suffix, builtIn, consequence] of ACCESS_PLUGINS)
      if (name.endsWith(suffix) && !builtIn.test(value))
        problems.error(name, `Java classes are not supported${consequence}`);
  }
  if (!REPLICA_SELECTORS.includes(config.optionalText("replica.selector.class") ?? "")) {
    problems.error(
      "replica.selector.class",
      `it must be one of the built-in selectors: ${REPLICA_SELECTORS.slice(1).join(", ")}`,
    );
  }
  checkTieredStorage(config, problems);
}

/**
 * Maximum number of unknown names that get their own warning. The remaining names share one
 * warning.
 */
const MAX_UNKNOWN_WARNINGS = 20;

/** Warns about names that are neither Kafka configs nor Holdfast configs. */
export function warnAboutUnknownConfigs(names: readonly string[], problems: Problems): void {
  const unreported: string[] = [];
  let reported = 0;
  for (const name of names) {
    if (!REMOVED.has(name) && !hasForeignPrefix(name) && ++reported > MAX_UNKNOWN_WARNINGS) unreported.push(name);
    else {
      const why = describeUnknownConfig(name);
      if (why !== null) problems.warn(name, `${why}${why.endsWith("?") ? " It" : "; it"} is ignored`);
    }
  }
  if (unreported.length === 0) return;
  const others = unreported.length === 1 ? "" : `, and so are ${unreported.length - 1} more`;
  problems.warn(unreported[0], `unknown config${others}; all are ignored`);
}

/** Returns a sentence that lists the ignored configs among `names`, or null if there are none. */
export function describeIgnoredConfigs(names: Iterable<string>): string | null {
  const ignored = [...names].filter((name) => brokerDefinitions.get(name)?.isIgnored === true);
  return ignored.length === 0 ? null : `Accepted for compatibility but ignored: ${ignored.join(", ")}.`;
}

/**
 * Returns the reason why the name is unknown, or null if it may belong to a plug-in or a listener.
 */
export function describeUnknownConfig(name: string): string | null {
  if (REMOVED.has(name)) return "Apache Kafka removed it";
  if (name === "holdfast.unread.answers.max.bytes") return "its name is now holdfast.buffered.responses.max.bytes";
  // Other images copy these from their variables, which this image needs too.
  if (hasForeignPrefix(name) || /^ssl\.(key|keystore|truststore)\.(filename|credentials)$/.test(name)) return null;
  const suggestion = findSimilarName(name, brokerDefinitions.keys());
  return `unknown config${suggestion === null ? "" : `; did you mean ${suggestion}?`}`;
}

function hasForeignPrefix(name: string): boolean {
  return FOREIGN_PREFIXES.some((prefix) => name.startsWith(prefix));
}
