import { Holdfast } from "../../../../src/index.ts";
import type { Model } from "../model.ts";
import { checkRecords } from "./checks.ts";
import { checkGuest } from "./logins.ts";
import { onlyIf, type StepKinds } from "./step.ts";

const MAX_SNAPSHOTS = 3;

/** Returns each snapshot's number, followed by each of `ways`. */
function snapshotVariants({ snapshots }: Model, ways: readonly string[]): string[] {
  return snapshots.flatMap((_, index) => ways.map((way) => `${index} ${way}`));
}

/** Steps that take snapshots and use them. */
export const SNAPSHOT_STEPS: StepKinds = {
  snapshot: {
    weight: 4,
    // A snapshot is refused until a broker that lost power has restarted.
    variants: ({ snapshots, outage }) => onlyIf(snapshots.length < MAX_SNAPSHOTS && outage?.kind !== "powerless"),
    async run({ cluster, model, snapshots }) {
      snapshots.push(await cluster.snapshot());
      model.snapshots.push(structuredClone(model.stored));
    },
  },
  restore: {
    weight: 8,
    variants: (model) => snapshotVariants(model, ["memory", "file", "twice"]),
    async run(world, index, way) {
      const { cluster, model, snapshots } = world;
      const snapshot = snapshots[Number(index)];
      const source = way === "file" ? await world.save(snapshot) : snapshot;
      // A test that times out can leave its restore running. The later call decides the outcome.
      const earlier = way === "twice" ? cluster.restore(snapshots[0]) : null;
      await Promise.all([earlier, cluster.restore(source)]);
      model.restore(model.snapshots[Number(index)]);
    },
  },
  copy: {
    weight: 1,
    variants: (model) => snapshotVariants(model, ["memory", "file"]),
    async run(world, index, way) {
      const { model, snapshots } = world;
      const [snapshot, stored] = [snapshots[Number(index)], model.snapshots[Number(index)]];
      await using copy = await Holdfast.start({ from: way === "file" ? await world.save(snapshot) : snapshot });
      await checkRecords(world, copy, stored);
      // A file contains no users.
      if (model.isSecure && way === "memory") await checkGuest(copy, stored);
    },
  },
};
