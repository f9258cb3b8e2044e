import { EMPTY_BYTES } from "../../base/bytes.ts";
import { PeerLink } from "../../client/peer-link.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import {
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  lastOffset,
  partitionLeaderEpoch,
} from "../../protocol/records/batch.ts";
import { unknownState } from "../../storage/compaction/tombstone-rules.ts";
import type { Filling } from "../../storage/damage/segment-repair.ts";
import type { Log } from "../../storage/log.ts";
import type { ReplicaContext } from "../replica-context.ts";

type FetchedPartition = ResponseOf<typeof Apis.Fetch>["responses"][number]["partitions"][number];

/** Most holes are one batch, so the first fetch is small. A large hole then takes larger ones. */
const FIRST_BYTES = 16384;
const MAX_BYTES = 1048576;
const TIMEOUT_MS = 2000;

/**
 * A replica's answer about a hole. It has the batches; has `deleted` everything below `startOffset`;
 * has a `damaged` copy too; `lacks` them; has `other` committed records there; or is `unavailable`.
 */
export type PeerAnswer =
  | { readonly kind: "batches"; readonly filling: Filling }
  | { readonly kind: "deleted"; readonly startOffset: number }
  | { readonly kind: "damaged" | "lacks" | "other" | "unavailable" };

export interface PeerBatchesOwner extends ReplicaContext {
  readonly fetchVersion: number;
}

/** Fetches the batches of a hole from other replicas, whether they lead or not. */
export class PeerBatches {
  private readonly manager: PeerBatchesOwner;
  private readonly links = new Map<number, { readonly link: PeerLink; readonly incarnationId: string }>();
  /** Offset at which the last answer ended; −1 if it completed its hole. */
  private nextOffset = -1;

  constructor(manager: PeerBatchesOwner) {
    this.manager = manager;
  }

  /** Requests the offsets `[from, to)` of `log` from a broker. Calls `done` in a later turn. */
  fetch(brokerId: number, log: Log, from: number, to: number, done: (answer: PeerAnswer) => void): void {
    const { manager } = this;
    const link = this.linkTo(brokerId);
    if (link === null) {
      manager.ports.timers.schedule(0, { onTimer: () => done({ kind: "unavailable" }) });
      return;
    }
    const maxBytes = from === this.nextOffset ? MAX_BYTES : FIRST_BYTES;
    const partition = { partition: log.partition, fetchOffset: from, partitionMaxBytes: maxBytes };
    const body = {
      replicaState: { replicaId: manager.nodeId, replicaEpoch: manager.options.controller.brokerEpoch },
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes,
      topics: [{ topicId: log.topicId, partitions: [partition] }],
      isRepair: true,
    };
    link.call(Apis.Fetch, manager.fetchVersion, body, {
      onResponse: (response) => {
        const answer = judge(log, from, to, response.responses[0]?.partitions[0]);
        this.nextOffset = answer.kind === "batches" && answer.filling.nextOffset < to ? answer.filling.nextOffset : -1;
        done(answer);
      },
      onNoResponse: () => done({ kind: "unavailable" }),
    });
  }

  close(): void {
    const links = [...this.links.values()];
    this.links.clear();
    for (const { link } of links) link.close();
  }

  private linkTo(brokerId: number): PeerLink | null {
    const { image, interBrokerListener, ports, nodeId } = this.manager;
    const broker = image.cluster.brokers.get(brokerId);
    const endpoint = broker?.listeners.get(interBrokerListener);
    if (broker === undefined || endpoint === undefined) return null;
    const { incarnationId } = broker;
    const known = this.links.get(brokerId);
    if (known?.incarnationId === incarnationId) return known.link;
    const options = { clientId: `broker-${nodeId}-repair`, requestTimeoutMs: TIMEOUT_MS };
    const link = new PeerLink(ports, { ...endpoint, ...options, nodeId: brokerId, incarnationId });
    this.links.set(brokerId, { link, incarnationId });
    if (known !== undefined) ports.timers.schedule(0, { onTimer: () => known.link.close() });
    return link;
  }
}

/** Takes those batches of a response that are certain to be the ones that the log has lost. */
function judge(log: Log, from: number, to: number, data: FetchedPartition | undefined): PeerAnswer {
  if (data?.errorCode === ErrorCode.CORRUPT_MESSAGE) return { kind: "damaged" };
  if (data?.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return { kind: "lacks" };
  if (data?.errorCode !== ErrorCode.NONE) return { kind: "unavailable" };
  if (data.logStartOffset > from) return { kind: "deleted", startOffset: data.logStartOffset };
  const records = data.records ?? EMPTY_BYTES;
  let at = 0;
  let nextOffset = from;
  let isOther = false;
  while (nextOffset < to && batchFlaw(records, at, records.length) === null) {
    const first = baseOffset(records, at);
    const last = lastOffset(records, at);
    if (crc(records, at) !== computeCrc(log.context.ports.digest, records, at)) break;
    // Two logs with the same epoch at an offset have the same batch there. So do two that have both
    // committed it, but after a gap or in an old log, this one may not know the epoch.
    const isCommitted = last < Math.min(data.highWatermark, log.highWatermark);
    const isUncertain = !log.offsets.gaps.isExactAt(first);
    const epoch = log.epochs.epochForOffset(Math.max(first, from));
    if (partitionLeaderEpoch(records, at) !== epoch && !(isCommitted && isUncertain)) {
      isOther = first < to && last < data.highWatermark;
      break;
    }
    if (first >= to) nextOffset = to;
    // Only the log start offset can lie within a batch.
    else if (last >= to || (first < nextOffset && from > log.localLogStartOffset)) break;
    else {
      nextOffset = last + 1;
      at += batchBytes(records, at);
    }
  }
  if (nextOffset === from) return { kind: isOther ? "other" : "lacks" };
  const batches = Uint8Array.from(records.subarray(0, at));
  return { kind: "batches", filling: { batches, nextOffset, state: data.compaction ?? unknownState(nextOffset) } };
}
