import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import { MockS3 } from "../support/mock-s3.ts";
import { tinyDisk } from "../support/tiny-disk.ts";

const cli = await CommandLine.open();
const cluster = await Holdfast.start({ brokers: 1, topics: ["orders"] });
after(() => Promise.all([cli.close(), cluster.stop()]));

function commandsFor(place: string, variables: Record<string, string> = {}) {
  const run = (command: string, ...args: string[]) => cli.run(["backup", command, place, ...args], "", variables);
  const succeed = async (command: string, ...args: string[]) => {
    const { code, stdout, stderr } = await run(command, ...args, "--json");
    assert.equal(code, 0, stderr);
    return { ...JSON.parse(stdout), stderr };
  };
  const create = ["create", "--bootstrap-server", cluster.bootstrapServers] as const;
  const backUp = async (): Promise<void> => {
    await cluster.produce("orders", ["tea"]);
    await succeed(...create);
  };
  return { run, succeed, create, backUp };
}

test("remove frees a full disk, also if the place has been copied without its lock file", async (context) => {
  const disk = await tinyDisk(1);
  if (disk === null) return context.skip("mounting a small file system needs root");
  context.after(() => disk.remove());
  const { succeed, backUp } = commandsFor(disk.path);
  await backUp().then(backUp);
  rmSync(join(disk.path, ".lock"));
  assert.throws(() => writeFileSync(join(disk.path, ".other"), Buffer.alloc(2 ** 20)), { code: "ENOSPC" });
  assert.equal((await succeed("remove", "--id", "1", "--yes")).stderr, "");
  const { backups, damaged } = await succeed("list");
  assert.deepEqual([backups.length, damaged, (await succeed("verify")).problems], [1, [], []]);
});

test("a bucket over its quota is named as full, and remove frees it unless another backup is writing", async (context) => {
  const s3 = await MockS3.start(context);
  const { run, succeed, create, backUp } = commandsFor("s3://bucket/kafka", {
    AWS_ENDPOINT_URL: s3.endpoint,
    AWS_ENDPOINT_URL_S3: "",
    AWS_ACCESS_KEY_ID: "dummy",
    AWS_SECRET_ACCESS_KEY: "dummy",
    AWS_SESSION_TOKEN: "",
    AWS_REGION: "us-east-1",
  });
  await backUp().then(backUp);
  // The mock's objects were all written at the start of 2020.
  const refuse = (status: number, code: string, date = "Wed, 01 Jan 2020 00:05:00 GMT"): void => {
    s3.intercept = ({ method, fail, response }) => {
      response.setHeader("date", date);
      if (method === "PUT") fail(status, code);
    };
  };
  for (const [status, code] of [
    [507, "XMinioStorageFull"],
    [400, "XMinioAdminBucketQuotaExceeded"],
    [403, "QuotaExceeded"],
  ] as const) {
    refuse(status, code);
    assert.match((await run(...create)).stderr, /s3:\/\/bucket\/kafka\/ is full.*holdfast backup remove/s);
  }
  refuse(403, "AccessDenied");
  assert.match((await run("remove", "--id", "1", "--yes")).stderr, /need the right s3:PutObject/);
  s3.objects.set("kafka/.writer-elsewhere", Buffer.alloc(0));
  refuse(403, "QuotaExceeded", "Wed, 01 Jan 2020 00:00:30 GMT");
  assert.match((await run("remove", "--id", "1", "--yes")).stderr, /Another backup is writing/);

  refuse(403, "QuotaExceeded");
  const { freedBytes, stderr } = await succeed("remove", "--id", "1", "--yes");
  assert.ok(freedBytes > 0);
  assert.match(stderr, /still too full to record the removal/);
  s3.intercept = () => undefined;
  await succeed("remove", "--id", "1", "--yes");
  assert.deepEqual([(await succeed("list")).damaged, (await succeed("verify")).problems], [[], []]);
});

test("remove frees the files of a backup that has been rotated out, and refuses an id that never existed", async () => {
  const { run, succeed, create, backUp } = commandsFor(join(cli.scratch, "rotated"));
  await backUp();
  await cluster.produce("orders", ["milk"]);
  await succeed(...create, "--keep", "1");
  const { removed, freedBytes, stderr } = await succeed("remove", "--id", "1", "--yes");
  assert.deepEqual([removed, freedBytes > 0, (await succeed("verify")).problems], [[], true, []]);
  assert.match(stderr, /has no backup 1 any more/);
  assert.equal((await run("remove", "--id", "3", "--yes")).code, 1);
});
