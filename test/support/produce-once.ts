import { BrokerLink } from "../../src/admin/client/broker-link.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { Failure } from "../../src/runtime/failure.ts";

export interface OneProduce {
  readonly acks: -1 | 0 | 1;
  readonly timeoutMs: number;
  readonly bytes?: number;
  /** Changes the batch before it is sent, to make it invalid. */
  spoil?(batch: Uint8Array): void;
}

/**
 * Sends one produce request to one broker, without retries. Returns the name of the error code, or
 * the reason why no response arrived.
 */
export async function produceOnce(
  port: number,
  topic: string,
  partition: number,
  options: OneProduce,
): Promise<string> {
  let link: BrokerLink | null = null;
  try {
    link = await BrokerLink.open({ host: "127.0.0.1", port });
    const value = new Uint8Array(options.bytes ?? 10).fill(65);
    const batch = buildBatch({ timestamp: Date.now() }, [{ key: null, value }], await recordPorts());
    options.spoil?.(batch);
    const topicData = [{ name: topic, partitionData: [{ index: partition, records: batch }] }];
    const request = { transactionalId: null, acks: options.acks, timeoutMs: options.timeoutMs, topicData };
    const response = await link.call(Apis.Produce, request, options.timeoutMs + 5000, 12);
    return errorName(response.responses[0].partitionResponses[0].errorCode);
  } catch (error) {
    if (error instanceof Failure) return error.message;
    throw error;
  } finally {
    link?.close();
  }
}
