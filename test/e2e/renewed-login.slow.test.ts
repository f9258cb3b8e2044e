import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { parseS3Location } from "../../src/backup/s3-location.ts";
import { S3Store } from "../../src/backup/s3-store.ts";
import { PlaceRefuses } from "../../src/backup/store.ts";
import type { ClientSettings } from "../../src/cluster/security/cluster-security.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { Holdfast } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import { MockS3 } from "../support/mock-s3.ts";

const cli = await CommandLine.open();
const cluster = await Holdfast.start({ brokers: 1, topics: ["orders:1"], secure: true });
after(() => Promise.all([cli.close(), cluster.stop()]));
await cluster.createAcl({ user: "*", operation: "all", topic: "*" });
await cluster.createAcl({ user: "*", operation: "all", cluster: true });

/** Writes a client's file, or with a `prefix` a clusters file. */
function writeLogin(user: string, password: string, more: Record<string, string> = {}, prefix = ""): string {
  const settings = {
    ...(cluster.clientSettings as ClientSettings).java,
    "bootstrap.servers": cluster.bootstrapServers,
    "sasl.jaas.config": `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`,
    ...more,
  };
  const path = join(cli.scratch, `${user}.properties`);
  writeFileSync(path, formatProperties(Object.fromEntries(Object.entries(settings).map(([k, v]) => [prefix + k, v]))));
  return path;
}

async function changePassword(...users: string[]): Promise<void> {
  for (const user of users) await cluster.createUser(user, "new");
}

test("backup run and consume continue with the new password in a client's file or a clusters file", async (context) => {
  for (const user of ["saver", "reader"]) await cluster.createUser(user, "old");
  await cluster.produce("orders", ["tea"]);
  const place = join(cli.scratch, "place");
  const client = { KAFKA_BROKERS: cluster.bootstrapServers, HOLDFAST_COMMAND_CONFIG: writeLogin("saver", "old") };
  const run = cli.start(["backup", "run", place, "--every", "1s"], "", client);
  const clusters = { HOLDFAST_CLUSTERS_FILE: writeLogin("reader", "old", {}, "shop.") };
  const consume = cli.start(["consume", "orders", "--from-beginning", "--follow", "--cluster", "shop"], "", clusters);
  context.after(() => [run, consume].map(({ child }) => child.kill("SIGKILL")));
  await Promise.all([run.lines(1), consume.lines(1)]);
  writeLogin("saver", "new");
  writeLogin("reader", "new", {}, "shop.");
  await changePassword("saver", "reader");
  await cluster.produce("orders", ["milk"]);
  assert.match((await consume.lines(2))[1], /milk/);
  run.child.kill("SIGTERM");
  const { code, stdout, stderr } = await run.ended;
  assert.equal(code, 0, stderr);
  assert.match(stdout, /The last restore point, \S+, is complete/);
});

test("backup run and console exit if the login stays refused, and take none that is for other brokers", async (context) => {
  await cluster.createUser("stale", "old");
  const limit = { "default.api.timeout.ms": "3000" };
  const client = {
    KAFKA_BROKERS: cluster.bootstrapServers,
    HOLDFAST_COMMAND_CONFIG: writeLogin("stale", "old", limit),
  };
  const commands = [
    ["backup", "run", join(cli.scratch, "stale"), "--every", "1s"],
    ["console", "--port", "0"],
  ].map((args) => cli.start(args, "", client));
  context.after(() => commands.map(({ child }) => child.kill("SIGKILL")));
  await Promise.all(commands.map(({ lines }) => lines(1)));
  writeLogin("stale", "new", { ...limit, "bootstrap.servers": "127.0.0.1:1" });
  await changePassword("stale");
  for (const { ended } of commands) {
    const { code, stderr } = await ended;
    assert.equal(code, 1);
    assert.match(stderr, /holdfast: No broker accepts this client.*the login of stale .* failed/);
  }
});

test("a bucket's rejection of the keys is final after a minute without any success", async (context) => {
  const s3 = await MockS3.start(context);
  const variables = { AWS_ENDPOINT_URL: s3.endpoint, AWS_ACCESS_KEY_ID: "dummy", AWS_SECRET_ACCESS_KEY: "dummy" };
  let nowNs = 0;
  const store = new S3Store(parseS3Location("s3://bucket/kafka", variables), () => nowNs);
  const attemptAt = (seconds: number, isRejected: boolean): Promise<string> => {
    nowNs = seconds * 1e9;
    s3.intercept = ({ fail }) => void (isRejected && fail(403, "InvalidAccessKeyId"));
    return store.get("name").then(
      () => "accepted",
      (error: unknown) => (error instanceof PlaceRefuses ? "final" : "retried"),
    );
  };
  assert.equal(await attemptAt(0, true), "retried");
  assert.equal(await attemptAt(50, false), "accepted");
  assert.equal(await attemptAt(70, true), "retried");
  assert.equal(await attemptAt(129, true), "retried");
  assert.equal(await attemptAt(130, true), "final");
});

test("a user who changes the password of its own login gets it for both mechanisms", async () => {
  await cluster.createUser("own", "old");
  const run = (password: string, ...args: string[]) =>
    cli.run([
      ...args,
      "--bootstrap-server",
      cluster.bootstrapServers,
      "--command-config",
      writeLogin("own", password, { "sasl.mechanism": "SCRAM-SHA-256" }),
    ]);
  const changed = await run("old", "user", "create", "own", "--password", "new", "--mechanism", "SCRAM-SHA-256");
  assert.equal(changed.code, 0, changed.stderr);
  assert.equal((await run("new", "topic", "list")).code, 0);
  const other = ["--bootstrap-server", cluster.bootstrapServers, "--command-config", writeLogin("own", "new")];
  assert.equal((await cli.run(["topic", "list", ...other])).code, 0);
});
