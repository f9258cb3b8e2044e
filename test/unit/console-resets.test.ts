import assert from "node:assert/strict";
import { test } from "node:test";
import { commitOffsets, committedOffsets } from "../../src/admin/groups/groups.ts";
import type { PastReset, UndoOfReset } from "../../src/console/reset-shapes.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { SimulatedConsole } from "../support/simulated-console.ts";

// Tests resets of offsets through the console's routes, and their undo. The tests share one cluster.

let started: Promise<SimulatedConsole> | undefined;

/** Creates a topic with 50 records, and a group of the same name that has committed offset 10. */
async function makeGroup(name: string) {
  started ??= SimulatedConsole.start();
  const simulated = await started;
  const commit = (after: number) =>
    simulated.admin((admin) => commitOffsets(admin, name, [{ topic: name, partition: 0, before: null, after }]));
  await simulated.route("/api/topics", { name, partitions: 1, replicas: 3 });
  await simulated.admin((admin) => produceRecords(admin, name, Array(50).fill("a"), {}));
  await commit(10);
  const post = <R>(action: string, body: object, status?: number) =>
    simulated.route<R & { error: string }>(`/api/groups/${name}/${action}`, body, status);
  return {
    simulated,
    commit,
    reset: (body: object, status?: number) => post<{ id: number }>("reset", { ...body, dryRun: false }, status),
    undo: (body: object, status?: number) => post<UndoOfReset>("undo-reset", body, status),
    offset: async () => (await simulated.admin((admin) => committedOffsets(admin, name))).get(`${name}-0`),
    undone: async () => (await simulated.route<PastReset[]>("/api/resets"))[0].undone,
  };
}

test("a reset is refused if the group has moved since its dry run", async () => {
  const { reset, offset } = await makeGroup("previewed");
  const shift = { to: "shift", value: 5, previewed: [10] };
  await reset(shift);
  assert.match((await reset(shift, 409)).error, /have changed since the dry run/);
  assert.equal(await offset(), 15);
});

test("a reset is undone once, and only in its own group", async () => {
  const [own, other] = [await makeGroup("own"), await makeGroup("other")];
  const { id } = await own.reset({ to: "latest" });
  assert.match((await other.undo({ id, accept: true }, 409)).error, /remembers no reset \d+ of group other/);
  assert.deepEqual(await own.undo({ id }), { objections: [] });
  assert.deepEqual([await own.offset(), await own.undone()], [10, ["The previous offsets are back."]]);
  await own.commit(20);
  assert.match((await own.undo({ id, accept: true }, 409)).error, /already been undone/);
  assert.equal(await own.offset(), 20);
});

test("an undo asks before it discards what the group has committed since", async () => {
  const { reset, commit, undo, offset } = await makeGroup("moved");
  const { id } = await reset({ to: "earliest" });
  await commit(30);
  assert.deepEqual((await undo({ id })).objections, [
    "The group has moved since this reset: it now has offset 30 in moved-0.",
  ]);
  assert.equal(await offset(), 30);
  await undo({ id, accept: true });
  assert.equal(await offset(), 10);
});

test("an undo asks if the previous offset has left the log, and does not claim that it is back", async () => {
  const { simulated, reset, undo, offset, undone } = await makeGroup("expired");
  const { id } = await reset({ to: "latest" });
  const deletion = { partition: 0, target: { kind: "offset", offset: 40 }, typed: "expired", dryRun: false };
  await simulated.route("/api/topics/expired/delete-records", deletion);
  const outside = "Offset 10 is outside expired-0, whose nearest offset is 40.";
  assert.deepEqual([(await undo({ id })).objections, await offset()], [[outside], 50]);
  await undo({ id, accept: true });
  assert.deepEqual([await undone(), await offset()], [["Not all previous offsets could be restored.", outside], 40]);
});
