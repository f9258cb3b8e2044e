import { className, ignored, int, LONG_MAX, list, long, text } from "../definition.ts";

/** Configs for quotas and metrics. */
export const brokerQuotas = [
  int("quota.window.num", 11, "low", "Number of time windows over which a client's rate is measured.", { min: 1 }),
  int("quota.window.size.seconds", 1, "low", "Length of each time window (see quota.window.num).", { min: 1 }),
  int(
    "replication.quota.window.num",
    11,
    "low",
    "Number of time windows for which the traffic of in-sync replicas counts against a replication throttle.",
    { min: 1 },
  ),
  int(
    "replication.quota.window.size.seconds",
    1,
    "low",
    "Length of each time window (see replication.quota.window.num).",
    {
      min: 1,
    },
  ),
  ignored(
    int(
      "alter.log.dirs.replication.quota.window.num",
      11,
      "low",
      "Number of time windows over which the rate of replica moves between log directories is measured.",
      { min: 1 },
    ),
  ),
  ignored(
    int(
      "alter.log.dirs.replication.quota.window.size.seconds",
      1,
      "low",
      "Length of each time window (see alter.log.dirs.replication.quota.window.num).",
      {
        min: 1,
      },
    ),
  ),
  int(
    "controller.quota.window.num",
    11,
    "low",
    "Number of time windows over which the controller mutation rate is measured.",
    { min: 1 },
  ),
  int(
    "controller.quota.window.size.seconds",
    1,
    "low",
    "Length of each time window (see controller.quota.window.num).",
    { min: 1 },
  ),
  className("client.quota.callback.class", null, "low", "A Java class that determines quotas. Not supported."),
  ignored(
    list(
      "metric.reporters",
      "org.apache.kafka.common.metrics.JmxReporter",
      "low",
      "Java classes that receive metrics. Not supported; see http.listeners for Prometheus metrics.",
      { updateMode: "cluster-wide" },
    ),
  ),
  ignored(int("metrics.num.samples", 2, "low", "Number of samples from which a rate is computed.", { min: 1 })),
  ignored(long("metrics.sample.window.ms", 30000, "low", "Length of a sample.", { min: 1 })),
  ignored(text("metrics.recording.level", "INFO", "low", "Level of detail of the metrics.")),
  ignored(list("kafka.metrics.reporters", "", "low", "Java classes that receive Yammer metrics. Not supported.")),
  ignored(
    int(
      "kafka.metrics.polling.interval.secs",
      10,
      "low",
      "How often the classes in kafka.metrics.reporters are called.",
      {
        min: 1,
      },
    ),
  ),
] as const;

/** Configs that can be set only dynamically, not in a properties file. */
export const brokerDynamicOnly = [
  long(
    "leader.replication.throttled.rate",
    LONG_MAX,
    "medium",
    "Maximum bytes per second that a leader sends to throttled replicas.",
    { min: 0, updateMode: "cluster-wide" },
  ),
  long(
    "follower.replication.throttled.rate",
    LONG_MAX,
    "medium",
    "Maximum bytes per second that throttled replicas fetch.",
    {
      min: 0,
      updateMode: "cluster-wide",
    },
  ),
  long(
    "replica.alter.log.dirs.io.max.bytes.per.second",
    LONG_MAX,
    "medium",
    "Maximum bytes per second for replica moves between log directories.",
    { min: 0, updateMode: "cluster-wide" },
  ),
] as const;
