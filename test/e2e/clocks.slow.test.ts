import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { after, before, describe, test } from "node:test";
import type { HttpAddress } from "../../src/admin/client/broker-link.ts";
import { runProgram } from "../../src/cluster/engines/kafka.ts";
import type { ConsoleEvent } from "../../src/console/event.ts";
import { ConsoleFeed } from "../../src/console/server/feed/feed.ts";
import { Target } from "../../src/console/server/target.ts";
import { runProducer, runReader } from "../../src/learn/server/story-actions.ts";
import { explainBounds, isExact } from "../../src/learn/story/journey.ts";
import { parseRun } from "../../src/learn/story/run-file.ts";
import { BASE } from "../../src/learn/story/story.test.support.ts";
import { Story } from "../../src/learn/story/story.ts";
import { engine, makeTopic, until, untilInSync, untilServing } from "../support/cluster.ts";
import { freePorts, holdfast, NodeGroup, type NodeSpec } from "../support/node-group.ts";

// Simulates brokers on different hosts: broker 1 gets a monotonic clock that is 11 days ahead of
// the other brokers' clocks. The times in a record's journey must still be plausible.

const AHEAD_S = 1_000_000;
/**
 * Command that runs a broker with a shifted clock. The broker is a child of `unshare`, and exits
 * with it.
 */
const WITH_OTHER_CLOCK = ["unshare", "--time", "--monotonic", String(AHEAD_S), "--fork", "--kill-child=SIGKILL", "--"];
const AHEAD_NS = AHEAD_S * 1e9;

const skip = await findSkipReason();
let group: NodeGroup;
let http: HttpAddress[];

async function findSkipReason(): Promise<string | false> {
  if (engine !== "holdfast") return "Apache Kafka has no event feed";
  const [file, ...words] = WITH_OTHER_CLOCK;
  return (await runProgram(file, [...words, "true"])).code === 0 ? false : "this machine cannot create time namespaces";
}

async function nodeSpecs(): Promise<NodeSpec[]> {
  const ports = await freePorts(3);
  http = ports.http.map((port, index) => ({ broker: index + 1, host: "127.0.0.1", port }));
  const voters = ports.controllers.map((port, index) => `${index + 1}@127.0.0.1:${port}`).join(",");
  return ports.brokers.map((port, index) => ({
    id: index + 1,
    port,
    properties: {
      "process.roles": "broker,controller",
      "controller.quorum.voters": voters,
      "controller.listener.names": "CONTROLLER",
      "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
      listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${ports.controllers[index]}`,
      "advertised.listeners": `PLAINTEXT://127.0.0.1:${port}`,
      "http.listeners": `127.0.0.1:${ports.http[index]}`,
      "offsets.topic.num.partitions": "3",
    },
    ...(index === 0 ? { launcher: WITH_OTHER_CLOCK } : {}),
  }));
}

before(async () => {
  if (skip !== false) return;
  group = await NodeGroup.make(await nodeSpecs());
  for (const { plan } of group.nodes) await group.format(plan.id);
  await group.start();
  await untilServing(group);
});
after(() => group?.end());

interface Stop {
  readonly key: string;
  readonly broker: number;
  readonly ns: number | null;
  readonly lowNs: number;
  readonly highNs: number | null;
}

/** Returns whether two brokers use the same clock in this test. */
function shareClock(a: number, b: number): boolean {
  return (a === 1) === (b === 1);
}

describe("brokers with different clocks", { skip }, () => {
  test("a trace shows exact times for brokers that share a clock and time ranges for the others", async () => {
    const topic = await makeTopic(group, "bounded:1:3");
    await untilInSync(group, topic);
    // The order of the listeners does not matter, because each broker reports its own id.
    const listeners = [http[2], http[0], http[1]].map(({ host, port }) => `${host}:${port}`).join(",");
    const words = [
      "trace",
      topic,
      "--send",
      "far away",
      "--http",
      listeners,
      "--bootstrap-server",
      group.bootstrapServers,
    ];
    const { code, stdout, stderr } = await holdfast([...words, "--json"]);
    assert.equal(code, 0, stderr);
    const { journey, leader } = JSON.parse(stdout) as { journey: Stop[]; leader: number };
    const at = new Map(journey.map((stop) => [stop.key, stop]));
    const stop = (key: string): Stop => {
      const found = at.get(key);
      assert.ok(found !== undefined, `${key} is missing in ${[...at.keys()].join()}`);
      return found;
    };
    for (const { key, broker, ns, lowNs, highNs } of journey) {
      assert.equal(ns !== null, shareClock(broker, leader), key);
      assert.ok(lowNs >= 0 && lowNs <= (highNs ?? Number.NaN), `${key}: ${lowNs}..${highNs}`);
      // An uncorrected clock difference would add eleven days.
      assert.ok((highNs ?? Number.NaN) < AHEAD_NS / 2, `${key}: ${highNs}`);
    }
    for (const follower of [1, 2, 3].filter((each) => each !== leader)) {
      const [sent, copied, told] = ["sent", "copied", "told"].map((key) => stop(`${key}-${follower}`));
      assert.equal(copied.broker, follower);
      assert.ok(copied.lowNs >= sent.lowNs && (copied.highNs ?? Number.NaN) <= (told.highNs ?? Number.NaN));
    }
    const text = await holdfast(words);
    assert.match(text.stdout, /Appended by follower \d +\+\d+\.\d{3} to \d+\.\d{3} ms +~/);
    assert.match(text.stdout, /do(es)? not read the leader's clock\. .* only known within bounds/);
  });

  test("the console orders events across different clocks and marks uncertain times, both live and in a saved run", async () => {
    const topic = await makeTopic(group, "heard:1:3");
    await untilInSync(group, topic);
    const target = new Target(group.bootstrapServers, null, false, http);
    const feed = new ConsoleFeed(target);
    const base = { ...BASE, view: null, brokers: [1, 2, 3], processes: [], noFaults: "they run elsewhere" };
    const story = new Story(base, topic, 0);
    const events: ConsoleEvent[] = [];
    const leave = feed.watch(feed.newest, {
      topic,
      partition: 0,
      onEvent: (event) => {
        events.push(event);
        story.apply(event);
      },
    });
    try {
      assert.equal(feed.source, "events");
      const run = randomBytes(4).toString("hex");
      const place = { topic, partition: 0 };
      const sent = (await runProducer(target, feed, { ...place, run, value: "v", key: null, acks: -1 })) as {
        leader: number;
      };
      await runReader(target, feed, { ...place, run, offset: 0, sentCrc: null });
      const followers = [1, 2, 3].filter((each) => each !== sent.leader);
      const last = ["acknowledged", "committed", "read", "position", ...followers.map((each) => `told-${each}`)];
      await until("all events of the journey have arrived", 15_000, async () =>
        last.every((key) => story.journey.has(key)),
      );
      for (const stop of story.journey.stops) {
        assert.equal(isExact(stop), shareClock(stop.broker, sent.leader), stop.key);
        assert.ok(
          stop.low >= 0 && stop.high >= stop.low && stop.high < AHEAD_NS / 2,
          `${stop.key}: ${stop.low}..${stop.high}`,
        );
      }
      assert.notEqual(explainBounds(story.journey.stops), "");
      // Times from another clock are known only within bounds, but must not be off by eleven days.
      const times = events.map(({ tNs }) => tNs);
      assert.ok(Math.max(...times) - Math.min(...times) < AHEAD_NS / 2);
      const file = JSON.stringify({ format: "holdfast-run", version: 1, ...place, base, events });
      const again = new Story(base, topic, 0);
      for (const event of parseRun(file).events) again.apply(event);
      assert.deepEqual(again.journey.stops, story.journey.stops);
    } finally {
      leave();
      feed.close();
      target.close();
    }
  });
});
