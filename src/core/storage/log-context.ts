import type { EventFeed } from "../base/events.ts";
import type { Uuid } from "../base/uuid.ts";
import type { DiskError, Ports } from "../ports/index.ts";
import { RecordCursor } from "../protocol/records/cursor.ts";
import { BatchValidator } from "../protocol/records/validate.ts";
import { RepairStats } from "./damage/repair-stats.ts";
import { ownRetention, type RetentionSource } from "./deletion/retention-limits.ts";
import { DiskReserve, type ReserveOwner } from "./directories/disk-reserve.ts";
import { NewFolders } from "./directories/new-folders.ts";
import { WriteTurns } from "./directories/write-turns.ts";
import { EarlySyncs } from "./early-syncs.ts";
import { FilePool } from "./files/file-pool.ts";
import { ReadBuffers } from "./files/read-buffers.ts";
import { IndexPages } from "./indexes/index-pages.ts";
import type { AnnouncementFile } from "./inventory/announcement-file.ts";
import { JobQueue } from "./jobs/job-queue.ts";
import type { Journal } from "./journal/journal.ts";
import { KeptData } from "./kept/kept-data.ts";
import type { StorageConfig } from "./log-config.ts";
import { MemoryTail } from "./memory-tail.ts";
import { RetainedCopies } from "./retained/retained-copies.ts";

/** Objects that all logs of a process share. */
export class LogContext {
  readonly ports: Ports;
  /** Current settings. `LogManager.reconfigure` replaces them. */
  config: StorageConfig;
  readonly files: FilePool;
  readonly indexPages: IndexPages;
  readonly tail: MemoryTail;
  readonly readBuffers: ReadBuffers;
  readonly earlySyncs: EarlySyncs;
  readonly newFolders: NewFolders;
  readonly writeTurns: WriteTurns;
  readonly validator: BatchValidator;
  readonly cursor: RecordCursor;
  /** Queue for jobs that process large batches in a worker thread. */
  readonly jobs: JobQueue;
  /**
   * Buffer for reading logs at startup and during truncations. Its contents are valid only until
   * the calling function returns.
   */
  scanBuffer: Uint8Array = new Uint8Array(0);
  /** Whether all logs sync every write. They read this field, which only `LogManager.setFlushAfterWrite` changes. */
  flushAfterWrite: boolean;
  /** Whether this run has appended to a log without `flushAfterWrite`. */
  hasUnflushedAppends = false;
  /** Whether the broker has tiered storage, so that any log may start below its first segment. */
  hasTiers = false;
  /** Whether the logs belong to a broker, whose partitions give them their topics' configs. */
  hasPartitions = false;
  /**
   * Whether `config` and the hold on retention are the cluster's present ones. False until a broker has caught up with
   * the metadata. Its file and the records that it replays may be outdated, so nothing is discarded by their values.
   */
  hasCurrentConfig = true;
  /** Number of producers that loading the logs has brought back from their records. */
  replayedProducers = 0;
  /** Feed for events about validated client batches and compactions; null if there is none. */
  events: EventFeed | null = null;
  readonly repairStats = new RepairStats();
  /** Compares the wall clock with those of the other brokers. */
  clockCheck: { readonly isTrusted: boolean } = { isTrusted: true };
  retention: RetentionSource;
  readonly kept: KeptData;
  readonly retained: RetainedCopies = new RetainedCopies(this);
  /**
   * Called before any other callback when a log fails, so that the other logs in its directory fail
   * too.
   */
  onLogFailed: ((log: LogIdentity, error: DiskError, duringSync: boolean) => void) | null = null;
  /**
   * Called before files of a log are removed, truncated or replaced. Calls `done` once the
   * inventory and the checkpoint files no longer expect the old files.
   */
  onTruncated: ((log: LogIdentity, done: () => void) => void) | null = null;
  /** Called with the next step of a removal of old segments that is too large for one turn. */
  onRemovalPaused: ((resume: () => void) => void) | null = null;
  /** Called whenever a disk is found to be nearly full. */
  onLowSpace: (() => void) | null = null;
  /** Returns the logs of the log directory at `path`. */
  logsAt: ReserveOwner["logsAt"] = () => [];
  /** The journals, by the path of their log directory. */
  readonly journals = new Map<string, Journal>();
  /** The announcements of each log directory, by its path. */
  readonly announcements = new Map<string, AnnouncementFile>();
  private readonly reserves = new Map<string, DiskReserve>();

  constructor(ports: Ports, config: StorageConfig) {
    this.ports = ports;
    this.config = config;
    this.retention = ownRetention(ports.clock);
    this.kept = new KeptData(ports);
    this.files = new FilePool(ports.disk, config.maxOpenFiles);
    this.indexPages = new IndexPages(ports, config.indexCacheBytes);
    this.earlySyncs = new EarlySyncs(ports.clock);
    this.newFolders = new NewFolders(ports);
    this.writeTurns = new WriteTurns(ports);
    this.tail = new MemoryTail(config.memoryTailBytes, ports);
    this.readBuffers = new ReadBuffers(ports.observer, config.readBufferBytes);
    this.validator = new BatchValidator(ports, config.decompressedBatchBytes);
    this.cursor = new RecordCursor(ports.compression, config.decompressedBatchBytes);
    this.jobs = new JobQueue(ports);
    this.flushAfterWrite = config.flushAfterWrite;
  }

  /** Returns the reserve of the log directory at `path`. */
  reserveOf(path: string): DiskReserve {
    let reserve = this.reserves.get(path);
    if (reserve === undefined) {
      reserve = new DiskReserve(this, path);
      this.reserves.set(path, reserve);
    }
    return reserve;
  }

  /**
   * Whether the wall clock may decide what is old enough to delete. False while the clock is ahead
   * of the other brokers' clocks, or has not been compared with them.
   */
  get isClockTrusted(): boolean {
    return this.clockCheck.isTrusted;
  }
}

/** The identity and location of a partition's log. */
export interface LogIdentity {
  readonly topic: string;
  readonly partition: number;
  readonly topicId: Uuid;
  readonly parentDirectory: string;
  readonly directoryId: Uuid;
  /** Path of the log's own directory. */
  readonly directory: string;
}

/** A log's folder, and the means to access it. */
export interface LogFolder extends LogIdentity {
  readonly context: LogContext;
}
