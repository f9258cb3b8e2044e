import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { Machine } from "../kernel/machine.ts";
import { Simulation } from "../kernel/simulation.ts";
import { NO_PRODUCER, writeBatch } from "../workload/records.ts";
import { DiskDamage } from "./damage.ts";
import { SimDisk } from "./sim-disk.ts";

const PATH = "/data/t-0/file";

/** Returns a disk with an open file that contains 1 to 4, and contained 1 and 2 in `older`. */
function diskWithFile() {
  const simulation = new Simulation(1);
  const machine = new Machine("a", "10.0.0.1", 0, 1, 0);
  const behaviour = { readUs: 1, writeUs: 1, syncUs: 1, capacityBytes: 1 << 20, failOneOf: 0, frozenUntilUs: 0 };
  const disk = new SimDisk(simulation, machine, behaviour);
  const port = disk.portFor(simulation.startProcess(machine, "a"));
  port.makeDirectory("/data/t-0");
  const file = port.open(PATH, true);
  file.writeSync(Uint8Array.of(1, 2), 0);
  const older = disk.root.clone();
  file.writeSync(Uint8Array.of(3, 4), 2);
  for (const path of ["/", "/data", "/data/t-0"]) port.syncDirectorySync(path);
  return { disk, port, file, older, damage: new DiskDamage(disk, new SeededRandom(1)) };
}

test("a rollback keeps a file's identity and changes the open file", () => {
  const { port, file, older, damage } = diskWithFile();
  const identity = file.identity?.();
  damage.rollBack("/data", older);
  assert.deepEqual([...port.readFile(PATH)], [1, 2]);
  assert.equal(file.size(), 2);
  assert.equal(port.open(PATH, false).identity?.(), identity);
});

test("an older copy is a new file, and the open file is unchanged", () => {
  const { port, file, older, damage } = diskWithFile();
  damage.restoreCopy("/data", older);
  assert.deepEqual([...port.readFile(PATH)], [1, 2]);
  assert.equal(file.size(), 4);
  assert.notEqual(port.open(PATH, false).identity?.(), file.identity?.());
});

test("damage survives a power loss", () => {
  const { disk, port, damage } = diskWithFile();
  damage.flip(PATH, 3);
  const flipped = port.readFile(PATH);
  assert.notEqual(flipped[3], 4);
  disk.losePower();
  assert.deepEqual(port.readFile(PATH), flipped);
  damage.remove("/data/t-0");
  disk.losePower();
  assert.deepEqual(port.list("/data"), []);
});

test("damage that would change nothing is reported as null", () => {
  const { disk, damage } = diskWithFile();
  assert.equal(damage.remove("/data/missing"), null);
  assert.equal(damage.swap(PATH, PATH), null);
  assert.equal(damage.rollBack(PATH, disk.root.clone()), null);
});

test("forbidding flips in leader epochs spares no other byte of a segment", () => {
  const { disk, port } = diskWithFile();
  const path = "/data/t-0/0.log";
  const batch = writeBatch({ ...NO_PRODUCER, timestamp: 0, values: ["a"] });
  const damage = new DiskDamage(disk, new SeededRandom(1), () => false);
  const spared = [...batch.keys()].filter((at) => {
    port.writeFileAtomicallySync(path, Uint8Array.of(...batch, ...batch));
    return damage.flip(path, batch.length + at) === null;
  });
  assert.deepEqual(spared, [12, 13, 14, 15]);
});
