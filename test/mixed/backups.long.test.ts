// Earlier commits' programs must leave a place alone once this one has written to it.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { COMMITS, recordingOf } from "../e2e/old-places/recording.ts";
import { type Files, momentFrom, Site, stop } from "../e2e/old-places/site.ts";
import { until } from "../support/cluster.ts";
import { buildCommit } from "../support/commit-build.ts";
import { MAIN, type Running } from "../support/main-process.ts";
import { sample } from "../support/variants.ts";

function withoutLocks(files: Files): Files {
  return Object.fromEntries(Object.entries(files).filter(([name]) => name !== ".lock"));
}

// Each commit has to be built, so the gate takes only the newest.
for (const commit of sample(COMMITS.toReversed())) {
  const { node, orders, place, continuous } = recordingOf(commit);
  const earlier = join((await buildCommit(commit)).root, "bin", "holdfast.js");

  const startEarlier = (site: Site, command: string, ...args: string[]): Running => {
    site.main = earlier;
    const running = site.start("backup", command, site.place, ...args);
    site.main = MAIN;
    return running;
  };

  test(`each command of ${commit} refuses an upgraded place, and changes nothing`, async () => {
    await using site = new Site();
    for (const [name, files] of Object.entries({ node, place, standby: continuous?.standby ?? {} }))
      site.write(name, files);
    await site.serve("node");
    await site.backup("create");
    const before = withoutLocks(site.read("place"));
    const standby = await site.config("standby");
    const commands = [["create", "--keep", "1"], ["list"], ["verify"], ["restore", ...(await site.config("restored"))]];
    if (continuous)
      commands.push(
        ["run", "--keep-for", "1s"],
        ["remove", "--id", "2", "--yes"],
        ["follow", ...standby],
        ["promote", ...standby, "--force"],
      );
    for (const [command, ...args] of commands) {
      const { code, stderr } = await startEarlier(site, command, ...args).ended;
      assert.equal(code, 1, `${command}: ${stderr}`);
      assert.match(stderr, /have format 2, but this release of Holdfast reads format 1/, command);
      assert.deepEqual(withoutLocks(site.read("place")), before, command);
    }
  });

  if (continuous === undefined) continue;

  for (const upgrade of ["run", "create"]) {
    test(`a running writer of ${commit} loses nothing if ${upgrade} upgrades its place`, async () => {
      await using site = new Site();
      for (const [name, files] of Object.entries({ node, place })) site.write(name, files);
      await site.serve("node");
      const old = startEarlier(site, "run", "--every", "1s", "--json");
      await momentFrom(old);
      if (upgrade === "create") {
        // A writer holds the lock while it makes a base, and for a moment after its start.
        await until("the old writer has released the lock", 120_000, async () => {
          const { code, stderr } = await site.start("backup", "create", site.place).ended;
          return code === 0 || assert.fail(stderr);
        });
        await site.out("produce", "orders", "between", "--partition", "0");
        const announced = await momentFrom(old, Date.now());
        assert.equal((await site.backup("verify", "--at", new Date(announced).toISOString())).takenAt, announced);
      }
      const run = site.start("backup", "run", site.place, "--every", "1s", "--json");
      await momentFrom(run);
      await site.out("produce", "orders", "latest", "--partition", "0");
      const { code, stdout, stderr } = await old.ended;
      assert.equal(code, 1, stderr);
      await stop(run);
      const last = JSON.parse(stdout.trim().split("\n").at(-1) as string).takenAt;
      assert.equal((await site.backup("verify", "--at", new Date(last).toISOString())).takenAt, last);
      assert.deepEqual((await site.backup("verify")).problems, []);
      await site.backup("restore", ...(await site.config("restored")));
      await site.serve("restored");
      const lines = await site.out("consume", "orders", "--partition", "0", "--from-beginning");
      assert.deepEqual(lines.trim().split("\n"), [...orders, ...(upgrade === "create" ? ["between"] : []), "latest"]);
    });
  }
}
