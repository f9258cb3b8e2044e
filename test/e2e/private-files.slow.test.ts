import assert from "node:assert/strict";
import { mkdirSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { CommandLine } from "../support/command-line.ts";

const skip = process.platform === "win32" && "Windows has no modes";

test("other users can read nothing that the commands create, even without a umask", { skip }, async (context) => {
  process.umask(0);
  const cli = await CommandLine.open();
  context.after(() => cli.close());
  const root = join(cli.scratch, "open");
  mkdirSync(root, 0o755);
  const [data, store, backups] = ["data", "store", "backups"].map((name) => join(root, name));
  mkdirSync(store, 0o700);
  const tiers = ["--set", "remote.log.storage.system.enable=true", "--set", `rsm.config.dir=${store}`];
  const up = cli.start([
    "up",
    "-n",
    "1",
    "--data-dir",
    data,
    "--any-port",
    "--no-console",
    "--json",
    "--topic",
    "wages",
    ...tiers,
  ]);
  await up.lines(1);
  await cli.out("produce", "wages", "ann earns 9");
  await cli.out("snapshot", "save", join(root, "bug.snapshot"));
  await cli.out("backup", "create", backups);
  await cli.out("topic", "delete-records", "wages", "--all", "--yes");
  await cli.out("backup", "restore", backups, "--data-dir", join(root, "restored", "data"));
  await cli.stop(up);
  const node = {
    "node.id": 1,
    "process.roles": "controller",
    "controller.listener.names": "CONTROLLER",
    listeners: "CONTROLLER://127.0.0.1:9093",
    "controller.quorum.bootstrap.servers": "127.0.0.1:9093",
    "log.dirs": join(root, "node"),
  };
  const settings = Object.entries(node).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
  await cli.out(
    "format",
    ...settings,
    "--standalone",
    "--cluster-id",
    "MkU3OEVBNTcwNTJENDM2Qg",
    "--add-scram",
    "SCRAM-SHA-512=[name=ann,password=long-secret]",
  );
  const names = readdirSync(root, { recursive: true, encoding: "utf8" });
  assert.deepEqual(
    names.filter((name) => (statSync(join(root, name)).mode & 0o077) !== 0),
    [],
  );
});
