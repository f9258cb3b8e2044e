import { createHash } from "node:crypto";
import { BrokerLink } from "../../../src/admin/client/broker-link.ts";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { makeTopic, startCluster } from "../../support/cluster.ts";
import { COMPRESSION_TYPES, type Variation } from "./variations.ts";

export const ANSWERS_FILE: URL = new URL("kafka-answers.json", import.meta.url);

export interface RecordedAnswers {
  /** The result of `digestOf` for the batches that were sent. */
  readonly digest: string;
  /** One character for each batch, in lines: "+" if it was acknowledged, and otherwise "-". */
  readonly answers: readonly string[];
}

export function digestOf(variations: readonly Variation[]): string {
  return variations.reduce((hash, { batch }) => hash.update(batch), createHash("sha256")).digest("hex");
}

/** Starts a broker, and returns for each batch whether the broker acknowledges it. */
export async function askBroker(engine: "holdfast" | "kafka", variations: readonly Variation[]): Promise<boolean[]> {
  const cluster = await startCluster({ engine, brokers: 1 });
  try {
    for (const type of COMPRESSION_TYPES)
      await makeTopic(cluster, `${type}:1:1`, { "compression.type": type, "retention.ms": "-1" });
    const link = await BrokerLink.open({ host: cluster.plan.host, port: cluster.broker(1).plan.port });
    const answers: boolean[] = [];
    for (const { batch: records, compressionType: name } of variations) {
      const request = { acks: 1, timeoutMs: 60_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
      const { responses } = await link.call(Apis.Produce, request, 60_000, 12);
      answers.push(responses[0].partitionResponses[0].errorCode === ErrorCode.NONE);
    }
    link.close();
    return answers;
  } finally {
    await cluster.stopNow();
  }
}
