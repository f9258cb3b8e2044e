import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../core/base/random.ts";
import { METADATA_TOPIC_ID } from "../core/base/uuid.ts";
import { setBaseOffset, setPartitionLeaderEpoch } from "../core/protocol/records/batch.ts";
import { Log } from "../core/storage/log.ts";
import { DEFAULT_LOG_CONFIG, DEFAULT_STORAGE_CONFIG } from "../core/storage/log-config.ts";
import { LogManager } from "../core/storage/log-manager.ts";
import { batchOf } from "../core/storage/testing/batches.ts";
import type { ClusterChecker } from "./checkers/cluster-checker.ts";
import type { LogProbe } from "./checkers/probes.ts";
import type { ShadowBatch } from "./checkers/shadow-log.ts";
import { SimDisk } from "./disk/sim-disk.ts";
import { Machine } from "./kernel/machine.ts";
import { Simulation } from "./kernel/simulation.ts";
import { LogRing } from "./log-ring.ts";
import { SimNetwork } from "./network/sim-network.ts";
import { observerFor } from "./observer.ts";
import { createSimPorts } from "./ports.ts";

const SILENT = { onLogWritten() {}, onLogFlushed() {}, onLogFailed() {}, onLogDamaged() {} };

/**
 * Returns a log on a simulated disk. `calls` lists the notifications that the checkers received.
 */
function openWatchedLog() {
  const simulation = new Simulation(1);
  const machine = new Machine("a", "10.0.0.1", 0, 1, 0);
  const network = new SimNetwork(simulation, {
    latencyMinUs: 1,
    latencySpreadUs: 1,
    splitOneOf: 0,
    spikeOneOf: 0,
    spikeUs: 0,
  });
  network.addMachine(machine);
  const disk = new SimDisk(simulation, machine, {
    readUs: 1,
    writeUs: 1,
    syncUs: 1,
    capacityBytes: 1 << 30,
    failOneOf: 0,
    frozenUntilUs: 0,
  });
  const process = simulation.startProcess(machine, "a");
  const logger = new LogRing(simulation, 10, false).loggerFor("a");
  const ports = createSimPorts(simulation, network, disk, process, new SeededRandom(1), logger);
  ports.disk.makeDirectory("/data");
  const calls: string[] = [];
  const checker = {
    beforeTruncation: (log: LogProbe) => calls.push(`seen with end ${log.appendEndOffset}`),
    onLogAppend: (_log: LogProbe, batches: readonly ShadowBatch[], asLeader: boolean) => {
      for (const batch of batches) {
        calls.push(`${asLeader ? "leader" : "follower"} ${batch.base}..${batch.last} of ${batch.epoch}`);
      }
    },
    onLogTruncate: (_log: LogProbe, offset: number, why: string) => calls.push(`${why} ${offset}`),
    markers: { onAppended() {} },
    onDeletion() {},
  };
  const observer = observerFor({ checker: checker as unknown as ClusterChecker });
  const watchedPorts = { ...ports, observer, smallSizes: { segmentBytes: 200 } };
  const config = { ...DEFAULT_STORAGE_CONFIG, clusterId: METADATA_TOPIC_ID, nodeId: 1 };
  const manager = LogManager.open(watchedPorts, config, ["/data"], { onDirectoryFailed() {} });
  const log = manager.create("t", "BAAAAAAAAAAAAAAAAAAAAQ", 0, { config: DEFAULT_LOG_CONFIG });
  log.setListener(SILENT);
  return { simulation, log, calls };
}

test("each append is reported with its final offsets and a flag for leader appends", () => {
  const { simulation, log, calls } = openWatchedLog();
  log.appendAsLeader(batchOf(["a", "b"]), 3);
  log.appendAsLeader(batchOf(["c"]), 4);
  simulation.runUntil(1_000_000);
  const copy = batchOf(["d"]);
  setBaseOffset(copy, 0, 3);
  setPartitionLeaderEpoch(copy, 0, 4);
  log.appendAsFollower(copy);
  assert.deepEqual(calls, ["leader 0..1 of 3", "leader 2..2 of 4", "follower 3..3 of 4"]);
});

test("the checker inspects a log before it is truncated, and then receives the new end offset", () => {
  const { log, calls } = openWatchedLog();
  log.appendAsLeader(batchOf(["a", "b", "c"]), 0);
  log.appendAsLeader(batchOf(["d", "e", "f"]), 0);
  calls.length = 0;
  log.truncateTo(5, "diverged");
  log.truncateTo(9, "diverged");
  log.truncateFullyAndStartAt(20, "leader-start");
  assert.deepEqual(calls, ["seen with end 6", "truncate 3", "seen with end 3", "seen with end 3", "restart 20"]);
});

test("a checker sees only the logs of its own world", () => {
  const [first, second] = [openWatchedLog(), openWatchedLog()];
  first.log.appendAsLeader(batchOf(["a"]), 0);
  assert.deepEqual([first.calls, second.calls], [["leader 0..0 of 0"], []]);
});

test("segments have the size that the scenario specifies", () => {
  const { log } = openWatchedLog();
  for (let i = 0; i < 10; i++) log.appendAsLeader(batchOf(["0123456789"]), 0);
  assert.ok(log instanceof Log);
  assert.ok(log.segments.all.length >= 4, String(log.segments.all.length));
});
