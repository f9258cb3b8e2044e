import { GROUP_COORDINATOR } from "../core/metadata/coordinator-types.js";
import { Apis } from "../core/protocol/apis.js";
import { RaftNode } from "../core/raft/raft-node.js";
import type { RaftRequest } from "../core/raft/raft-request.js";
import { Dispatcher } from "../core/server/front/dispatcher.js";
import { HoldfastNode } from "../core/server/node.js";
import { type LogHole, LogHoles } from "../core/storage/damage/log-holes.js";
import { type ReadBuffer, ReadBuffers } from "../core/storage/files/read-buffers.js";
import { type Slab, Slabs } from "../core/storage/files/slabs.js";
import { Log } from "../core/storage/log.js";
import { LogWriter } from "../core/storage/log-writer.js";
import { MemoryTail, type TailEntry } from "../core/storage/memory-tail.js";
import { Segment } from "../core/storage/segment.js";
import type { ClusterChecker } from "./checkers/cluster-checker.js";
import { readBatches } from "./checkers/disk-log.js";
import type { ShadowBatch } from "./checkers/shadow-log.js";
import { POISON_BYTE } from "./network/connection.js";
import { replaceMethod } from "./planted/plant.js";

/**
 * Checker that is notified of each append and truncation in the turn in which it happens. The
 * production classes have no hooks for these events, so their methods are wrapped here, once per
 * process. Worlds run one after the other, so one checker at a time is enough.
 */
let currentChecker: ClusterChecker | null = null;
/** Segment size of the current world, in bytes. It may be below Kafka's minimum for topics. */
let segmentBytes = Number.MAX_SAFE_INTEGER;
/**
 * Minimum segment size at which brokers keep only a small part of each log in memory, in bytes.
 * They then reuse that memory often, which exposes code that reads memory after its release.
 */
const SMALL_SLABS_MIN_SEGMENT_BYTES = 1 << 20;
const SMALL_SLAB_BYTES = 2048;
let isInstalled = false;
/** Whether the current append is made by a leader, which assigns the offsets. */
let appendsAsLeader = false;

/** Reports appends and truncations of all logs to `checker` from now on. */
export function listenToLogs(checker: ClusterChecker, rollAtBytes: number): void {
  currentChecker = checker;
  segmentBytes = rollAtBytes;
  if (isInstalled) return;
  isInstalled = true;
  replaceMethod(Log, "appendAsLeader", (original) => {
    return function appendAsLeader(this: unknown, ...args: never[]): unknown {
      appendsAsLeader = true;
      try {
        return original.apply(this, args);
      } finally {
        appendsAsLeader = false;
      }
    };
  });
  // Every append, by a leader or a follower, passes through this method with its final bytes.
  replaceMethod(LogWriter, "add", (original) => {
    return function add(this: unknown, entry: TailEntry): unknown {
      if (entry.log.topic === GROUP_COORDINATOR.topic)
        currentChecker?.groups.onBatches(entry.log.partition, entry.bytes);
      currentChecker?.onLogAppend(entry.log, toShadowBatches(entry), appendsAsLeader);
      if (appendsAsLeader) currentChecker?.markers.onAppended(entry.log, entry.bytes);
      return original.call(this, entry as never);
    };
  });
  replaceMethod(MemoryTail, "add", (original) => {
    return function add(this: { maxWrittenBytes: number; slabs: Slabs }, entry: TailEntry): unknown {
      if (segmentBytes >= SMALL_SLABS_MIN_SEGMENT_BYTES && this.slabs.slabBytes !== SMALL_SLAB_BYTES) {
        this.slabs = new Slabs(SMALL_SLAB_BYTES);
        this.maxWrittenBytes = SMALL_SLAB_BYTES;
      }
      return original.call(this, entry as never);
    };
  });
  // Overwrite memory when it is released, so that code that still reads it finds garbage.
  for (const pool of [Slabs, ReadBuffers]) {
    replaceMethod(pool, "onUnused", (original) => {
      return function onUnused(this: unknown, unused: Slab | ReadBuffer): unknown {
        unused.memory.fill(POISON_BYTE);
        return original.call(this, unused as never);
      };
    });
  }
  replaceMethod(Log, "truncateTo", (original) => {
    return function truncateTo(this: Log, offset: number): unknown {
      if (currentChecker === null || !isInUse(this)) return original.call(this, offset as never);
      const { appendEndOffset: end, damage } = this;
      const start = this.segmentList[0].baseOffset;
      currentChecker.beforeTruncation(this, offset);
      const result = original.call(this, offset as never);
      if (this.failure !== null) return result;
      // A replica truncates damaged records only when it has received replacements from the leader.
      const why = damage !== null && offset >= damage.offset ? "refetch" : "truncate";
      if (offset < end) currentChecker.onLogTruncate(this, this.appendEndOffset, why);
      if (offset < start) currentChecker.onLogTruncate(this, offset, "restart");
      return result;
    };
  });
  replaceMethod(Log, "truncateFullyAndStartAt", (original) => {
    return function truncateFullyAndStartAt(this: Log, offset: number): unknown {
      if (currentChecker === null || !isInUse(this)) return original.call(this, offset as never);
      currentChecker.beforeTruncation(this, offset);
      const result = original.call(this, offset as never);
      if (this.failure === null) currentChecker.onLogTruncate(this, offset, "restart");
      return result;
    };
  });
  replaceMethod(Log, "setHighWatermark", (original) => {
    return function setHighWatermark(this: Log, offset: number): void {
      original.call(this, offset as never);
      currentChecker?.onHighWatermarkMoved(this);
    };
  });
  replaceMethod(LogHoles, "add", (original) => {
    return function add(this: { log: Log }, ...args: never[]): unknown {
      currentChecker?.onHole(this.log, (args[1] as LogHole).detail);
      return original.apply(this, args);
    };
  });
  // In production, the broker closes the connection and continues. In the simulator, the run must
  // fail, because the error is either a bug in the broker or a violation that a checker found
  // during the request.
  replaceMethod(Dispatcher, "onHandlerFailed", () => {
    return function onHandlerFailed(_request: unknown, error: unknown): void {
      throw error;
    };
  });
  replaceMethod(HoldfastNode, "onLoadSnapshot", (original) => {
    return function onLoadSnapshot(this: unknown, ...args: never[]): unknown {
      currentChecker?.onSnapshotLoaded();
      return original.apply(this, args);
    };
  });
  replaceMethod(RaftNode, "handle", (original) => {
    return function handle(this: unknown, request: RaftRequest): unknown {
      if (request.api === Apis.Vote) watchVote(request as RaftRequest<typeof Apis.Vote>);
      return original.call(this, request as never);
    };
  });
  replaceMethod(Segment, "shouldRoll", (original) => {
    return function shouldRoll(this: Segment, ...args: never[]): unknown {
      return (this.size > 0 && this.size > segmentBytes - (args[1] as number)) || original.apply(this, args);
    };
  });
}

/**
 * Reports each granted vote, so that the checker can verify that the vote is on disk. Pre-votes are
 * not reported, because they are not binding.
 */
function watchVote(request: RaftRequest<typeof Apis.Vote>): void {
  const requested = request.body.topics[0]?.partitions[0];
  if (requested === undefined || requested.preVote) return;
  const respond = request.respond;
  request.respond = (response) => {
    const result = response.topics?.[0]?.partitions?.[0];
    if (result?.voteGranted === true) currentChecker?.onVoteGranted(requested.replicaEpoch, requested.replicaId);
    respond.call(request, response);
  };
}

/**
 * Returns whether the log is loaded and has not failed. Truncations during loading are not
 * reported, because the checker compares the whole log afterwards.
 */
function isInUse(log: Log): boolean {
  return log.listener !== null && log.failure === null;
}

function toShadowBatches(entry: TailEntry): ShadowBatch[] {
  return readBatches(entry.bytes, []);
}
