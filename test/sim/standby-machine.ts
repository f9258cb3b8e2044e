import assert from "node:assert/strict";
import { checkedBatches } from "../../src/admin/backup/batches.ts";
import { sha256Of } from "../../src/admin/backup/manifest.ts";
import type { RoundStore } from "../../src/backup/rounds/round-store.ts";
import type { Site } from "../../src/backup/standby/standby.ts";
import type { Disk, DiskFile } from "../../src/core/ports/index.ts";
import { lastOffset } from "../../src/core/protocol/records/batch.ts";
import { START_OFFSETS } from "../../src/core/storage/directories/log-directory.ts";
import { loadLogNow } from "../../src/core/storage/loading/log-loader.ts";
import { DEFAULT_LOG_CONFIG, DEFAULT_STORAGE_CONFIG } from "../../src/core/storage/log-config.ts";
import { LogContext } from "../../src/core/storage/log-context.ts";
import { TestPorts } from "../../src/core/storage/testing/ports.ts";
import type { Directory } from "../../src/sim/disk/directory.ts";
import { SimDisk } from "../../src/sim/disk/sim-disk.ts";
import { Machine } from "../../src/sim/kernel/machine.ts";
import { Simulation } from "../../src/sim/kernel/simulation.ts";

const LOG_DIRS = ["/a", "/b"];
const CHANGES = /^(write|sync|truncate|rename|remove|make)/;

export class Crash extends Error {}

/** The machine of a standby node, with two log directories on a simulated disk. */
export class StandbyMachine {
  /** Number of changes to the disk so far, and the number at which the process dies. */
  changes = 0;
  crashAt = Number.POSITIVE_INFINITY;
  readonly site: Site;
  private readonly simulation: Simulation;
  private readonly disk: SimDisk;

  constructor(rounds: RoundStore, seed = 1, nodeId = 1) {
    this.simulation = new Simulation(seed);
    const machine = new Machine("standby", "10.0.0.1", 0, 1, 0);
    const behaviour = { readUs: 1, writeUs: 1, syncUs: 1, capacityBytes: 1 << 30, failOneOf: 0, frozenUntilUs: 0 };
    this.disk = new SimDisk(this.simulation, machine, behaviour);
    const port = this.disk.portFor(this.simulation.startProcess(machine, "standby"));
    for (const path of LOG_DIRS) port.makeDirectory(path);
    port.syncDirectorySync("/");
    const layout = { nodeId, savedId: nodeId, logDirs: LOG_DIRS, metadataLogDir: LOG_DIRS[0] };
    // Each node draws other ids for its directories.
    const ports = { ...new TestPorts(undefined, undefined, nodeId), disk: this.watched(port) };
    this.site = { ports, layout, isBroker: true, rounds, restrict: () => undefined };
  }

  restart(losesPower: boolean): void {
    if (losesPower) this.disk.losePower();
    this.crashAt = Number.POSITIVE_INFINITY;
  }

  copyFiles(): Directory {
    return this.disk.copyFiles();
  }

  /** Describes all that a broker would serve. Asserts that it could start without rebuilding anything. */
  contents(): Record<string, unknown> {
    const { ports } = this.site;
    const { disk } = ports;
    const text = (path: string): string => (disk.exists(path) ? String(Buffer.from(disk.readFile(path))) : "");
    const found: Record<string, unknown> = {};
    for (const root of LOG_DIRS) {
      found[root] = [
        /cluster\.id=.*/.exec(text(`${root}/meta.properties`))?.[0],
        sha256Of(disk.readFile(`${root}/bootstrap.checkpoint`)),
      ];
      for (const [, topic, partition, start] of text(`${root}/${START_OFFSETS}`).matchAll(/^(\S+) (\d+) (\d+)$/gm)) {
        const directory = `${root}/${topic}-${partition}`;
        const files = (suffix: string): Buffer[] =>
          disk
            .list(directory)
            .flatMap(({ name }) => (name.endsWith(suffix) ? Buffer.from(disk.readFile(`${directory}/${name}`)) : []));
        const batches = [...checkedBatches(Buffer.concat(files(".log")), ports.digest, directory)];
        const aborts = Buffer.concat(files(".txnindex")).toString("hex");
        const context = new LogContext(ports, DEFAULT_STORAGE_CONFIG);
        const identity = {
          topic,
          partition: Number(partition),
          topicId: "",
          directory,
          parentDirectory: root,
          directoryId: "",
        };
        const options = {
          clean: true,
          recoveryPoint: 0,
          writtenPoint: -1,
          logStartOffset: Number(start),
          mustRewrite: false,
        };
        const log = loadLogNow(context, identity, DEFAULT_LOG_CONFIG, options);
        assert.deepEqual(
          [log.damage, context.repairStats.indexesRebuilt, log.producers.firstUndecidedOffset],
          [null, 0, -1],
        );
        for (const { offsetIndex, path } of log.segments.all) {
          for (let entry = 0; entry < offsetIndex.count; entry++)
            assert.equal(lastOffset(disk.readFile(path), offsetIndex.positionAt(entry)), offsetIndex.offsetAt(entry));
        }
        found[`${topic}-${partition}`] = {
          range: [log.logStartOffset, log.appendEndOffset],
          batches: batches.filter((batch) => lastOffset(batch, 0) >= Number(start)).map(sha256Of),
          aborts,
          files: ["leader-epoch-checkpoint", "partition.metadata"].map((name) => text(`${directory}/${name}`)),
        };
      }
    }
    return found;
  }

  /** Counts the changes, and completes each operation immediately. */
  private watched<T extends Disk | DiskFile>(target: T): T {
    return new Proxy(target, {
      get: (_, name: string) => {
        const member = Reflect.get(target, name);
        if (typeof member !== "function") return member;
        return (...args: unknown[]) => {
          if (CHANGES.test(name)) this.changes++;
          if (this.changes >= this.crashAt) throw new Crash();
          const result = member.apply(target, args);
          while (this.simulation.step()) {}
          // A real file system does not lose a name on its way between two folders.
          if (name === "rename") (target as Disk).syncDirectorySync(String(args[1]).replace(/\/[^/]*$/, ""));
          return name === "open" ? this.watched(result as DiskFile) : result;
        };
      },
    });
  }
}
