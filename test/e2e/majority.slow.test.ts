import assert from "node:assert/strict";
import { on, once } from "node:events";
import { connect } from "node:net";
import type { Readable } from "node:stream";
import { after, before, test } from "node:test";
import { Admin, findController } from "../../src/admin/admin.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";

// Tests the commands' output when a majority of the controllers is down.

let cli: CommandLine;
let cluster: Running;
let brokers: readonly { readonly host: string; readonly port: number }[];

before(async () => {
  cli = await CommandLine.open();
  cluster = cli.start(["up", "--any-port", "--no-console", "--json", "--topic", "orders:1:3"]);
  ({ brokers } = JSON.parse((await cluster.lines(1))[0]));
  await cli.out("fault", "kill", "2");
  await cli.out("fault", "kill", "3");
  // `status` reports the lost majority at once, but the survivor may keep its title as controller for some seconds.
  const admin = await Admin.connect(`${brokers[0].host}:${brokers[0].port}`);
  await until("the survivor knows no controller", 30_000, async () => !(await findController(admin)).exists).finally(
    () => admin.close(),
  );
});
after(async () => {
  await cli.stop(cluster);
  await cli.close();
});

test("without a majority, metadata changes fail with an error that gives the reason and the remedy", async () => {
  for (const args of [
    ["topic", "create", "late"],
    ["topic", "reassign", "orders", "--replicas", "0=1,2"],
  ]) {
    const { code, stderr } = await cli.run(args);
    assert.equal(code, 1);
    assert.match(
      stderr,
      /There is no controller: a majority of the voters is not reachable\.\n.*`holdfast fault heal all`/,
    );
  }
});

test("without a majority, `status` and `describe` report that there is no controller", async () => {
  assert.match(
    await cli.out("status"),
    /^Broker 2 is not in the cluster.*\n {2}No controller: [\s\S]*, controller none$/m,
  );
  assert.equal(JSON.parse(await cli.out("status", "--json")).controller, null);
  assert.match(await cli.out("topic", "describe", "orders"), /^There is no controller, so the leaders above/m);
});

test("under npx, suggested commands begin with `npx --no-install holdfast`", async () => {
  const viaNpx = { npm_command: "exec" };
  assert.match(
    (await cli.run(["status"], "", viaNpx)).stdout,
    /^Repair them with `npx --no-install holdfast fault heal all`\.$/m,
  );
  assert.match(
    (await cli.run(["topic", "describe", "lost"], "", viaNpx)).stderr,
    /^`npx --no-install holdfast topic list` shows/m,
  );
  assert.match(
    (await cli.run(["fault", "--help"], "", viaNpx)).stdout,
    /^ {2}npx --no-install holdfast fault kill 1 /m,
  );
});

test("`produce` immediately reports why it is waiting, and succeeds once the brokers return", async () => {
  const produce = cli.start(["produce", "orders", "hello"]);
  for await (const [chunk] of on(produce.child.stderr as Readable, "data"))
    if (String(chunk).includes("Retrying")) break;
  await cli.out("fault", "heal", "all");
  const { code, stderr } = await produce.ended;
  assert.equal(code, 0);
  assert.match(stderr, /^Retrying\. Still waiting for a producer id, which requires a majority of the controllers\.$/m);
});

test("`fault restart` returns once the broker accepts connections", async () => {
  await cli.out("fault", "kill", "2");
  assert.match(await cli.out("fault", "restart", "2"), /^Broker 2 \(process \d+\) is running\.$/m);
  const socket = connect(brokers[1]);
  await once(socket, "connect");
  socket.destroy();
  assert.doesNotMatch(await cli.out("topic", "describe", "orders"), /no controller/);
});
