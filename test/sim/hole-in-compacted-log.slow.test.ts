import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { type PeerAnswer, PeerBatches } from "../../src/core/replication/repair/peer-batches.ts";
import { batchPlaces, DiskDamage } from "../../src/sim/disk/damage.ts";
import { replaceMethod } from "../../src/sim/planted/plant.ts";
import { StoryCluster } from "./story/cluster.ts";

const RECORDS = 25;
const HOLE_START = 10;
const FOLDER = "/data/t-0";

// A segment of a compacted log is missing. The leader supplies its first batch, but the later ones have other epochs
// than an outdated inventory names. What the repair has fetched is then discarded, and nothing would show that gap.
test("a repair that fails in the middle of a hole fetches the log again from the start of that hole", (t) => {
  const cluster = new StoryCluster();
  cluster.open([1, 2, 3], { "cleanup.policy": "compact" });
  for (let key = 0; key < RECORDS; key++) assert.equal(cluster.offer(100_000, Uint8Array.of(key)), "NONE");
  cluster.shutdown(3);
  new DiskDamage(cluster.disk(3), new SeededRandom(1)).remove(`${FOLDER}/000000000000000000${HOLE_START}.log`);
  const asked: number[] = [];
  const withOtherEpochs = replaceMethod(PeerBatches, "fetch", (original) => {
    return function fetch(this: PeerBatches, ...args: Parameters<PeerBatches["fetch"]>): unknown {
      const [brokerId, log, from, to, done] = args;
      asked.push(from);
      const answer = (real: PeerAnswer): void => done(from > HOLE_START ? { kind: "other" } : real);
      return original.apply(this, [brokerId, log, from, to, answer] as never[]);
    };
  });
  t.after(withOtherEpochs);

  cluster.start(3);
  cluster.until(() => asked.includes(HOLE_START + 1), 10_000, "the repair has the first batch");
  cluster.until(() => /A damaged log was replaced/.test(cluster.transcript(2000)), 20_000, "the log is fetched again");
  assert.match(cluster.transcript(2000), new RegExp(`topic=t partition=0 offset=${HOLE_START} reason=bad bytes`));
  cluster.untilInSync();
  const segments = [...cluster.disk(3).filesBelow(FOLDER)].filter(([path]) => path.endsWith(".log"));
  assert.equal(segments.flatMap(([, file]) => batchPlaces(file.contents())).length, RECORDS);
});
