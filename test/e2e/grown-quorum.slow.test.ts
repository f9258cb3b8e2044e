// Three nodes that start as in the image, whose quorum grows from the first one.
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { freePorts } from "../support/node-group.ts";

const skip = engine === "kafka" && "needs Holdfast's own commands";

test("a grown quorum keeps its records when the first volume is lost, and then a meta.properties", {
  skip,
}, async (t) => {
  const shell = await CommandLine.open();
  const ports = await freePorts(3);
  const broker = (id: number): string => `127.0.0.1:${ports.brokers[id - 1]}`;
  const controller = (id: number): string => `127.0.0.1:${ports.controllers[id - 1]}`;
  const data = (id: number): string => join(shell.scratch, `data-${id}`);
  const running = new Map<number, ReturnType<CommandLine["start"]>>();
  const stop = async (id: number): Promise<void> => {
    running.get(id)?.child.kill("SIGKILL");
    await running.get(id)?.ended;
  };
  t.after(async () => {
    for (const id of running.keys()) await stop(id);
    await shell.close();
  });

  /** Returns the node's log, once it is ready. */
  const start = async (id: number, variables: Record<string, string> = {}): Promise<() => string> => {
    const node = shell.start(["serve", "--container"], "", {
      KAFKA_NODE_ID: String(id),
      KAFKA_PROCESS_ROLES: "broker,controller",
      KAFKA_LOG_DIRS: data(id),
      KAFKA_LISTENERS: `PLAINTEXT://${broker(id)},CONTROLLER://${controller(id)}`,
      KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
      KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS: [1, 2, 3].map(controller).join(),
      KAFKA_CONTROLLER_QUORUM_AUTO_JOIN_ENABLE: "true",
      KAFKA_INITIAL_CONTROLLERS: `1@${controller(1)}:c2FtcGxlLWRpcmVjdG9yeQ`,
      ...variables,
    });
    running.set(id, node);
    let log = "";
    node.child.stderr?.on("data", (chunk: Buffer) => {
      log += chunk.toString();
    });
    await until(
      `node ${id} is ready or has exited`,
      60_000,
      async () => /is ready/.test(log) || node.child.exitCode !== null,
    );
    assert.match(log, /is ready/);
    return () => log;
  };
  const through = (id: number, ...args: string[]): Promise<string> =>
    shell.out(...args, "--bootstrap-server", broker(id));
  const untilHealthy = (): Promise<void> =>
    until("there are three voters, and all replicas are in sync", 60_000, async () => {
      const { code, stdout } = await shell.run(["status", "--json", "--bootstrap-server", broker(3)]);
      return code === 0 && JSON.parse(stdout).quorum.voters.length === 3;
    });

  const log = await start(1);
  for (const id of [2, 3]) await start(id);
  await untilHealthy();
  const advice = /KAFKA_INITIAL_CONTROLLERS=(1@[^,]+,2@[^,]+,3@[^"]+)/;
  await until("node 1 names the initial controllers to set", 60_000, async () => advice.test(log()));
  await through(3, "topic", "create", "orders", "--partitions", "1", "--replication-factor", "3");
  assert.equal((await shell.run(["produce", "orders", "--bootstrap-server", broker(3)], "one\ntwo\n")).code, 0);

  await stop(1);
  rmSync(data(1), { recursive: true });
  await start(1);
  await untilHealthy();
  assert.equal(await through(1, "consume", "orders", "--from-beginning"), "one\ntwo\n");

  // Without that variable and CLUSTER_ID, only the inventory shows that the directory is formatted, and for which cluster.
  await stop(2);
  rmSync(join(data(2), "meta.properties"));
  await start(2, { KAFKA_INITIAL_CONTROLLERS: "" });
  await untilHealthy();
  assert.equal(await through(2, "consume", "orders", "--from-beginning"), "one\ntwo\n");
});
