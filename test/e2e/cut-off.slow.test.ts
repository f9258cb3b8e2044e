import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import type { Running } from "../support/main-process.ts";

// Tests a broker that is isolated from the other brokers but still responds to clients, with
// outdated metadata. This broker comes first in the list of bootstrap servers.

const skip = engine === "holdfast" ? false : "only Holdfast's brokers can be isolated from each other";
let cli: CommandLine;
let cluster: Running;
let url = "";

before(async () => {
  if (skip !== false) return;
  cli = await CommandLine.open();
  cluster = cli.start(["up", "--any-port", "--json", "--topic", "orders:3:3"]);
  const [ready] = await cluster.lines(1);
  url = (JSON.parse(ready) as { console: string }).console;
});
after(async () => {
  if (skip !== false) return;
  cluster.child.kill("SIGTERM");
  await cluster.ended;
  await cli.close();
});

interface Status {
  readonly brokers: readonly { readonly id: number; readonly host: string; readonly port: number }[];
  readonly controller: number | null;
  readonly health: string;
}

async function callConsole<R>(path: string, body?: object): Promise<R> {
  const init = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(new URL(path, url), body === undefined ? {} : init);
  const result = await response.json();
  assert.equal(response.status, 200, JSON.stringify(result));
  return result as R;
}

test("with one broker isolated, commands and the console use the other two", { skip }, async () => {
  await cli.out("fault", "partition", "1", "2,3");
  await cli.out("produce", "orders", "one", "two", "three");
  const read = await cli.out("consume", "orders", "--from-beginning");
  assert.deepEqual(read.trim().split("\n").sort(), ["one", "three", "two"]);
  await until("the status shows the isolated broker as missing", 30_000, async () => {
    const { brokers, health } = JSON.parse(await cli.out("status", "--json")) as Status;
    assert.deepEqual(
      brokers.map(({ id }) => id),
      [2, 3],
    );
    assert.match(health, /Broker 1 is not in the cluster/);
    return true;
  });
  const { status, problem } = await callConsole<{ status: Status | null; problem: string }>("api/status");
  assert.match(status?.health ?? problem, /Broker 1 is not in the cluster/);
  await callConsole("api/story/topic", { topic: "breakdown", replicas: 3 });
  const message = { run: "r1", topic: "breakdown", partition: 0, value: "hello", key: null, acks: -1 };
  assert.equal((await callConsole<{ offset: number }>("api/run", message)).offset, 0);
  await cli.out("fault", "heal", "all");
  await until("all three brokers are active", 30_000, async () => {
    return (JSON.parse(await cli.out("status", "--json")) as Status).brokers.length === 3;
  });
});

test("a topic can be created through the other brokers before an isolated broker is fenced", {
  skip,
}, async () => {
  const { brokers, controller } = JSON.parse(await cli.out("status", "--json")) as Status;
  const victim = brokers.find(({ id }) => id !== controller) as Status["brokers"][number];
  const others = brokers.filter((each) => each !== victim);
  const servers = [victim, ...others].map(({ host, port }) => `${host}:${port}`).join(",");
  await cli.out("fault", "partition", String(victim.id), others.map(({ id }) => id).join(","));
  await cli.out("topic", "create", "made-apart:1:3", "--bootstrap-server", servers);
  await cli.out("fault", "heal", "all");
});

test("with one broker paused, commands use the other brokers", { skip }, async () => {
  await cli.out("fault", "pause", "1");
  assert.match(await cli.out("topic", "list"), /orders/);
  await cli.out("produce", "orders", "four");
  assert.match(await cli.out("consume", "orders", "--from-beginning"), /^four$/m);
  await cli.out("fault", "heal", "all");
});

test("with two of three brokers down, `holdfast status` names the missing brokers", { skip }, async () => {
  await Promise.all([cli.out("fault", "kill", "2"), cli.out("fault", "kill", "3")]);
  await until("the status reports the missing majority", 30_000, async () => {
    const { health } = JSON.parse(await cli.out("status", "--json")) as Status;
    assert.match(health, /No controller: a majority of the voters is not reachable/);
    return true;
  });
  const rows = (await cli.out("status")).split("\n").filter((row) => /^ *\d {2}/.test(row));
  assert.deepEqual(
    rows.map((row) => [row.trim()[0], row.includes("down (killed)")]),
    [
      ["1", false],
      ["2", true],
      ["3", true],
    ],
  );
  await cli.out("fault", "heal", "all");
});
