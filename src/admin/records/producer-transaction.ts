import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorMessage, errorName, isRetriable } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure, deniedRight, onTopic, onTransactionalId, type Right } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { findCoordinator } from "../groups/groups.ts";
import { maxTransactionTimeoutMs } from "../transactions.ts";
import type { ProducerIdentity } from "./produce-batch.ts";

const RESPONSE_TIMEOUT_MS = 4_000;
const RETRY_PAUSE_MS = 20;
/** Maximum time to retry while coordinators change, in ms. */
const RETRY_LIMIT_MS = 60_000;
/**
 * Last request versions for producers that add partitions to a transaction explicitly. Every broker
 * supports these versions.
 */
const ADD_PARTITIONS_VERSION = 3;
const END_VERSION = 4;

/**
 * One transaction of a producer. Starting it aborts any open transaction with the same
 * transactional id.
 */
export class ProducerTransaction {
  readonly transactionalId: string;
  private readonly admin: Admin;
  private producer: ProducerIdentity = { producerId: -1, producerEpoch: -1 };
  private readonly added = new Set<string>();

  constructor(admin: Admin, transactionalId: string) {
    this.admin = admin;
    this.transactionalId = transactionalId;
  }

  async begin(): Promise<ProducerIdentity> {
    const { transactionalId } = this;
    // The input may take any amount of time to arrive, so use the longest transaction timeout that
    // the cluster allows.
    const request = { transactionalId, transactionTimeoutMs: await maxTransactionTimeoutMs(this.admin) };
    await this.sendUntilDone("begun", async (link) => {
      const { errorCode, producerId, producerEpoch } = await link.call(
        Apis.InitProducerId,
        request,
        RESPONSE_TIMEOUT_MS,
      );
      this.producer = { producerId, producerEpoch };
      return errorCode;
    });
    return this.producer;
  }

  /** Adds partitions to the transaction. Call this before writing to them. */
  async add(topic: string, partitions: readonly number[]): Promise<void> {
    const newPartitions = partitions.filter((partition) => !this.added.has(`${topic}-${partition}`));
    if (newPartitions.length === 0) return;
    const request = {
      v3AndBelowTransactionalId: this.transactionalId,
      v3AndBelowProducerId: this.producer.producerId,
      v3AndBelowProducerEpoch: this.producer.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: newPartitions }],
    };
    // If the response is lost, the coordinator may still have added the partitions.
    for (const partition of newPartitions) this.added.add(`${topic}-${partition}`);
    await this.sendUntilDone(
      `extended to ${topic}`,
      async (link) => {
        const response = await link.call(Apis.AddPartitionsToTxn, request, RESPONSE_TIMEOUT_MS, ADD_PARTITIONS_VERSION);
        const codes = response.resultsByTopicV3AndBelow.flatMap(({ resultsByPartition }) =>
          resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode),
        );
        const isCause = (code: number): boolean =>
          code !== ErrorCode.NONE && code !== ErrorCode.OPERATION_NOT_ATTEMPTED;
        return codes.find(isCause) ?? ErrorCode.NONE;
      },
      onTopic("write", topic),
    );
  }

  /** Commits or aborts the transaction. Resolves when the coordinator has confirmed the outcome. */
  async end(committed: boolean): Promise<void> {
    if (this.added.size === 0) return;
    const request = { transactionalId: this.transactionalId, ...this.producer, committed };
    await this.sendUntilDone(committed ? "committed" : "aborted", async (link) => {
      return (await link.call(Apis.EndTxn, request, RESPONSE_TIMEOUT_MS, END_VERSION)).errorCode;
    });
  }

  /** Sends an idempotent request to the current coordinator until it succeeds. */
  private async sendUntilDone(
    action: string,
    call: (link: BrokerLink) => Promise<number>,
    ...needs: readonly Right[]
  ): Promise<void> {
    const { transactionalId } = this;
    const deadline = this.admin.runtime.wallMs() + RETRY_LIMIT_MS;
    let isOutcomeKnown = true;
    for (;;) {
      let reason: string;
      let isTemporary = true;
      try {
        const { errorCode: coordinatorError, nodeId } = await findCoordinator(
          await this.admin.any(),
          transactionalId,
          "transaction",
        );
        const errorCode =
          coordinatorError === ErrorCode.NONE ? await call(await this.admin.broker(nodeId)) : coordinatorError;
        if (errorCode === ErrorCode.NONE) return;
        const missing = deniedRight(errorCode, [onTransactionalId("write", transactionalId), ...needs]);
        if (missing !== undefined && isOutcomeKnown)
          throw new DeniedFailure(`Transaction ${transactionalId} was not ${action}`, missing);
        reason = `${errorMessage(errorCode)} (${errorName(errorCode)})`;
        isTemporary = isRetriable(errorCode);
      } catch (error) {
        if (!(error instanceof Failure) || error instanceof DeniedFailure) throw error;
        reason = error.message;
        isOutcomeKnown = false;
      }
      if (!isTemporary || this.admin.runtime.wallMs() > deadline) {
        if (isOutcomeKnown) throw new Failure(`Transaction ${transactionalId} was not ${action}: ${reason}`);
        throw new Failure(
          `It is unknown whether transaction ${transactionalId} was ${action}: ${reason}`,
          `\`holdfast transaction describe ${transactionalId}\` shows its state.`,
        );
      }
      await this.admin.runtime.pause(RETRY_PAUSE_MS);
    }
  }
}
