import assert from "node:assert/strict";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { batchBytes, lastOffset } from "../../../src/core/protocol/records/batch.ts";
import { buildBatch } from "../../../src/core/protocol/records/builder.ts";
import { RecordCursor } from "../../../src/core/protocol/records/cursor.ts";
import type { Log } from "../../../src/core/storage/log.ts";
import { DEFAULT_LOG_CONFIG, DEFAULT_STORAGE_CONFIG, type LogConfig } from "../../../src/core/storage/log-config.ts";
import { LogManager } from "../../../src/core/storage/log-manager.ts";
import { TestRead } from "../../../src/core/storage/testing/batches.ts";
import { TEST_TOPIC_ID } from "../../../src/core/storage/testing/opened.ts";
import { confirmAlone } from "../../../src/core/storage/testing/repairs.ts";
import type { Directory } from "../../../src/sim/disk/directory.ts";
import { SimDisk } from "../../../src/sim/disk/sim-disk.ts";
import { Machine } from "../../../src/sim/kernel/machine.ts";
import { Simulation, START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { LogRing } from "../../../src/sim/log-ring.ts";
import { SimNetwork } from "../../../src/sim/network/sim-network.ts";
import { createSimPorts, SIM_CODECS } from "../../../src/sim/ports.ts";
import { PLAIN_WORKER } from "../../../src/sim/sim-worker.ts";
import { watched } from "../directories.ts";
import { type Loss, snapshotOf } from "./losses.ts";

const NETWORK = { latencyMinUs: 1, latencySpreadUs: 1, splitOneOf: 0, spikeOneOf: 0, spikeUs: 0 };
const DISK = { readUs: 200, writeUs: 300, syncUs: 2000, capacityBytes: 2 ** 53, failOneOf: 0, frozenUntilUs: 0 };

export interface Settings {
  readonly log: Partial<LogConfig>;
  readonly journalBytes: number;
}

/** What the log's user knows. Each record is `key=value`, and its index is its offset. */
export interface History {
  readonly written: readonly string[];
  /** Number of records that were reported durable. */
  readonly acknowledged: number;
  /** The records before a truncation, which may return until a later record is acknowledged. */
  readonly former: readonly string[];
}

export interface CrashPoint {
  readonly where: string;
  readonly root: Directory;
  readonly boot: number;
  readonly history: History;
}

/** A durable log on a simulated disk, whose state can be recorded before each disk operation. */
export class RecordedLog {
  history: History = { written: [], acknowledged: 0, former: [] };
  manager!: LogManager;
  private readonly settings: Settings;
  private readonly simulation = new Simulation(1);
  private readonly machine = new Machine("a", "10.0.0.1", 0, 1, 0);
  private readonly process = this.simulation.startProcess(this.machine, "a");
  readonly disk = new SimDisk(this.simulation, this.machine, DISK);
  private points: CrashPoint[] | null = null;

  constructor(settings: Settings) {
    this.settings = settings;
  }

  /** Returns the machine after a crash, not started yet. */
  after({ root, boot, history }: CrashPoint, loss: Loss, seed: number): RecordedLog {
    const next = new RecordedLog(this.settings);
    next.disk.root = snapshotOf(root);
    loss.apply(next.disk.root, seed);
    next.machine.boot = boot + Number(loss.reboots);
    next.history = history;
    return next;
  }

  start(): this {
    const { simulation, disk, process, settings } = this;
    const logger = new LogRing(simulation, 50, false).loggerFor("a");
    const random = new SeededRandom(this.history.written.length + 1000 * this.machine.boot + 1);
    const ports = createSimPorts(
      simulation,
      new SimNetwork(simulation, NETWORK),
      disk,
      process,
      random,
      logger,
      PLAIN_WORKER,
    );
    const config = {
      ...DEFAULT_STORAGE_CONFIG,
      clusterId: "cluster-1",
      nodeId: 1,
      flushAfterWrite: true,
      journalBytes: settings.journalBytes,
      logConfig: this.logConfig,
      recoveryPointCheckpointMs: 100,
      cleaner: { isEnabled: true, backoffMs: 50, bytesPerSecond: 1e12, bufferBytes: 4096, keyBytes: 4096 },
    };
    const port = watched(ports.disk, (operation, path) => void this.note(`before ${operation} ${path}`));
    this.run(() => {
      const onDirectoryFailed = (): void => assert.fail("the directory has failed");
      this.manager = LogManager.open({ ...ports, disk: port }, config, ["/data"], { onDirectoryFailed });
      this.manager.load({ onLogsLoaded: () => {} });
    });
    this.until(() => this.manager.isLoaded, "the logs are loaded");
    return this;
  }

  private get logConfig(): LogConfig {
    return { ...DEFAULT_LOG_CONFIG, indexIntervalBytes: 64, fileDeleteDelayMs: 20, ...this.settings.log };
  }

  get log(): Log {
    return this.manager.log("t", 0) ?? this.manager.create("t", TEST_TOPIC_ID, 0, { config: this.logConfig });
  }

  /** Returns the crash points of `work`: before each disk operation, after each acknowledgement, and at its end. */
  record(work: () => void): CrashPoint[] {
    const points: CrashPoint[] = [];
    this.points = points;
    work();
    this.note("at the end");
    this.points = null;
    return points;
  }

  private note(where: string): void {
    this.points?.push({ where, root: snapshotOf(this.disk.root), boot: this.machine.boot, history: this.history });
  }

  run(body: () => void): void {
    this.simulation.runAs(this.process, body);
  }

  advance(ms: number): void {
    this.simulation.runUntil(this.simulation.nowUs + ms * 1000);
  }

  until(isDone: () => boolean, what: string): void {
    const endUs = this.simulation.nowUs + 10_000_000;
    while (!isDone()) assert.ok(this.simulation.step() && this.simulation.nowUs < endUs, `timed out until ${what}`);
  }

  /** Appends a record for each character of `keys`, and waits until it is durable. */
  append(keys: string, epoch = 0, bytes = 200): void {
    for (const key of keys) {
      const value = `${epoch}.${this.history.written.length}`.padEnd(bytes, "-");
      const written = [...this.history.written, `${key}=${value}`];
      this.history = { ...this.history, written };
      const batch = buildBatch(
        { timestamp: START_WALL_MS },
        [{ key: Buffer.from(key), value: Buffer.from(value) }],
        SIM_CODECS,
      );
      this.run(() => assert.equal(this.log.appendAsLeader(batch, epoch).error, 0));
      this.until(() => this.log.durableOffset === written.length, "the record is durable");
      this.history = { written, acknowledged: written.length, former: [] };
      this.note(`after the acknowledgement of offset ${written.length - 1}`);
    }
  }

  truncate(offset: number): void {
    const { written } = this.history;
    this.history = { written: written.slice(0, offset), acknowledged: offset, former: written };
    this.run(() => this.log.truncateTo(offset, "diverged"));
  }

  /** Returns the log's records by offset. */
  read(): Map<number, string> {
    const records = new Map<number, string>();
    const log = this.manager.log("t", 0);
    if (log?.holes.needsRepair) {
      this.run(() => confirmAlone(log));
      this.until(() => !log.holes.needsRepair, "the segments are confirmed");
    }
    for (let offset = log?.logStartOffset ?? 0; log !== undefined && offset < log.appendEndOffset;) {
      const read = new TestRead(offset);
      this.run(() => {
        read.isDone ||= log.read(read);
      });
      this.until(() => read.isDone, "the read ends");
      assert.ok(read.error === 0 && read.bytes > 0, `offset ${offset} cannot be read: error ${read.error}`);
      for (const chunk of read.chunks) offset = addRecords(records, chunk);
    }
    return records;
  }
}

/** Returns the offset after the last batch. */
export function addRecords(records: Map<number, string>, batches: Uint8Array): number {
  const cursor = new RecordCursor(SIM_CODECS.compression);
  let end = 0;
  for (let at = 0; at < batches.length; at += batchBytes(batches, at)) {
    cursor.reset(batches, at);
    while (cursor.next())
      records.set(cursor.offset, `${Buffer.from(cursor.key ?? [])}=${Buffer.from(cursor.value ?? [])}`);
    end = lastOffset(batches, at) + 1;
  }
  return end;
}
