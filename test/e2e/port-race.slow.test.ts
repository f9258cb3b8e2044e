import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { waitForBrokers } from "../../src/admin/readiness.ts";
import { Holdfast } from "../../src/index.ts";
import { CommandLine } from "../support/command-line.ts";
import { MAIN, type Running } from "../support/main-process.ts";

/** The ports of a single broker, in the order in which they are chosen. */
const PORTS = ["client", "controller", "HTTP", "console"] as const;
const UP = ["up", "--any-port", "--json"];
let cli: CommandLine;

before(async () => {
  cli = await CommandLine.open();
});
after(() => cli.close());

function startLosing(port: (typeof PORTS)[number], args: readonly string[]): Running {
  return cli.start(args, "", {
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} --import ${new URL("../support/port-thief.ts", import.meta.url).href}`,
    HOLDFAST_TEST_STOLEN_PORT: String(PORTS.indexOf(port)),
  });
}

/** Writes a record to the cluster of `up`, and stops it. */
async function useAndStop(up: Running): Promise<{ servers: string; stderr: string }> {
  try {
    const { bootstrapServers: servers, console: page } = JSON.parse((await up.lines(1))[0]);
    await cli.out("produce", "orders", "tea", "--bootstrap-server", servers);
    assert.equal((await fetch(page, { method: "HEAD" })).status, 200);
    const { code, stderr } = await cli.stop(up);
    assert.equal(code, 0, stderr);
    return { servers, stderr };
  } finally {
    up.child.kill();
  }
}

for (const [port, ...options] of [...PORTS.map((each) => [each] as const), ["client", "--in-process"] as const]) {
  test(`${[...UP, ...options].join(" ")} starts although its ${port} port is taken after the choice`, async () => {
    const { stderr } = await useAndStop(startLosing(port, [...UP, "-n", "1", ...options]));
    assert.match(stderr, /^Stole port \d+\.\nStopping …\n$/);
  });
}

for (const options of [[], ["--in-process"]]) {
  test(`${["exec", ...options].join(" ")} runs its command although a port is taken after the choice`, async () => {
    const command = [process.execPath, MAIN, "produce", "orders", "tea"];
    const { code, stderr } = await startLosing("client", ["exec", "-n", "1", ...options, "--", ...command]).ended;
    assert.equal(code, 0, stderr);
    assert.match(stderr, /^Stole port/);
  });
}

test("a new data directory gives up a lost port, but keeps the ports that clients have seen", async () => {
  const args = [...UP, "--data-dir", join(cli.scratch, "data")];
  const first = await useAndStop(startLosing("client", args));
  assert.match(first.stderr, /^Stole port/);
  const second = startLosing("client", args);
  await assert.rejects(useAndStop(second), /exited with code 4/);
  assert.match((await second.ended).stderr, new RegExp(`cannot listen on ${first.servers.split(",")[0]} `));
});

test("a broker of another cluster that has taken the port does not count as ready", async (context) => {
  const other = await Holdfast.start({ brokers: 1 });
  context.after(() => other.stop());
  const [host, port] = other.bootstrapServers.split(":");
  const options = { clusterId: "mine", deadline: 0, check: async () => undefined };
  assert.match(String(await waitForBrokers([{ host, port: Number(port) }], options)), /belongs to cluster /);
});
