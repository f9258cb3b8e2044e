import { boolean, ignored, int, short } from "../definition.ts";

/** Configs for transactions and producer ids. */
export const brokerTransactions = [
  int("transaction.max.timeout.ms", 900000, "high", "Maximum transaction timeout a producer may request.", {
    min: 1,
  }),
  int("transactional.id.expiration.ms", 604800000, "high", "How long an unused transactional id is remembered.", {
    min: 1,
  }),
  int(
    "transaction.abort.timed.out.transaction.cleanup.interval.ms",
    10000,
    "low",
    "How often transactions are checked for timeouts.",
    { min: 1 },
  ),
  int(
    "transaction.remove.expired.transaction.cleanup.interval.ms",
    3600000,
    "low",
    "How often transactional ids are checked for expiry.",
    { min: 1 },
  ),
  boolean(
    "transaction.partition.verification.enable",
    true,
    "low",
    "Whether a partition checks with the coordinator that a producer's transaction is open.",
    { updateMode: "cluster-wide" },
  ),
  ignored(
    boolean(
      "transaction.two.phase.commit.enable",
      false,
      "low",
      "Whether an external coordinator may use transactions for two-phase commit.",
    ),
  ),
  int(
    "transaction.state.log.num.partitions",
    50,
    "high",
    "Number of partitions in the transaction topic. Do not change it once the topic exists.",
    { min: 1 },
  ),
  short(
    "transaction.state.log.replication.factor",
    3,
    "high",
    "Replication factor of the transaction topic. The topic is created once there are enough brokers.",
    { min: 1 },
  ),
  int("transaction.state.log.min.isr", 2, "high", "min.insync.replicas of the transaction topic.", { min: 1 }),
  int("transaction.state.log.segment.bytes", 104857600, "high", "Segment size of the transaction topic.", { min: 1 }),
  ignored(
    int(
      "transaction.state.log.load.buffer.size",
      5242880,
      "high",
      "Bytes per read while a coordinator loads its partition.",
      { min: 1 },
    ),
  ),
  int(
    "producer.id.expiration.ms",
    86400000,
    "low",
    "How long a partition remembers a producer after its last append.",
    {
      min: 1,
      updateMode: "cluster-wide",
    },
  ),
  int("producer.id.expiration.check.interval.ms", 600000, "low", "How often producer ids are checked for expiry.", {
    min: 1,
    isInternal: true,
  }),
  ignored(
    int(
      "add.partitions.to.txn.retry.backoff.ms",
      20,
      "high",
      "Delay before a broker retries adding a partition to a transaction.",
      { min: 1 },
    ),
  ),
  int(
    "add.partitions.to.txn.retry.backoff.max.ms",
    100,
    "high",
    "Maximum time to wait for the producer's previous transaction to complete when adding a partition to a new one.",
    { min: 0 },
  ),
] as const;
