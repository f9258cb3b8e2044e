import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { DiskDamage } from "../../src/sim/disk/damage.ts";
import { productionParts, runSeed } from "../../src/sim/index.ts";
import { sampleSize, unlessAllVariants } from "../support/variants.ts";
import {
  assertNoDamage,
  type DiskWatcher,
  directoryCluster,
  FROM,
  folders,
  keepProducing,
  META,
  moveTo,
  requestMove,
  TO,
  untilIn,
  watchDisk,
  withLog,
} from "./directories.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO } from "./story/options.ts";

const RECORDS = 24;
const LISTING = `writeFileAtomically ${TO}/recovery-point-offset-checkpoint`;

interface Run {
  readonly cluster: StoryCluster;
  readonly stopProducer: () => void;
}

/** Returns a cluster whose log has three segments and gets a record every 2 ms. */
function underLoad(ackAfter: string): Run {
  const cluster = withLog(directoryCluster({ properties: { ...NO_UNDO, "holdfast.ack.after": ackAfter } }), 0);
  const stopProducer = keepProducing(cluster, 0, 2);
  cluster.until(() => cluster.written.length >= RECORDS, 5000, "the log is filled");
  cluster.deleteRecords(3);
  cluster.runOn(1, () => cluster.node(1).logs?.checkpointNow());
  cluster.run(5);
  return { cluster, stopProducer };
}

/**
 * Moves the log, and calls `atStep` before each disk operation from the request to the removal of the
 * old folder. The producer stops after the switch. Returns early once `isOver` is true.
 */
function move({ cluster, stopProducer }: Run, atStep: DiskWatcher, isOver = () => false): void {
  watchDisk(cluster, atStep);
  requestMove(cluster, TO);
  const { simulation } = cluster;
  for (const endMs = cluster.nowMs + 5000; !isOver() && folders(cluster).join() !== `${TO}/t-0`; simulation.step()) {
    assert.ok(cluster.nowMs < endMs, `the move does not end\n${cluster.transcript()}`);
    if (cluster.written.length > RECORDS + 20) stopProducer();
  }
  stopProducer();
}

/** Returns the disk operations of an undisturbed move. */
function stepsOf(ackAfter: string): string[] {
  const steps: string[] = [];
  move(underLoad(ackAfter), (operation, path) => void steps.push(`${operation} ${path}`));
  assert.ok(steps.length > 100);
  return steps;
}

/** The gate runs every `interval`th step, and those at the two renames and the listing in the target. */
function sampled(steps: readonly string[], interval: number): number[] {
  const isRename = (step = ""): boolean => /^rename \/\w+\/t-0[^/]*$/.test(step) || step === LISTING;
  return [...steps.keys()].filter(
    (at) => at % sampleSize(interval, 1) === 0 || [at - 1, at].some((near) => isRename(steps[near])),
  );
}

/** Restarts the broker, and checks the records, the producer's state and the folders. */
function assertRecovers(cluster: StoryCluster, required: number, where: string, isCopyKept = false): void {
  watchDisk(cluster, null);
  cluster.restart(1);
  const end = cluster.log().logEndOffset;
  assert.ok(end >= required, `${where}: the log ends at ${end} instead of ${required}`);
  cluster.written.length = Math.min(end, cluster.written.length);
  // The first record is a retry, which must get its original offset.
  const stopProducer = keepProducing(cluster, end - 1, 2);
  cluster.until(() => cluster.written.length > end + 2, 5000, `${where}: the producer continues`);
  stopProducer();
  cluster.until(() => folders(cluster).length === 1, 5000, `${where}: one folder remains`);
  untilIn(cluster, cluster.log().parentDirectory);
  cluster.assertReadable(3);
  if (isCopyKept) assert.doesNotMatch(cluster.transcript(2000), /damaged/, where);
  else assertNoDamage(cluster, where);
}

class Crash extends Error {}

for (const [name, ackAfter, losesPower] of [
  ["is killed", "write", false],
  ["loses power", "write", true],
  ["syncs every write and loses power", "fsync", true],
] as const) {
  test(`a broker that ${name} at any disk operation of a move loses nothing and leaves no folder behind`, () => {
    const steps = stepsOf(ackAfter);
    for (const step of sampled(steps, 31)) {
      const run = underLoad(ackAfter);
      const { cluster } = run;
      const where = `step ${step} of ${steps.length}, ${steps[step]}`;
      const log = cluster.log();
      let count = 0;
      const crashAtStep = (): undefined => {
        if (count++ >= step) throw new Crash();
      };
      try {
        move(run, crashAtStep, () => count > step);
      } catch (error) {
        if (!(error instanceof Crash)) throw error;
        run.stopProducer();
      }
      assert.ok(count > step, where);
      const hadFuture = folders(cluster).some((path) => path.startsWith(TO));
      cluster.kill(1, losesPower);
      // Apache Kafka does not start with two logs of one name.
      assert.ok(folders(cluster).filter((path) => path.endsWith("/t-0")).length <= 1, where);
      cluster.run(1);
      assertRecovers(cluster, losesPower ? log.flushedOffset : cluster.written.length, where);
      if (hadFuture && !losesPower) assert.deepEqual(folders(cluster), [`${TO}/t-0`], where);
    }
  });
}

test("a start on a full disk syncs the old folder's new name before it deletes the files", () => {
  const run = underLoad("write");
  const { cluster } = run;
  const isRenamed = () => folders(cluster).some((path) => path.endsWith("-delete"));
  move(run, () => undefined, isRenamed);
  cluster.kill(1);
  cluster.disk(1).behaviour.capacityBytes = cluster.disk(1).usedBytes;
  const steps: string[] = [];
  watchDisk(cluster, (operation, path) => void steps.push(`${operation} ${path}`));
  cluster.start(1);
  const removal = steps.findIndex((step) => /^remove .*-delete\//.test(step));
  assert.ok(removal > 0 && steps.slice(0, removal).includes(`syncDirectorySync ${FROM}`), steps.join("\n"));
});

test("a broker that is shut down at any disk operation of a move completes it after its restart", () => {
  const steps = stepsOf("write");
  for (const step of sampled(steps, 97)) {
    const run = underLoad("write");
    const { cluster } = run;
    let count = 0;
    move(
      run,
      () => void count++,
      () => count > step,
    );
    // Without the controller's response, the broker stops while the move is where it was.
    cluster.runOn(1, () => cluster.node(1).replicas?.moves?.stop());
    assert.equal(cluster.shutdown(1), "The node was shut down.");
    assertRecovers(cluster, cluster.written.length, `step ${step}, ${steps[step]}`);
    assert.deepEqual(folders(cluster), [`${TO}/t-0`]);
  }
});

test("a move that is cancelled or redirected at any disk operation ends in the requested directory", () => {
  const steps = stepsOf("write");
  for (const step of sampled(steps, 97)) {
    const run = underLoad("write");
    const { cluster } = run;
    const path = step % 2 === 0 ? FROM : META;
    let count = 0;
    move(
      { cluster, stopProducer: () => {} },
      () => void count++,
      // The second request has its own connection, so it could overtake the first.
      () => count > step && folders(cluster).some((folder) => folder.startsWith(TO)),
    );
    assert.equal(moveTo(cluster, path), "NONE");
    cluster.run(20);
    run.stopProducer();
    untilIn(cluster, path);
    cluster.kill(1);
    assertRecovers(cluster, cluster.written.length, `step ${step}, ${steps[step]}`);
    assert.deepEqual(folders(cluster), [`${path}/t-0`]);
  }
});

for (const failing of [FROM, TO]) {
  test(`a failure of the ${failing === TO ? "target" : "source"} at any disk operation of a move loses nothing`, () => {
    const steps = stepsOf("write");
    for (const step of sampled(steps, 97)) {
      const run = underLoad("write");
      const { cluster } = run;
      const where = `step ${step}, ${steps[step]}`;
      let count = 0;
      const failFromStep = (_: string, path: string): string | undefined => {
        if (count++ < step) return undefined;
        run.stopProducer();
        return path.startsWith(failing) ? "EIO" : undefined;
      };
      move(run, failFromStep, () => count > step);
      cluster.run(1000);
      // After a failed sync, the broker has stopped. Otherwise the controller must know whether it can lead.
      if (cluster.running().length > 0)
        assert.equal(cluster.partition().leader, cluster.log(1) === null ? -1 : 1, where);
      cluster.kill(1);
      // The operator removes the partial copy, which is kept in case the source does not come back.
      const copy = failing === FROM ? cluster.files(1, TO).find((name) => name.endsWith("-stray")) : undefined;
      if (copy !== undefined) new DiskDamage(cluster.disk(1), new SeededRandom(1)).remove(`${TO}/${copy}`);
      assertRecovers(cluster, cluster.written.length, where, copy !== undefined);
    }
  });
}

test("moves between log directories keep all invariants under random faults", { skip: unlessAllVariants }, () => {
  // Seed 21059 loses the inventory of a log whose old folder is gone, and whose copy still has the future name.
  for (const seed of [...Array.from({ length: 20 }, (_, index) => index + 1), 21059]) {
    const options = { verbose: false, hasDirectoryMoves: true, isTiered: seed % 5 === 0 };
    const result = runSeed(seed, productionParts(), options, () => seed === 20);
    const command = `npm run sim -- --directory-moves${options.isTiered ? " --tiered" : ""} --seed ${seed}`;
    assert.equal(result.violation?.message, undefined, command);
    assert.ok(result.deterministic);
    assert.ok(result.counters.has("log directory requested"));
  }
});
