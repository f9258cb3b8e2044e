import type { NodeConfig } from "../config/node-config.ts";

const CLIENT_WAIT_MS = 1000;

/** Settings for transactions, from the broker's configs. Times are in ms. */
export interface TransactionSettings {
  readonly topicPartitions: number;
  readonly maxTimeoutMs: number;
  readonly idExpirationMs: number;
  readonly timeoutCheckIntervalMs: number;
  readonly expiryCheckIntervalMs: number;
  /**
   * Maximum time that a client's request waits for the previous transaction to end, in ms. After
   * that, the request fails with CONCURRENT_TRANSACTIONS.
   */
  readonly clientWaitMs: number;
  /**
   * Maximum time that a partition leader's request to add partitions waits for the previous
   * transaction to end, in ms.
   */
  readonly addRetryMaxMs: number;
  /** Timeout for writing markers and for requests to other brokers, in ms. */
  readonly requestTimeoutMs: number;
}

export function transactionSettings(config: NodeConfig): TransactionSettings {
  return {
    topicPartitions: config.number("transaction.state.log.num.partitions"),
    maxTimeoutMs: config.number("transaction.max.timeout.ms"),
    idExpirationMs: config.number("transactional.id.expiration.ms"),
    timeoutCheckIntervalMs: config.number("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
    expiryCheckIntervalMs: config.number("transaction.remove.expired.transaction.cleanup.interval.ms"),
    clientWaitMs: config.boolean("holdfast.strict") ? 0 : CLIENT_WAIT_MS,
    addRetryMaxMs: config.number("add.partitions.to.txn.retry.backoff.max.ms"),
    requestTimeoutMs: config.number("request.timeout.ms"),
  };
}
