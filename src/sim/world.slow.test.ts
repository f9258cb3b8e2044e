import assert from "node:assert/strict";
import { test } from "node:test";
import { readInt32, writeInt32 } from "../core/base/bytes.ts";
import { SeededRandom } from "../core/base/random.ts";
import type { Connection, ConnectionHandler, DiskError, DiskFile, ListenHandler, Ports } from "../core/ports/index.ts";
import type { ClusterChecker } from "./checkers/cluster-checker.ts";
import { createSimPorts } from "./ports.ts";
import { type Scenario, scenarioWithoutMoves } from "./scenario.ts";
import type { Program, SimNode } from "./sim-node.ts";
import type { Workload } from "./workload/workload.ts";
import { World, type WorldParts } from "./world.ts";

/**
 * A substitute for the broker. It increments a counter in a file 20 times per second, and sends the
 * value to its peers after each sync. After a restart, the file must contain at least the last
 * synced value.
 */
class Counter implements ListenHandler, ConnectionHandler {
  private readonly ports: Ports;
  private readonly counts: Map<number, number>;
  private readonly node: SimNode;
  private readonly file: DiskFile;
  private readonly links: Connection[] = [];
  private count: number;
  received = 0;

  constructor(ports: Ports, node: SimNode, counts: Map<number, number>) {
    this.ports = ports;
    this.counts = counts;
    this.node = node;
    this.file = ports.disk.open("/data/count", false);
    const bytes = new Uint8Array(4);
    this.file.readSync(bytes, 0, 4, 0);
    this.count = readInt32(bytes, 0);
    assert.ok(this.count >= (counts.get(node.id) ?? 0), "synced data survives");
    ports.network.listen(node.machine.address, 1, this);
    for (let i = 1; i <= 3; i++) {
      if (i !== node.id) this.links.push(ports.network.connect(`10.0.0.${i}`, 1, this));
    }
    ports.timers.schedule(50, this);
  }

  onTimer(): void {
    this.ports.timers.schedule(50, this);
    const bytes = new Uint8Array(4);
    writeInt32(bytes, 0, ++this.count);
    const count = this.count;
    this.file.write(0, [bytes], {
      onDiskDone: (writeError: DiskError | null) => {
        if (writeError !== null) return;
        this.file.sync({
          onDiskDone: (error: DiskError | null) => {
            if (error !== null) return;
            this.counts.set(this.node.id, Math.max(count, this.counts.get(this.node.id) ?? 0));
            for (const link of this.links) link.send([bytes]);
          },
        });
      },
    });
  }

  onListening(): void {}
  onListenError(): void {
    assert.fail("the port is free");
  }
  onAccept(): ConnectionHandler {
    return this;
  }
  onOpen(): void {}
  onData(bytes: Uint8Array): void {
    this.received += bytes.length;
  }
  onDrain(): void {}
  onClose(): void {}
}

function counterParts(counts: Map<number, number>): WorldParts {
  return {
    program: (world): Program => ({
      format(node) {
        const process = world.simulation.startProcess(node.machine, "format");
        const disk = node.disk.portFor(process);
        disk.makeDirectory("/data");
        const file = disk.open("/data/count", true);
        file.writeSync(new Uint8Array(4), 0);
        file.syncSync();
        for (const path of ["/", "/data"]) disk.syncDirectory(path, { onDiskDone: () => {} });
        counts.set(node.id, 0);
        node.disk.root.sync();
      },
      start(node) {
        const logger = world.ring.loggerFor(node.machine.name);
        const process = node.process;
        assert.ok(process !== null);
        const ports = createSimPorts(world.simulation, world.network, node.disk, process, new SeededRandom(1), logger);
        new Counter(ports, node, counts);
        return { shutdown: () => world.onProgramStopped(node, process, "shutdown requested", true) };
      },
    }),
    checker: () =>
      ({
        start() {},
        stop() {},
        finish() {},
        onStarting: (node: SimNode) => {
          node.damaged = false;
        },
        onStarted() {},
        onStopped() {},
        onWiped() {},
        onDamaged() {},
        afterEvent() {},
        controllerNode: () => null,
        leaderNode: () => null,
        followerNode: () => null,
        metadata: { currentVoters: [] },
      }) as unknown as ClusterChecker,
    workload: () =>
      ({
        start() {},
        finish() {},
        startOthers() {},
        aging: null,
        electPreferred: () => true,
        deleteRecords: () => true,
        createExtraTopic: () => true,
      }) as unknown as Workload,
  };
}

/** The counter cannot repair its file. */
function withoutFileDamage(scenario: Scenario): Scenario {
  return { ...scenario, faults: scenario.faults.filter(({ kind }) => !kind.startsWith("damage-")) };
}

function run(scenario: Scenario) {
  const counts = new Map<number, number>();
  const world = new World(scenario, counterParts(counts), false);
  const violation = world.run();
  assert.equal(violation, null, violation?.message);
  return { world, counts };
}

test("two runs with the same seed produce identical events despite faults", () => {
  const kinds = new Set<string>();
  for (let seed = 1; seed <= 60; seed++) {
    const scenario = withoutFileDamage(scenarioWithoutMoves(seed));
    const first = run(scenario);
    const second = run(scenario);
    assert.equal(first.world.simulation.trace.hex(), second.world.simulation.trace.hex());
    assert.ok(first.world.faults.applied >= 3);
    for (const node of first.world.nodes)
      assert.ok(node.running, `node ${node.id} of seed ${seed} is ${node.stopReason}`);
    for (const count of first.counts.values()) assert.ok(count > 100);
    for (const name of first.world.counters.keys()) kinds.add(name);
  }
  for (const kind of ["crash", "power-loss", "pause", "isolate", "cut-one-way", "shutdown", "wipe", "disk-errors"]) {
    assert.ok(kinds.has(`fault: ${kind}`), kind);
  }
});

test("different seeds produce different runs", () => {
  const hash = (seed: number) => run(withoutFileDamage(scenarioWithoutMoves(seed))).world.simulation.trace.hex();
  assert.notEqual(hash(1), hash(2));
});
