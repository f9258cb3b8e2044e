import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { pause } from "../../src/admin/readiness.ts";
import { until } from "../../test/support/cluster.ts";
import { MAIN } from "../../test/support/main-process.ts";
import { freePorts } from "../../test/support/node-group.ts";
import { TIMEOUT_MS } from "../../test/support/state/fillers.ts";
import type { AgedCluster } from "./aged-cluster.ts";

/** What the console's pages request. */
export const ROUTES: readonly string[] = ["status", "groups", "cluster-lag", "topics", "transactions", "undo"];
const LOOK_MS = 15_000;
const LOAD_MS = 200;

/** Runs `work` beside a console, scrapes, and a client that writes, reads and commits. */
export async function whileWatched<R>(
  cluster: AgedCluster,
  work: (get: (route: string) => Promise<void>) => Promise<R>,
): Promise<R> {
  const [port] = (await freePorts(1)).http;
  const words = ["console", "--port", String(port), "--bootstrap-server", cluster.group.bootstrapServers];
  const server = spawn(process.execPath, [MAIN, ...words], { stdio: "ignore" });
  const get = async (route: string): Promise<void> => {
    const response = await fetch(`http://127.0.0.1:${port}/api/${route}`);
    const text = await response.text();
    assert.ok(response.ok, `${route}: ${text}`);
  };
  let isDone = false;
  /** Returns the number of steps that succeeded. Others fail while a broker is down. */
  const repeat = async (intervalMs: number, step: () => Promise<unknown>): Promise<number> => {
    let successes = 0;
    for (; !isDone; await pause(intervalMs)) if (await succeeds(step())) successes++;
    return successes;
  };
  const load = (): Promise<void> =>
    cluster.use(async (client) => {
      for (; !isDone; await pause(LOAD_MS)) {
        assert.deepEqual([await client.produce(-1), await client.commit("billing")], ["", ""]);
        await client.read();
      }
    });
  try {
    await until("the console responds", TIMEOUT_MS, () => succeeds(get("topics")));
    const loops = [
      repeat(LOAD_MS, load),
      ...ROUTES.slice(0, 3).map((route) => repeat(LOOK_MS, () => get(route))),
      ...cluster.group.nodes.map(({ plan }) => repeat(LOOK_MS, () => cluster.metricsOf(plan.id))),
    ];
    const result = await work(get);
    isDone = true;
    assert.ok((await Promise.all(loops)).every(Boolean), "the load, a page or a scrape has never succeeded");
    return result;
  } finally {
    isDone = true;
    server.kill();
  }
}

async function succeeds(step: Promise<unknown>): Promise<boolean> {
  return (await Promise.allSettled([step]))[0].status === "fulfilled";
}
