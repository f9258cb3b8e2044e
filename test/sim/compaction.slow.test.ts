import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { METADATA_TOPIC_ID } from "../../src/core/base/uuid.ts";
import type { Ports } from "../../src/core/ports/index.ts";
import { batchBytes, lastOffset } from "../../src/core/protocol/records/batch.ts";
import { buildBatch } from "../../src/core/protocol/records/builder.ts";
import { RecordCursor } from "../../src/core/protocol/records/cursor.ts";
import type { Log } from "../../src/core/storage/log.ts";
import { DEFAULT_LOG_CONFIG, DEFAULT_STORAGE_CONFIG, type LogConfig } from "../../src/core/storage/log-config.ts";
import { LogManager } from "../../src/core/storage/log-manager.ts";
import { LogRead } from "../../src/core/storage/log-read.ts";
import { confirmAlone } from "../../src/core/storage/testing/repairs.ts";
import { SimDisk } from "../../src/sim/disk/sim-disk.ts";
import { Machine } from "../../src/sim/kernel/machine.ts";
import type { SimProcess } from "../../src/sim/kernel/process.ts";
import { Simulation } from "../../src/sim/kernel/simulation.ts";
import { LogRing } from "../../src/sim/log-ring.ts";
import { SimNetwork } from "../../src/sim/network/sim-network.ts";
import { createSimPorts } from "../../src/sim/ports.ts";
import { PLAIN_WORKER, type WorkerPlan } from "../../src/sim/sim-worker.ts";

const SILENT = { onLogWritten() {}, onLogFlushed() {}, onLogFailed() {}, onLogDamaged() {} };
const KEYS = 12;

interface WrittenRecord {
  readonly key: string;
  /** Value of the record; null for a tombstone. */
  readonly value: string | null;
}

class Read extends LogRead {
  isDone = false;
  override onLogRead(): void {
    this.isDone = true;
  }
}

/**
 * A compacted log on a simulated disk. Its process appends to, cleans and truncates the log, and is
 * killed at random moments.
 */
class CompactedWorld {
  readonly random: SeededRandom;
  readonly simulation: Simulation;
  readonly network: SimNetwork;
  readonly machine: Machine;
  readonly disk: SimDisk;
  readonly config: LogConfig;
  /** Records that were appended and not truncated, by offset. */
  written: (WrittenRecord | null)[];
  replicated: number;
  /** Lowest target offset of the truncations in progress. */
  lowestTruncation: number;
  cleanings: number;
  swapsFinished: number;
  /**
   * Simulated worker thread. With half of the seeds, the event loop compacts all batches itself.
   */
  private readonly worker: WorkerPlan;
  private process: SimProcess | null;
  private ports: Ports | null;
  private manager: LogManager | null;
  log: Log;

  constructor(seed: number) {
    this.random = new SeededRandom(seed);
    this.simulation = new Simulation(seed);
    this.network = new SimNetwork(this.simulation, {
      latencyMinUs: 1,
      latencySpreadUs: 1,
      splitOneOf: 0,
      spikeOneOf: 0,
      spikeUs: 0,
    });
    this.machine = new Machine("a", "10.0.0.1", 0, 1, 0);
    this.network.addMachine(this.machine);
    this.disk = new SimDisk(this.simulation, this.machine, {
      readUs: 200,
      writeUs: 300,
      syncUs: 2000,
      capacityBytes: 1 << 30,
      failOneOf: 0,
      frozenUntilUs: 0,
    });
    this.config = {
      ...DEFAULT_LOG_CONFIG,
      compact: true,
      delete: false,
      segmentBytes: 400 + this.random.below(1500),
      indexIntervalBytes: 64,
      fileDeleteDelayMs: this.random.below(2000),
      minCleanableDirtyRatio: this.random.below(2) * 0.3,
      // With half of the seeds, tombstones are removed immediately. The records that they deleted
      // must still not reappear.
      deleteRetentionMs: this.random.below(2) * 2000,
    };
    this.worker = seed % 2 === 0 ? PLAIN_WORKER : { loopLoad: 0, jobUs: 5000, loseOneOf: 200 };
    this.written = [];
    this.replicated = 0;
    this.lowestTruncation = 0;
    this.cleanings = 0;
    this.swapsFinished = 0;
    this.process = null;
    this.ports = null;
    this.manager = null;
    this.log = this.start();
  }

  start(): Log {
    const process = this.simulation.startProcess(this.machine, "a");
    const ring = new LogRing(this.simulation, 50, false).loggerFor("a");
    const logger = {
      ...ring,
      debug: () => {},
      warn: () => {},
      error: (message: string, fields?: object) => assert.fail(`${message} ${JSON.stringify(fields)}`),
      info: (message: string) => {
        if (message.startsWith("Completed an interrupted swap")) this.swapsFinished++;
      },
    };
    const ports = createSimPorts(
      this.simulation,
      this.network,
      this.disk,
      process,
      this.random.fork(),
      logger,
      this.worker,
    );
    this.process = process;
    this.ports = ports;
    const storage = {
      ...DEFAULT_STORAGE_CONFIG,
      clusterId: METADATA_TOPIC_ID,
      nodeId: 1,
      logConfig: this.config,
      recoveryPointCheckpointMs: 100,
      backgroundFlushMs: 100,
      cleaner: { isEnabled: true, backoffMs: 50, bytesPerSecond: 1e12, bufferBytes: 300, keyBytes: 24 * 20 },
    };
    let log: Log | undefined;
    this.run(() => {
      const manager = LogManager.open(ports, storage, ["/data"], { onDirectoryFailed: () => assert.fail("failed") });
      this.manager = manager;
      manager.load({ onLogsLoaded: () => {} });
    });
    for (let i = 0; i < 1000 && this.manager?.isLoaded !== true; i++) this.advance(1);
    this.run(() => {
      const manager = this.manager as LogManager;
      log = manager.log("t", 0) ?? manager.create("t", "BAAAAAAAAAAAAAAAAAAAAQ", 0, { config: this.config });
      log.setListener(SILENT);
    });
    this.log = log as unknown as Log;
    return this.log;
  }

  run(body: () => void): void {
    this.simulation.runAs(this.process as SimProcess, body);
  }

  advance(ms: number): void {
    this.simulation.runUntil(this.simulation.nowUs + ms * 1000);
  }

  append(keys = KEYS): void {
    const count = 1 + this.random.below(4);
    const records: WrittenRecord[] = [];
    for (let i = 0; i < count; i++) {
      const key = `key-${this.random.below(keys)}`;
      records.push({ key, value: this.random.below(5) === 0 ? null : `value-${this.written.length + i}` });
    }
    this.run(() => {
      const encoder = new TextEncoder();
      const ports = this.ports as Ports;
      const inputs = records.map(({ key, value }) => ({
        key: encoder.encode(key),
        value: value === null ? null : encoder.encode(value),
      }));
      const batch = buildBatch({ timestamp: ports.clock.wallMs() }, inputs, ports);
      const result = this.log.appendAsLeader(batch, 0, "coordinator");
      assert.equal(result.error, 0);
      assert.equal(result.firstOffset, this.written.length);
    });
    this.written.push(...records);
  }

  replicate(): void {
    this.run(() => this.log.setHighWatermark(this.log.appendEndOffset));
    this.replicated = this.log.appendEndOffset;
  }

  /**
   * Truncates the log, but only above the highest replicated offset, because records below that
   * offset may already have superseded earlier ones.
   */
  truncate(): void {
    const { log, random } = this;
    const from = Math.max(this.replicated, log.appendEndOffset - 1 - random.below(10));
    const wasTruncating = log.isTruncating;
    this.run(() => log.truncateTo(from, "diverged"));
    this.written.length = log.appendEndOffset;
    if (wasTruncating) this.lowestTruncation = Math.min(this.lowestTruncation, log.appendEndOffset);
    else this.lowestTruncation = log.appendEndOffset;
  }

  /**
   * Crashes and restarts the process. Asserts that no durable record is lost, and that no unknown
   * record appears.
   */
  crash(powerLost: boolean): void {
    const { log, simulation } = this;
    this.cleanings += this.manager?.cleaner.cleanings ?? 0;
    const durable = powerLost ? log.flushedOffset : log.logEndOffset;
    const isTruncating = log.isTruncating;
    simulation.killProcess(this.process as SimProcess, powerLost);
    if (powerLost) {
      this.disk.losePower();
      this.machine.boot++;
    }
    this.start();
    const end = this.log.appendEndOffset;
    assert.equal(this.log.damage, null);
    if (!isTruncating) {
      assert.ok(end >= durable, `the log ends at ${end}, but was durable up to ${durable}`);
      assert.ok(end <= this.written.length);
    }
    // If the truncation was not completed, truncated records may reappear. In that case, the
    // truncation is repeated.
    if (isTruncating) this.run(() => this.log.truncateTo(Math.min(end, this.lowestTruncation), "diverged"));
    this.written.length = this.log.appendEndOffset;
    this.replicated = Math.min(this.replicated, this.written.length);
  }

  /**
   * Crashes the process while the cleaner is swapping segment files, provided that a swap starts
   * within 200 ms.
   */
  crashInSwap(powerLost: boolean): void {
    this.run(() => this.log.roll());
    for (let i = 0; i < 400; i++) {
      if (this.log.compaction?.isSwapping === true) {
        this.advance(this.random.below(60) / 10);
        this.crash(powerLost);
        return;
      }
      this.advance(0.5);
    }
  }

  stopCleanly(): void {
    this.cleanings += this.manager?.cleaner.cleanings ?? 0;
    let isClosed = false;
    this.run(() =>
      this.manager?.close(1, {
        onClosed: () => {
          isClosed = true;
        },
      }),
    );
    for (let i = 0; i < 5000 && !isClosed; i++) this.advance(1);
    assert.ok(isClosed);
    this.simulation.killProcess(this.process as SimProcess, false);
    this.start();
    assert.ok(this.log.recovery.clean);
    assert.equal(this.log.appendEndOffset, this.written.length);
  }

  /**
   * Asserts that each record is the one written at its offset, and that the last record for each
   * key remains, unless it is a tombstone.
   */
  verify(): void {
    this.run(() => confirmAlone(this.log));
    for (let i = 0; i < 5000 && this.log.holes.needsRepair; i++) this.advance(1);
    const { log, written } = this;
    const decoder = new TextDecoder();
    const cursor = new RecordCursor((this.ports as Ports).compression);
    const remaining = new Map<string, number>();
    let previous = -1;
    for (let at = log.logStartOffset; at < log.appendEndOffset;) {
      const read = new Read();
      read.startOffset = at;
      read.maxOffset = log.appendEndOffset;
      read.maxBytes = 1 + this.random.below(2000);
      let isComplete = false;
      this.run(() => {
        isComplete = log.read(read);
      });
      for (let i = 0; i < 1000 && !isComplete && !read.isDone; i++) this.advance(1);
      assert.equal(read.error, 0);
      if (read.bytes === 0) break;
      for (const chunk of read.chunks) {
        for (let i = 0; i < chunk.length; i += batchBytes(chunk, i)) {
          cursor.reset(chunk, i);
          while (cursor.next()) {
            const { offset } = cursor;
            assert.ok(offset > previous, `offsets increase: ${offset} after ${previous}`);
            previous = offset;
            const value = cursor.value === null ? null : decoder.decode(cursor.value);
            const key = decoder.decode(cursor.key ?? new Uint8Array(0));
            assert.deepEqual({ key, value }, written[offset], `at ${offset}`);
            remaining.set(key, offset);
          }
          assert.equal(cursor.flaw, null);
          previous = Math.max(previous, lastOffset(chunk, i));
        }
      }
      at = read.nextOffset;
    }
    const expected = new Map<string, number>();
    for (const [offset, record] of written.entries()) if (record !== null) expected.set(record.key, offset);
    for (const [key, offset] of expected) {
      if (written[offset]?.value === null && remaining.get(key) === undefined) continue;
      assert.equal(remaining.get(key), offset, `the last record of ${key}`);
    }
  }
}

test("a compacted log keeps each key's last record despite random crashes, power losses, truncations and stops", () => {
  let cleanings = 0;
  let swapsFinished = 0;
  for (let seed = 1; seed <= 90; seed++) {
    const world = new CompactedWorld(seed);
    const { random } = world;
    try {
      for (let step = 0; step < 120; step++) {
        const choice = random.below(40);
        if (choice < 26) world.append();
        else if (choice < 32) world.replicate();
        else if (choice === 32) world.truncate();
        else if (choice === 33) world.crash(false);
        else if (choice === 34) world.crash(true);
        else if (choice === 35) world.crashInSwap(random.below(3) > 0);
        else if (choice === 36 && random.below(3) === 0) world.stopCleanly();
        else if (choice === 37) world.verify();
        world.advance(random.below(4) === 0 ? random.below(400) : random.below(30) / 10);
      }
      world.replicate();
      world.advance(3000);
      world.verify();
      world.crash(true);
      world.verify();
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).stack}`);
    }
    cleanings += world.cleanings;
    swapsFinished += world.swapsFinished;
  }
  assert.ok(cleanings > 200, `${cleanings} cleanings`);
  assert.ok(swapsFinished > 10, `${swapsFinished} swaps were completed at startup`);
});

test("a crash at any moment while a compacted log is emptied does not make its gaps look like damage", () => {
  for (let ms = 0; ms < 30; ms++) {
    const world = new CompactedWorld(2);
    for (let batch = 0; batch < 30; batch++) world.append(batch % 3 === 0 ? 1e6 : 1);
    world.advance(100);
    world.replicate();
    world.advance(2000);
    assert.ok(world.log.offsets.gaps.end > 0);
    world.run(() => world.log.truncateFullyAndStartAt(0, "missed-tombstones"));
    world.advance(ms);
    world.crash(ms % 2 === 1);
  }
});
