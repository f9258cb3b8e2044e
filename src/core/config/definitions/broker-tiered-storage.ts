import { boolean, double, ignored, int, LONG_MAX, long, text } from "../definition.ts";

/** Configs for tiered storage. */
export const brokerTieredStorage = [
  boolean("remote.log.storage.system.enable", false, "medium", "Enables tiered storage."),
  text("remote.log.storage.manager.class.name", null, "medium", "Name of a built-in store; a directory if unset.", {
    nonEmpty: true,
  }),
  ignored(
    text(
      "remote.log.storage.manager.class.path",
      null,
      "medium",
      "Class path of remote.log.storage.manager.class.name.",
    ),
  ),
  text(
    "remote.log.storage.manager.impl.prefix",
    "rsm.config.",
    "medium",
    "Prefix of the properties that are passed to the class in remote.log.storage.manager.class.name.",
    { nonEmpty: true },
  ),
  text(
    "remote.log.metadata.manager.class.name",
    "org.apache.kafka.server.log.remote.metadata.storage.TopicBasedRemoteLogMetadataManager",
    "medium",
    "Keeper of the metadata of remote segments; only the default is built in.",
    { nonEmpty: true },
  ),
  ignored(
    text(
      "remote.log.metadata.manager.class.path",
      null,
      "medium",
      "Class path of remote.log.metadata.manager.class.name.",
    ),
  ),
  text(
    "remote.log.metadata.manager.impl.prefix",
    "rlmm.config.",
    "medium",
    "Prefix of the properties that are passed to the class in remote.log.metadata.manager.class.name.",
    { nonEmpty: true },
  ),
  ignored(
    text(
      "remote.log.metadata.manager.listener.name",
      null,
      "medium",
      "Listener through which the class in remote.log.metadata.manager.class.name connects to the brokers.",
      { nonEmpty: true },
    ),
  ),
  ignored(
    int(
      "remote.log.metadata.custom.metadata.max.bytes",
      128,
      "low",
      "Maximum size of the custom metadata that remote storage adds to a segment.",
      { min: 0 },
    ),
  ),
  ignored(
    long("remote.log.index.file.cache.total.size.bytes", 1073741824, "low", "Maximum size of the remote index cache.", {
      min: 1,
      updateMode: "cluster-wide",
    }),
  ),
  ignored(
    long("remote.log.index.file.cache.ttl.ms", 900000, "low", "How long an unused remote index stays in the cache.", {
      min: -1,
      isInternal: true,
    }),
  ),
  ignored(
    int("remote.log.manager.thread.pool.size", 2, "medium", "Number of threads that manage remote segments.", {
      min: 1,
    }),
  ),
  int(
    "remote.log.manager.copier.thread.pool.size",
    10,
    "medium",
    "Number of partitions that copy segments at the same time.",
    {
      min: 1,
      updateMode: "cluster-wide",
    },
  ),
  ignored(
    int(
      "remote.log.manager.expiration.thread.pool.size",
      10,
      "medium",
      "Number of threads that delete expired remote segments.",
      {
        min: 1,
        updateMode: "cluster-wide",
      },
    ),
  ),
  ignored(
    int(
      "remote.log.manager.follower.thread.pool.size",
      2,
      "medium",
      "Number of threads that track the remote segments of follower replicas.",
      { min: 1, updateMode: "cluster-wide" },
    ),
  ),
  long("remote.log.manager.task.interval.ms", 30000, "low", "How often a broker looks for segments to copy.", {
    min: 1,
  }),
  ignored(
    long("remote.log.manager.task.retry.backoff.ms", 500, "low", "Initial delay after a failed copy.", {
      min: 1,
      isInternal: true,
    }),
  ),
  ignored(
    long("remote.log.manager.task.retry.backoff.max.ms", 30000, "low", "Maximum delay after a failed copy.", {
      min: 1,
      isInternal: true,
    }),
  ),
  ignored(
    double("remote.log.manager.task.retry.jitter", 0.2, "low", "Jitter applied to the retry delay, as a fraction.", {
      min: 0,
      max: 0.5,
      isInternal: true,
    }),
  ),
  long(
    "remote.log.manager.copy.max.bytes.per.second",
    LONG_MAX,
    "medium",
    "Maximum bytes per second that a broker copies to remote storage.",
    { min: 1, updateMode: "cluster-wide" },
  ),
  ignored(
    int(
      "remote.log.manager.copy.quota.window.num",
      11,
      "medium",
      "Number of time windows over which the copy rate is measured.",
      { min: 1 },
    ),
  ),
  ignored(
    int(
      "remote.log.manager.copy.quota.window.size.seconds",
      1,
      "medium",
      "Length of each time window (see remote.log.manager.copy.quota.window.num).",
      {
        min: 1,
      },
    ),
  ),
  long(
    "remote.log.manager.fetch.max.bytes.per.second",
    LONG_MAX,
    "medium",
    "Maximum bytes per second that a broker reads from remote storage.",
    { min: 1, updateMode: "cluster-wide" },
  ),
  ignored(
    int(
      "remote.log.manager.fetch.quota.window.num",
      11,
      "medium",
      "Number of time windows over which the rate of remote reads is measured.",
      { min: 1 },
    ),
  ),
  ignored(
    int(
      "remote.log.manager.fetch.quota.window.size.seconds",
      1,
      "medium",
      "Length of each time window (see remote.log.manager.fetch.quota.window.num).",
      {
        min: 1,
      },
    ),
  ),
  ignored(
    int("remote.log.reader.threads", 10, "medium", "Number of threads that read remote segments.", {
      min: 1,
      updateMode: "cluster-wide",
    }),
  ),
  ignored(
    int("remote.log.reader.max.pending.tasks", 100, "medium", "Maximum number of queued remote reads.", { min: 1 }),
  ),
  int("remote.fetch.max.wait.ms", 500, "medium", "Maximum time that a fetch waits for remote records.", {
    min: 1,
    updateMode: "cluster-wide",
  }),
  long(
    "remote.list.offsets.request.timeout.ms",
    30000,
    "medium",
    "Maximum time that ListOffsets waits for remote storage.",
    {
      min: 1,
      updateMode: "cluster-wide",
    },
  ),
  long(
    "log.local.retention.ms",
    -2,
    "medium",
    "How long records stay on the broker's local disk; -2 means the value of log.retention.ms.",
    { min: -2, updateMode: "cluster-wide" },
  ),
  long(
    "log.local.retention.bytes",
    -2,
    "medium",
    "Maximum bytes per partition kept on the broker's local disk; -2 means the value of log.retention.bytes.",
    { min: -2, updateMode: "cluster-wide" },
  ),
  text(
    "holdfast.remote.store.takeover",
    null,
    "low",
    "A token with which a cluster that has moved to other disks takes over its remote store. `holdfast recover --take-over-store` sets and removes it.",
    { updateMode: "cluster-wide" },
  ),
  ignored(
    long("log.remote.copy.lag.ms", 0, "medium", "Age from which a closed segment is copied to remote storage.", {
      min: -1,
      updateMode: "cluster-wide",
    }),
  ),
  ignored(
    long(
      "log.remote.copy.lag.bytes",
      -1,
      "medium",
      "Size of the newer segments from which a closed segment is copied to remote storage.",
      { min: -1, updateMode: "cluster-wide" },
    ),
  ),
] as const;
