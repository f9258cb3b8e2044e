/**
 * Environment variables that configure the JVM, Kafka's tools or Holdfast itself instead of setting
 * a broker config.
 */
const NOT_PROPERTIES = new Set([
  "KAFKA_BOOTSTRAP_SERVERS",
  "KAFKA_BROKERS",
  "KAFKA_CLUSTER_ID",
  "KAFKA_ENABLE_KRAFT",
  "KAFKA_GC_LOG_OPTS",
  "KAFKA_HEAP_OPTS",
  "KAFKA_HOME",
  "KAFKA_INITIAL_CONTROLLERS",
  "KAFKA_JMX_HOSTNAME",
  "KAFKA_JMX_OPTS",
  "KAFKA_JMX_PORT",
  "KAFKA_JVM_PERFORMANCE_OPTS",
  "KAFKA_KRAFT_CLUSTER_ID",
  "KAFKA_LOG4J_LOGGERS",
  "KAFKA_LOG4J_OPTS",
  "KAFKA_LOG4J_ROOT_LOGLEVEL",
  "KAFKA_OPTS",
  "KAFKA_TOOLS_LOG4J_LOGLEVEL",
  "KAFKA_VERSION",
]);
/**
 * Prefixes of variables that set configs, in order of precedence. The apache/kafka image uses the
 * first prefix, and other images use the second.
 */
const PREFIXES = ["KAFKA_", "KAFKA_CFG_"];
const SEPARATORS = new Map([
  ["___", "-"],
  ["__", "_"],
  ["_", "."],
]);
/** The listeners SASL_SSL and SASL_PLAINTEXT, which variables often name with a single underscore. */
const SASL_LISTENER =
  /^listener\.name\.sasl\.(ssl|plaintext)\.(?=(ssl|sasl|plain|oauthbearer|gssapi|connections|max|num)\.|scram)/;

/** Other images write a value into a properties file, where an unescaped trailing backslash continues a line. */
const CONTINUED_LINE = /(\\\\)|\\\r?\n[ \t]*/g;

export interface EnvironmentProperty {
  readonly value: string;
  /** The environment variable that sets the property. */
  readonly variable: string;
}

/**
 * Returns the properties set by `KAFKA_*` environment variables, according to the rules of the
 * apache/kafka image. For example, KAFKA_NODE_ID sets node.id. KAFKA_CFG_NODE_ID sets it only if
 * KAFKA_NODE_ID is missing.
 */
export function environmentProperties(
  environment: Readonly<Record<string, string | undefined>>,
): ReadonlyMap<string, EnvironmentProperty> {
  const properties = new Map<string, EnvironmentProperty>();
  for (const prefix of PREFIXES) {
    for (const variable of Object.keys(environment).sort()) {
      const value = environment[variable];
      if (value === undefined || PREFIXES.findLast((each) => variable.startsWith(each)) !== prefix) continue;
      const word = variable.slice(prefix.length);
      if (NOT_PROPERTIES.has(`KAFKA_${word}`)) continue;
      const name = word
        .toLowerCase()
        .replace(/___|__|_/g, (separator) => SEPARATORS.get(separator) as string)
        .replace(SASL_LISTENER, "listener.name.sasl_$1.");
      if (!properties.has(name)) properties.set(name, { value: value.replace(CONTINUED_LINE, "$1"), variable });
    }
  }
  return properties;
}

/**
 * Derives a broker's listeners from its advertised listeners. As in the apache/kafka image, the
 * listeners bind to all addresses and use the advertised ports.
 */
export function listenersFromAdvertised(advertised: string): string {
  return advertised.replace(/:\/\/(?:\[[^\]]*\]|[^:,]*):/g, "://0.0.0.0:");
}
