// Opens and continues the places that earlier commits' programs wrote. test/mixed/backups.long.test.ts runs these
// programs on a place of this one.
import assert from "node:assert/strict";
import { test } from "node:test";
import { COMMITS, type Recording, recordingOf } from "./recording.ts";
import { type Files, momentFrom, Site, stop } from "./site.ts";

function siteWith(folders: Record<string, Files>): Site {
  const site = new Site();
  for (const [name, files] of Object.entries(folders)) site.write(name, files);
  return site;
}

async function assertSameRestores(site: Site, restores: Recording["restores"]): Promise<void> {
  for (const { choice, logs } of restores) assert.deepEqual(await site.restored(...choice), logs, choice.join(" "));
}

/** Returns the fields of `found` that `earlier` has, at any depth. A later release may add fields. */
function withFieldsOf(earlier: unknown, found: unknown): unknown {
  if (typeof earlier !== "object" || typeof found !== "object" || earlier === null || found === null) return found;
  if (Array.isArray(found)) return found.map((each, at) => withFieldsOf(Reflect.get(earlier, at), each));
  return Object.fromEntries(
    Object.entries(earlier).map(([name, value]) => [name, withFieldsOf(value, Reflect.get(found, name))]),
  );
}

for (const commit of COMMITS) {
  const { node, orders, place, list, restores, continuous } = recordingOf(commit);

  test(`a place of ${commit} lists the same and restores to the same bytes, and reading changes nothing`, async () => {
    await using site = siteWith({ place });
    assert.deepEqual(withFieldsOf(list, await site.backup("list")), list);
    assert.deepEqual((await site.backup("verify")).problems, []);
    await assertSameRestores(site, restores);
    assert.deepEqual(site.read("place"), place);
  });

  test(`a place of ${commit} is continued${continuous ? ", and so is its standby" : ""}`, async () => {
    await using site = siteWith({ place, node, ...(continuous && { standby: continuous.standby }) });
    const main = await site.serve("node");
    const standby = await site.config("standby");
    const follow = () => site.start("backup", "follow", site.place, ...standby, "--json");
    // Standbys are upgraded first.
    const early = continuous && follow();
    if (early) await momentFrom(early);
    else assert.equal((await site.backup("create")).copiedBytes, 0);
    const run = site.start("backup", "run", site.place, "--every", "1s", "--json");
    await momentFrom(run);
    await site.out("produce", "orders", "latest", "--partition", "0");
    const last = JSON.parse((await stop(run)).at(-1) as string);
    await momentFrom(early ?? follow(), last.takenAt);
    await stop(main);

    const { backups, damaged, missingFiles } = await site.backup("list");
    assert.deepEqual(withFieldsOf(list.backups, backups.slice(0, list.backups.length)), list.backups);
    assert.deepEqual([damaged, missingFiles, (await site.backup("verify")).problems], [[], [], []]);
    await assertSameRestores(
      site,
      restores.filter(({ choice }) => choice.length > 0),
    );
    const newest = await site.restored();
    await site.backup("promote", ...standby);
    assert.deepEqual(site.logsOf("standby"), newest);
    await site.serve("standby");
    const lines = await site.out("consume", "orders", "--partition", "0", "--from-beginning");
    assert.deepEqual(lines.trim().split("\n"), [...orders, "latest"]);
  });

  if (continuous === undefined) continue;

  test(`a promotion by ${commit} holds for the other nodes and for writers`, async () => {
    await using site = siteWith({ place: continuous.promotedPlace, standby: continuous.standby, node });
    const { takenAt, restoredClusterId } = await site.backup("promote", ...(await site.config("standby")));
    assert.deepEqual({ takenAt, restoredClusterId }, continuous.promoted);
    assert.deepEqual(site.logsOf("standby"), continuous.promotedLogs);
    await site.serve("node");
    const { code, stderr } = await site.start("backup", "run", site.place).ended;
    assert.deepEqual([code, /promoted/.test(stderr)], [1, true], stderr);
  });
}

const flipped = (base64: string): string => {
  const bytes = Buffer.from(base64, "base64");
  bytes[bytes.length >> 1] ^= 1;
  return bytes.toString("base64");
};

for (const commit of COMMITS) {
  const { place, restores, continuous } = recordingOf(commit);
  const names = (folder: string): string[] => Object.keys(place).filter((name) => name.startsWith(folder));
  const [, manifest] = names("backups/");
  const victims = [manifest, ...(continuous ? [names("chains/")[0], names("rounds/")[1]] : [])];

  test(`a damaged place of ${commit} names each damaged file, and restores what does not need it`, async () => {
    for (const victim of victims) {
      await using site = siteWith({ place: { ...place, [victim]: flipped(place[victim]) } });
      const { stdout, stderr } = await site.start("backup", victim === manifest ? "list" : "verify", site.place).ended;
      assert.match(stdout + stderr, victim === manifest ? /manifest of backup 3 is damaged/ : new RegExp(victim));
      await assertSameRestores(site, restores.slice(0, continuous ? 2 : 1));
    }
  });
}

test("an import names a backup that has left no trace, and does not restore an earlier one in its place", async () => {
  const { place, list } = recordingOf("86ed7544");
  const { "backups/000003.json": _manifest, "holdfast-backup.json": _stamp, ...rest } = place;
  await using site = siteWith({ place: rest });
  const at = new Date(list.backups[1].takenAt).toISOString();
  const restore = site.start("backup", "restore", site.place, "--at", at, ...(await site.config("restored")));
  const { code, stderr } = await restore.ended;
  assert.equal(code, 1);
  assert.match(stderr, new RegExp(`backup 3.*${new Date(list.backups[0].takenAt).toISOString()}`, "s"));
});

test("restore --at after the end of a continuous backup names the last moment, and restores nothing", async () => {
  const { place, continuous } = recordingOf("86ed7544");
  const lastMs = continuous?.promoted.takenAt ?? assert.fail();
  await using site = siteWith({ place });
  const at = new Date(lastMs + 600_000).toISOString();
  const restore = site.start("backup", "restore", site.place, "--at", at, ...(await site.config("restored")));
  const { code, stderr } = await restore.ended;
  assert.equal(code, 1);
  assert.match(stderr, new RegExp(`has a gap at ${at}.*before it is ${new Date(lastMs).toISOString()}`, "s"));
});
