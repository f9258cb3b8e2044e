import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { after, before, test } from "node:test";
import { commitOffsets } from "../../src/admin/groups/groups.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { abilitiesOf } from "../../src/console/outage.ts";
import { type ConsoleServer, serveConsole, serveConsoleForCluster } from "../../src/console/server/serve.ts";
import type { Status } from "../../src/console/shapes.ts";
import { GROUP_COORDINATOR } from "../../src/core/metadata/coordinator-types.ts";
import { produceRecords } from "../../src/embedded/records.ts";
import { makeTopic, restartStopped, startCluster, until, untilInSync, withAdmin } from "../support/cluster.ts";
import { sample, sampleSize } from "../support/variants.ts";

// Compares the sentences of "What clients can do" with what kcat achieves, for each set of dead or paused brokers.
// One console runs the brokers, and the other knows only their addresses. A slow machine cannot fail the test: clients
// get minutes for what was promised, and are only less likely to disprove what was denied.

const TOPICS = ["orders", "single"];
const PARTITIONS = [0, 1, 2];
const PLACES = TOPICS.flatMap((topic) => PARTITIONS.map((partition) => ["-t", topic, "-p", String(partition)]));
const TOTALS = { read: PLACES.length, write: PLACES.length, commit: PARTITIONS.length };
const KINDS = ["read", "write", "commit"] as const;
const LIMIT_MS = 120_000;
/** Time for which clients try what the consoles deny, in ms. */
const ATTEMPT_MS = sampleSize(2000, 6000);

type Kind = (typeof KINDS)[number];
/** The least and the most partitions, or groups, for which a console says that clients succeed. */
type Claim = Record<Kind, readonly [least: number, most: number]> & { readonly text: string };

let cluster: LocalCluster;
let consoles: ConsoleServer[];
let groupCount = 0;

before(async () => {
  cluster = await startCluster({ engine: "holdfast", properties: { "offsets.topic.num.partitions": "3" } });
  await makeTopic(cluster, "orders:3:3");
  await makeTopic(cluster, "single:3:1");
  await withAdmin(cluster, async (admin) => {
    const records = PARTITIONS.map((partition) => ({ partition, value: "parcel" }));
    for (const topic of TOPICS) await produceRecords(admin, topic, records, {});
    await commitOffsets(admin, "billing", [{ topic: "orders", partition: 0, before: null, after: 0 }]);
  });
  consoles = [
    await serveConsole(cluster, "127.0.0.1", 0),
    await serveConsoleForCluster(cluster.bootstrapServers, { host: "127.0.0.1", port: 0 }),
  ];
});
after(async () => {
  await Promise.all(consoles.map((each) => each.close()));
  await cluster.stopNow();
});

function boundsOf(text: string, verb: string, total: number): readonly [number, number] {
  if (text.includes(`can ${verb} every partition`)) return [total, total];
  if (text.includes(`cannot ${verb} any partition`) || text.includes("neither read nor write")) return [0, 0];
  const denied = new RegExp(`cannot ${verb} (\\d+) of ${total} [^.]*\\.(?: For (\\d+) more)?`).exec(text);
  if (denied !== null) return [total - Number(denied[1]) - Number(denied[2] ?? 0), total - Number(denied[1])];
  const unknown = new RegExp(`unknown whether [^.]* can ${verb} (\\d+) of ${total} `).exec(text);
  return [unknown === null ? 0 : total - Number(unknown[1]), total];
}

function groupBounds(text: string): readonly [number, number] {
  if (text.includes("Groups can join")) return [TOTALS.commit, TOTALS.commit];
  if (text.includes("Groups cannot join") || text.includes("neither read nor write")) return [0, 0];
  return [0, TOTALS.commit - (text.includes("Some groups cannot") ? 1 : 0)];
}

async function fetchClaim({ url }: ConsoleServer): Promise<Claim> {
  const report = (await (await fetch(`${url}api/status`)).json()) as Status;
  const text = abilitiesOf(report)
    .map((each) => each.text)
    .join(" ");
  const [read, write] = [boundsOf(text, "read", TOTALS.read), boundsOf(text, "write to", TOTALS.write)];
  return { text, read, write, commit: groupBounds(text) };
}

/** Returns the name of a new group that is stored in `partition` of the coordinators' topic. */
function newGroup(partition: number): string {
  for (;;) {
    const name = `group-${groupCount++}`;
    if (GROUP_COORDINATOR.partitionOf(name, PARTITIONS.length) === partition) return name;
  }
}

/** Starts a producer and an assigned consumer for each partition, and a group for each coordinator. */
function startClients() {
  const running = cluster.brokers.filter(({ state }) => state === "running");
  const servers = (running.length > 0 ? running : cluster.brokers).map(({ plan }) => `127.0.0.1:${plan.port}`).join();
  const achieved = { read: 0, write: 0, commit: 0, join: 0 };
  const children: ChildProcess[] = [];
  const start = (args: readonly string[], signs: Partial<Record<keyof typeof achieved, RegExp>>): void => {
    // With -E, kcat goes on while brokers are down.
    const child = spawn("kcat", ["-b", servers, "-E", "-u", "-X", "topic.metadata.refresh.interval.ms=1000", ...args]);
    children.push(child);
    child.stdin.end("parcel\n");
    const awaited = new Map(Object.entries(signs) as [keyof typeof achieved, RegExp][]);
    let output = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (chunk: Buffer) => {
        output = output.slice(-1000) + chunk.toString();
        for (const [kind, sign] of awaited) if (sign.test(output) && awaited.delete(kind)) achieved[kind]++;
      });
  };
  for (const place of PLACES) {
    start(["-P", ...place, "-vv", "-X", "acks=all", "-X", "request.timeout.ms=2000"], { write: /Message delivered/ });
    start(["-C", ...place, "-o", "0", "-c", "1"], { read: /parcel/ });
  }
  const configs = ["-X", "auto.offset.reset=earliest", "-X", "auto.commit.interval.ms=100", "-d", "cgrp"];
  for (const partition of PARTITIONS)
    start([...configs, "-G", newGroup(partition), "orders"], {
      join: /assigned: /,
      commit: /OffsetCommit for .*Success/,
    });
  return { achieved, stop: () => children.map((child) => child.kill("SIGKILL")) };
}

/** Checks everything that the consoles say while new clients run. Returns their last claims. */
async function compareWithClients(): Promise<Claim[]> {
  const said = (await Promise.all(consoles.map(fetchClaim))).map((claim) => [claim]);
  const { achieved, stop } = startClients();
  const story = (claims: Claim[]): string =>
    `Clients achieved ${JSON.stringify(achieved)}, but a console said:\n${[...new Set(claims.map(({ text }) => text))].join("\n")}`;
  // A promise of writes must hold from the first moment on. Reads end when an isolated broker steps down.
  const isKept = (claims: Claim[]): boolean =>
    KINDS.every(
      (kind) => achieved[kind] >= (kind === "read" ? Math.min : Math.max)(...claims.map((each) => each[kind][0])),
    );
  const listen = () => Promise.all(consoles.map(async (each, at) => said[at].push(await fetchClaim(each))));
  try {
    const endMs = Date.now() + ATTEMPT_MS;
    await until("clients do what was promised", LIMIT_MS, async () => {
      await listen();
      for (const claims of said) assert.ok(isKept(claims), story(claims));
      return Date.now() >= endMs;
    });
  } finally {
    stop();
  }
  await listen();
  for (const claims of said)
    for (const kind of KINDS) {
      const most = Math.max(...claims.map((each) => each[kind][1]));
      assert.ok(achieved[kind === "commit" ? "join" : kind] <= most, story(claims));
    }
  return said.map((claims) => claims[claims.length - 1]);
}

const STATES = ["running", "dead", "paused"] as const;
const FIRST = "running,dead,dead";
const OUTAGES = STATES.flatMap((a) => STATES.flatMap((b) => STATES.map((c) => [a, b, c]))).sort(
  (a, b) => Number(b.join() === FIRST) - Number(a.join() === FIRST),
);

for (const states of sample(OUTAGES))
  test(`the console says what clients can do while the brokers are ${states.join(", ")}`, async (t) => {
    for (const topic of [...TOPICS, GROUP_COORDINATOR.topic]) await untilInSync(cluster, topic);
    t.after(async () => {
      for (const broker of cluster.brokers) if (broker.state === "paused") broker.resume();
      await restartStopped(cluster);
    });
    await Promise.all(
      cluster.brokers.map((broker, at) =>
        states[at] === "dead" ? broker.kill() : states[at] === "paused" && broker.pause(),
      ),
    );
    await compareWithClients();
    // The console that cannot reach any broker never finds out more.
    const informed = states.includes("running") ? consoles : consoles.slice(0, 1);
    await until("nothing is unknown", LIMIT_MS, async () => {
      for (const { text } of await Promise.all(informed.map(fetchClaim))) assert.doesNotMatch(text, /unknown/);
      return true;
    });
    t.diagnostic((await compareWithClients())[0].text);
  });
