import assert from "node:assert/strict";
import { type Api, Apis, type ResponseOf } from "../../../src/core/protocol/apis.ts";
import type { Input } from "../../../src/core/protocol/schema.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { additionError, type Producer, partitionAddition } from "../story/transactions.ts";

export const COMPACTED = {
  "cleanup.policy": "compact",
  "delete.retention.ms": "1000",
  "min.cleanable.dirty.ratio": "0",
  "segment.ms": "1000",
};

export function send(
  cluster: StoryCluster,
  key: string,
  value: string | null,
  producer?: Producer,
  baseSequence = 0,
): void {
  cluster.write(value, { key, timestamp: cluster.wallMs, ...(producer && { ...producer, baseSequence }) });
}

/** Keeps writing for far longer than `delete.retention.ms`, so that the logs are cleaned again and again. */
export function churn(cluster: StoryCluster): void {
  for (let i = 0; i < 20; i++) {
    send(cluster, "other", "filler");
    cluster.run(1100);
  }
}

export function reassign(cluster: StoryCluster, replicas: number[]): void {
  cluster.reassign(replicas);
  cluster.run(1000);
}

/** Returns those of `texts` that occur in a replica's segments. */
export function storedValues(cluster: StoryCluster, id: number, texts: readonly string[]): string[] {
  const names = cluster.files(id, "/data/t-0").filter((name) => name.endsWith(".log"));
  const files = names.map((name) => Buffer.from(cluster.disk(id).requireFile(`/data/t-0/${name}`).contents()));
  return texts.filter((text) => files.some((file) => file.includes(text)));
}

export function transactionalProducer(cluster: StoryCluster) {
  /** Sends a request to the transaction coordinator until it succeeds. */
  const coordinated = <A extends Api>(api: A, body: Input<A["request"]>, errorOf: (of: ResponseOf<A>) => number) => {
    const responses: ResponseOf<A>[] = [];
    const attempt = (): boolean => {
      const { nodeId } = cluster.request(1, Apis.FindCoordinator, 3, { key: "x", keyType: 1 });
      if (!cluster.running().includes(nodeId)) return false;
      responses.unshift(cluster.request(nodeId, api, 3, body));
      return errorOf(responses[0]) === 0;
    };
    cluster.until(attempt, 10_000, "the coordinator accepts the request");
    return responses[0];
  };
  const init = { transactionalId: "x", transactionTimeoutMs: 60_000 };
  const { producerId, producerEpoch } = coordinated(Apis.InitProducerId, init, ({ errorCode }) => errorCode);
  const producer = { transactionalId: "x", producerId, producerEpoch };
  return {
    producer,
    begin: () => coordinated(Apis.AddPartitionsToTxn, partitionAddition(producer, "t"), additionError),
    end: (committed: boolean) => coordinated(Apis.EndTxn, { ...producer, committed }, ({ errorCode }) => errorCode),
  };
}

/** Records whose fate is decided only after `between` has written others. */
export function writeHistory(cluster: StoryCluster, between: () => void): void {
  const { producer, begin, end } = transactionalProducer(cluster);
  send(cluster, "balance", "good-value");
  send(cluster, "session", "deleted-value");
  begin();
  send(cluster, "balance", "aborted-value", producer);
  between();
  end(false);
  send(cluster, "session", null);
  // A producer's last batch keeps its header, and with that its marker.
  begin();
  send(cluster, "audit", "done", producer, 1);
  end(true);
}

/** Asserts that compaction has left only the committed value of `writeHistory`, and no open transaction. */
export function assertCompacted(cluster: StoryCluster): void {
  for (const id of cluster.partition().replicas) {
    const texts = ["good-value", "aborted-value", "session"];
    assert.deepEqual(storedValues(cluster, id, texts), ["good-value"], `node ${id}`);
    const log = cluster.node(id).logs?.log("t", 0);
    assert.equal(log?.lastStableOffset, log?.appendEndOffset, `node ${id}`);
  }
}
