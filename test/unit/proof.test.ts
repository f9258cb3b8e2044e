import assert from "node:assert/strict";
import { test } from "node:test";
import { parseArguments } from "../../proof/arguments.ts";
import { FetchPositions } from "../../proof/clients/fetch-positions.ts";
import { missingProgress } from "../../proof/clients/progress.ts";
import type { Event } from "../../proof/history.ts";
import { formatReport } from "../../proof/report.ts";
import { type Findings, judge } from "../../proof/result.ts";
import { FAULTS, selectScenarios } from "../../proof/scenarios.ts";
import { findLeaks } from "../../proof/soak/resources.ts";
import { BROKER_DOWN, missingSigns, type Sighting, sightingText, wrongBlame } from "../../proof/watch/signs.ts";
import { read } from "../house/source.ts";

const clean: Findings = { events: [], anomalies: [], problems: [] };
const lossy: Findings = { ...clean, anomalies: [{ kind: "lost-record", text: "a is missing" }] };

test("a scenario of the proof fails on an anomaly, on a problem, and without a final state", () => {
  const all = [clean, lossy, { ...clean, problems: ["Broker 2 exited."] }, { ...clean, anomalies: null }];
  const results = all.map((findings) => judge("kill", findings, false));
  const skipped = [{ names: ["full-disk"], reason: "it needs root" }];
  const text = formatReport({
    engine: "holdfast",
    network: "loopback",
    seed: 1,
    clients: [],
    results,
    skipped,
    resources: null,
    soak: null,
  });
  assert.match(text, / 0 +ok\n.* 1 +FAILED\n.* 0 +FAILED\n.* unknown +FAILED\n/);
  assert.match(
    text,
    /Skipped full-disk: it needs root.*lost-record \(1\): a is missing.*Broker 2 exited.*\n1 passed, 3 failed$/s,
  );
});

test("the proof's control passes only if it loses records", () => {
  assert.equal(judge("control", lossy, true).passed, true);
  assert.equal(judge("control", clean, true).passed, false);
  assert.equal(judge("control", { ...clean, anomalies: [{ kind: "duplicate", text: "" }] }, true).passed, false);
});

test("the proof requires new work from every client on every partition", () => {
  const events = Array.from({ length: 100 }, (_, offset): Event[] => {
    const record = { at: 0, partition: `kafkajs-${offset % 3}`, value: String(offset), offset };
    const client = offset === 0 ? "t" : "i";
    return [
      { ...record, client, type: "send", producer: client, transaction: offset === 0 ? 1 : undefined },
      { ...record, client, type: "acknowledged" },
      { ...record, client: "g", type: "read", member: "m" },
      { ...record, client: "g", type: "committed-offset", member: "m" },
    ];
  }).flat();
  events.push({ at: 0, client: "t", type: "committed", transaction: 1 });
  const without = (isDropped: (event: Event) => boolean): string[] =>
    missingProgress(
      events.filter((event) => !isDropped(event)),
      [{ name: "kafkajs", idempotent: "i", transactional: "t", groups: ["g"] }],
    );
  assert.deepEqual(
    without(() => false),
    [],
  );
  assert.deepEqual(
    without(({ type }) => type.startsWith("committed")),
    ["t to commit", "g to commit"],
  );
  assert.deepEqual(
    without((event) => event.type === "send" && event.partition === "kafkajs-2"),
    ["i to write to kafkajs-2", "g to read kafkajs-2", "100 acknowledged records"],
  );
});

test("kafkajs's overlapping fetches count as seeks, but a gap or a reset is left to the checker", () => {
  const positions = new FetchPositions();
  assert.equal(positions.advance("t-0", 5, 10), "continuation");
  assert.equal(positions.advance("t-0", 5, 8), "seek");
  assert.equal(positions.advance("t-0", 10, 12), "seek");
  assert.equal(positions.advance("t-0", 20, 22), "continuation");
  assert.equal(positions.advance("t-0", 0, 22), "continuation");
});

test("the proof's pairs depend only on the seed, and contain every fault", () => {
  assert.deepEqual(selectScenarios("pairs", 1), selectScenarios("pairs", 1));
  assert.notDeepEqual(selectScenarios("pairs", 1), selectScenarios("pairs", 2));
  assert.equal(new Set(selectScenarios("pairs", 3).flatMap(({ faults }) => faults)).size, FAULTS.length);
});

test("a network fault runs on each role, unless one is named", () => {
  const names = (word: string): string[] => selectScenarios(word, 1).map(({ name }) => name);
  assert.deepEqual(names("reset"), ["reset@follower", "reset@leader", "reset@controller"]);
  assert.deepEqual(names("partition@leader"), ["partition@leader"]);
  assert.equal(names("networks").length, 3 * names("networks@leader").length);
});

test("the report names the network faults that stalled even the faster client for over ten seconds", () => {
  const stalls = { "reset@leader": 9_000, "reset@follower": 11_000, "kill-all": 20_000 };
  const results = Object.entries(stalls).map(([name, a]) => ({
    ...judge(name, clean, false),
    longestStallMs: { "a-idempotent": a, "b-idempotent": 30_000, "a-classic-group": 10 },
  }));
  const report = {
    engine: "holdfast",
    network: "namespaces",
    seed: 1,
    clients: [],
    skipped: [],
    resources: null,
    soak: null,
  } as const;
  assert.match(formatReport({ ...report, results }), /in 1 of 2 network scenarios.\n {2}reset@follower: 11.0 s\n\n/);
});

test("the report gives the longest stall of writes, transactions and group commits separately", () => {
  const write = (partition: string, at: number): Event[] => [
    { type: "send", client: "a-idempotent", at, producer: "p", partition, value: `v${at}` },
    { type: "acknowledged", client: "a-idempotent", at, value: `v${at}`, offset: null },
  ];
  const end = (type: "committed" | "aborted", at: number): Event => ({
    type,
    client: "a-transactional",
    at,
    transaction: at,
  });
  const commit = (client: string, type: "committing-offset" | "committed-offset", at: number): Event => {
    return { type, client, at, member: "m", partition: "a-0", offset: 1 };
  };
  const events = [
    // The other partition's progress does not hide the stall.
    ...[write("a-0", 100), write("a-1", 900), write("a-0", 1600)].flat(),
    ...[end("committed", 0), end("aborted", 500), end("committed", 3000)],
    // The first attempt fails. The time without anything to commit is not a stall.
    ...[commit("a-classic-group", "committing-offset", 0), commit("a-classic-group", "committing-offset", 3400)],
    ...[commit("a-classic-group", "committed-offset", 3500), commit("a-classic-group", "committing-offset", 20_000)],
    commit("a-classic-group", "committed-offset", 20_010),
    ...[commit("a-consumer-group", "committing-offset", 0), commit("a-consumer-group", "committed-offset", 10)],
  ];
  const results = [judge("pause", { ...clean, events }, false)];
  const report = {
    engine: "holdfast",
    network: "loopback",
    seed: 1,
    skipped: [],
    resources: null,
    soak: null,
  } as const;
  assert.match(
    formatReport({ ...report, clients: ["a", "b"], results }),
    /writes +transactions +commits\npause +1\.5 s +2\.5 s +3\.5 s +unknown +unknown +unknown\n/,
  );
});

test("every fault says which findings and alerts show it, or why the cluster stays healthy", () => {
  const rules = read("deploy/alerts.yml");
  for (const { name, noticed, reach } of FAULTS) {
    if ("healthyBecause" in noticed) {
      assert.ok(noticed.healthyBecause !== "" && (reach === "none" || name === "reassign"), name);
      continue;
    }
    for (const { status, alerts } of [noticed.during, noticed.afterwards ?? noticed.during]) {
      assert.ok(status.length > 0 && alerts.length > 0, name);
      for (const alert of alerts) assert.ok(rules.includes(`- alert: ${alert}\n`), `${name}: ${alert}`);
    }
  }
});

test("a fault counts as noticed only if each sign names the culprit", () => {
  const seen: Sighting[] = [
    { source: "status", name: "broker-missing", node: 2 },
    { source: "alerts", name: "BrokerDown", node: 2 },
    { source: "alerts", name: "BrokerMissing", node: 3 },
  ];
  assert.deepEqual(missingSigns(BROKER_DOWN, [2], seen).map(sightingText), ["the alert BrokerMissing for node 2"]);
  assert.deepEqual(wrongBlame(BROKER_DOWN, [2], seen).map(sightingText), ["the alert BrokerMissing for node 3"]);
});

test("the proof says what is wrong with an argument", () => {
  const errors = {
    "--scenarios kil": /Unknown fault: "kil"/,
    "--scenarios kill,": /Unknown fault: ""/,
    "--scenarios kill+kill": /two different faults/,
    "--scenarios kill+pause+latency": /at most two/,
    "--scenarios bit-rot+lost-disk": /only one broker/,
    "--scenarios rolling-restart+kill": /rolling restart waits/,
    "--scenarios reset@voter": /one of follower, leader, controller/,
    "--scenarios kill@leader": /a role needs one of partition,/,
    "--scenarios reset@leader+kill": /on its own/,
    "--scenarios kill+reset": /reset cannot be part of a pair/,
    "--scenarios kill+chart-power-loss": /chart-power-loss cannot be part of a pair/,
    "--network real": /namespaces or loopback/,
    "--network namespaces --engine kafka": /only with --network loopback/,
    "--engine other": /holdfast or kafka/,
    "--clients java": /kafkajs or librdkafka/,
    "--minutes 0": /above 0/,
    "--minutes soon": /above 0/,
    "--volumes 0": /from 1 to/,
    "--volumes 6 --engine kafka": /not with --engine/,
    "--seed 1.5": /whole number/,
    "--seeds 1": /Unknown option/,
  };
  for (const [line, error] of Object.entries(errors)) assert.throws(() => parseArguments(line.split(" ")), error, line);
});

test("a soak fails if memory or descriptors grow in its second half, but not for warming up or a spike", () => {
  const hour = (memory: (minute: number) => number, descriptors: (minute: number) => number) =>
    findLeaks(
      Array.from({ length: 61 }, (_, minute) => ({
        minute,
        residentMegabytes: memory(minute),
        descriptors: descriptors(minute),
      })),
    ).join();
  const warmingUp = (minute: number) => 70 + 3 * Math.min(minute, 25);
  const spiking = (minute: number) => (minute === 60 ? 200 : 80);
  const leaking = (minute: number) => 80 + minute;
  assert.equal(hour(warmingUp, spiking), "");
  assert.match(hour(leaking, spiking), /from 118 to 133 MB of memory/);
  assert.match(hour(warmingUp, leaking), /from 118 to 133 descriptors/);
});
