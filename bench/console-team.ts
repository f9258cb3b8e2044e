// Twenty people with their own logins keep pages open on three brokers with TLS.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { EngineName } from "../src/cluster/engine.ts";
import { formatProperties } from "../src/core/config/properties.ts";
import { Holdfast } from "../src/index.ts";
import { startMain } from "../test/support/main-process.ts";
import { residentMegabytes } from "../test/support/resident-memory.ts";
import { PASSWORD, signIn } from "../test/support/team-cluster.ts";

const PEOPLE = Array.from({ length: 20 }, (_, at) => `person-${at}`);
const TOPICS = Array.from({ length: 300 }, (_, at) => `topic-${at}`);
/** Long enough for the sessions' first check. */
const DURATION_MS = 90_000;
const POLL_MS = 3_000;

export async function teamFigures(engine: EngineName): Promise<Record<string, number>> {
  if (engine !== "holdfast") return {};
  const users = Object.fromEntries(PEOPLE.map((name) => [name, PASSWORD]));
  const properties = { "allow.everyone.if.no.acl.found": "true" };
  const cluster = await Holdfast.start({
    topics: TOPICS.map((name) => `${name}:3`),
    secure: { users },
    mode: "processes",
    properties,
    readyTimeoutMs: 180_000,
  });
  const folder = mkdtempSync(join(tmpdir(), "holdfast-team-"));
  const file = join(folder, "client.properties");
  writeFileSync(file, formatProperties({ ...cluster.clientSettings?.java }));
  for (const topic of TOPICS.slice(0, PEOPLE.length)) await cluster.produce(topic, Array(200).fill("x".repeat(500)));
  const options = ["--bootstrap-server", cluster.bootstrapServers, "--command-config", file];
  const server = startMain(["console", "--port=0", "--sign-in=password", ...options], {});
  try {
    const url = (await server.lines(1))[0].split(" ")[1];
    const sessions = [];
    for (const name of PEOPLE) sessions.push(await signIn(url, name));
    const results = (await Promise.all(sessions.map((headers, at) => browse(url, headers, at)))).flat();
    return {
      "console: 20 people and 300 topics, peak memory": residentMegabytes(Number(server.child.pid), "VmHWM"),
      "console: 20 people and 300 topics, answered requests": (100 * results.filter(Boolean).length) / results.length,
    };
  } finally {
    server.child.kill();
    await server.ended;
    await cluster.stop();
    rmSync(folder, { recursive: true });
  }
}

/** Follows Events in one tab, and goes from page to page in another. Returns which requests succeeded. */
async function browse(url: string, headers: Record<string, string>, person: number): Promise<boolean[]> {
  const results: boolean[] = [];
  await sleep((person * POLL_MS) / PEOPLE.length);
  const topic = TOPICS[person];
  const reset = JSON.stringify({ to: "earliest", dryRun: false, only: { topic } });
  const load = async (path: string, init: RequestInit = {}): Promise<void> => {
    const response = await fetch(`${url}api/${path}`, { headers, ...init });
    await response.arrayBuffer();
    results.push(response.ok);
  };
  await load(`groups/${topic}/reset`, { method: "POST", body: reset });
  const events = await fetch(`${url}api/events?since=0`, { headers });
  const pages = [
    ["throughput", "cluster-lag"],
    ["topics", "topic-figures"],
    [`topics/${topic}`, `topics?tab=messages&topic=${topic}`],
    [`groups/${topic}`],
    ["brokers"],
  ];
  for (let turn = person, endMs = Date.now() + DURATION_MS; Date.now() < endMs; turn++)
    await Promise.all([sleep(POLL_MS), ...["status", ...pages[turn % pages.length]].map((path) => load(path))]);
  await events.body?.cancel();
  return results;
}
