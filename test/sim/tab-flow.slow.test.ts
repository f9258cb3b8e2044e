import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../src/core/base/random.ts";
import { challengeHint, tellChallenge } from "../../src/learn/flow/challenge.ts";
import { messagesOf, tellFrame } from "../../src/learn/flow/election.ts";
import { type Move, readRunLink, SAFE_SETTINGS, type Settings, writeRunLink } from "../../src/learn/flow/run.ts";
import { stallReason } from "../../src/learn/flow/stall.ts";
import { FIRST_SETTINGS, STEPS } from "../../src/learn/flow/steps.ts";
import type { FlowView } from "../../src/learn/flow/view.ts";
import { recordElection } from "../../src/learn/tab/flow/election.ts";
import { FlowWorld } from "../../src/learn/tab/flow/world.ts";
import { sample } from "../support/variants.ts";

const SEEDS = sample([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12], 2);

/** Plays moves such as "kill 2", three seconds apart. */
function play(changes: Partial<Settings>, moves: readonly string[], seed = 1): FlowView {
  const actions = moves.map((text, index) => {
    const [verb, target] = text.split(" ");
    return { tick: 30 * index, verb: verb as Move["verb"], target };
  });
  const settings = { ...SAFE_SETTINGS, ...changes };
  return new FlowWorld({ seed, settings, actions, tick: 30 * moves.length }).view();
}

test("the brokers produce the result of every step, and a link reproduces the run", () => {
  for (const seed of SEEDS) {
    const world = new FlowWorld({ seed, settings: FIRST_SETTINGS, actions: [], tick: 0 });
    const headings: string[] = [];
    for (const step of STEPS) {
      if ("tell" in step) {
        for (let ticks = 0; ticks < 100 && step.tell(world.view()) === null; ticks++) world.advance(1);
        headings.push(step.tell(world.view())?.heading ?? assert.fail(`seed ${seed}: ${step.meanwhile}`));
      }
      world.advance(seed * 3);
      if (step.move !== undefined) world.play(step.move);
    }
    assert.match(headings.join(" "), /Only a third .* Broker 3 now leads .* (Ann|Eve) has taken over .* its order/);
    const view = world.view();
    const { sent, acknowledged, read, lost } = view.counts;
    assert.deepEqual([acknowledged, read, lost], [sent, sent, 0]);
    const link = writeRunLink({ release: "0.1.0", step: 9, run: view.run, hash: view.hash });
    assert.deepEqual(new FlowWorld(readRunLink(link).run).view(), view);
  }
});

test("each unsafe setting loses a message if the learner follows the hint, and the page names that setting", () => {
  for (const [changes, hint, moves, reason] of [
    [{ replicas: 1 }, /Wipe a leader/, ["wipe 1", "start 1"], /Only broker 1 had .* one replica/],
    [{ acks: 1 }, /Cut off a leader/, ["cut 1", "reconnect 1"], /acks=1, broker 1 .* broker 2 became the leader/],
    [{ minInsync: 1 }, /Kill its followers/, ["kill 2", "kill 3", "wipe 1"], /min.insync.replicas=1/],
    [{ racks: 2 }, /Rack A/, ["kill B", "wipe A"], /Only brokers 1 and 2 had .* not racks/],
  ] as const) {
    const view = play(changes, moves);
    assert.match(challengeHint(view), hint);
    assert.match(tellChallenge(view).text, reason);
    assert.ok(view.counts.lost > 0);
  }
});

test("with safe settings, random faults and a wiped disk lose and reorder nothing, and the traffic recovers", () => {
  for (const seed of SEEDS) {
    const random = new SeededRandom(seed);
    const settings = { ...SAFE_SETTINGS, ...(seed % 2 === 0 ? { brokers: 5, partitions: 4 } : { racks: 3 }) };
    const world = new FlowWorld({ seed, settings, actions: [], tick: 0 });
    assert.match(challengeHint(world.view()), /are safe/);
    const verbs = ["kill", "cut", "start", "reconnect", "start", "reconnect"] as const;
    for (let move = 0; move < 24; move++) {
      const target = String(1 + random.below(settings.brokers));
      world.play({ verb: move === seed ? "wipe" : verbs[random.below(verbs.length)], target });
      for (let ticks = random.below(25); ticks >= 0; ticks--) {
        assert.equal(world.view().loss, null, `seed ${seed}`);
        world.advance(1);
      }
    }
    for (const { id } of world.view().brokers)
      for (const verb of ["reconnect", "start"] as const) world.play({ verb, target: String(id) });
    world.advance(250);
    const { counts, overtaken } = world.view();
    assert.deepEqual([counts.read, counts.lost, overtaken], [counts.sent, 0, 0], `seed ${seed}`);
  }
});

test("messages flow in the smallest cluster", () => {
  const { counts } = play({ brokers: 1, partitions: 1, replicas: 1, minInsync: 1 }, ["kill 1", "start 1", "crash Eve"]);
  assert.deepEqual([counts.acknowledged, counts.lost], [counts.sent, 0]);
});

test("a message travels to its leader, then to the followers that can reach it, and then to its consumer", () => {
  const actions = [{ tick: 0, verb: "kill", target: "2" } as const];
  const world = new FlowWorld({ seed: 1, settings: SAFE_SETTINGS, actions, tick: 30 });
  const [name] = world.view().partitions[0].inbound;
  const stations = new Set<string>();
  for (let ticks = 0; ticks < 25; ticks++, world.advance(1)) {
    const { inbound, outbound, replicas } = world.view().partitions[0];
    const [leader, dead, follower] = replicas;
    assert.deepEqual([leader.copying, dead.copying], [null, null]);
    const places = {
      inbound,
      leader: leader.log.last,
      copying: follower.copying,
      follower: follower.log.last,
      outbound,
    };
    stations.add(
      Object.entries(places)
        .flatMap(([place, names]) => (names?.includes(name) ? place : []))
        .join(" "),
    );
  }
  assert.deepEqual([...stations], ["inbound", "leader copying", "leader follower outbound", "leader follower"]);
});

test("a stalled partition says what it waits for", () => {
  const world = new FlowWorld({ seed: 1, settings: SAFE_SETTINGS, actions: [], tick: 0 });
  const after = (verb: Move["verb"], target: string, ticks: number): string => {
    world.play({ verb, target });
    world.advance(ticks);
    return stallReason(world.view().partitions[0], SAFE_SETTINGS);
  };
  assert.deepEqual(
    [after("cut", "2", 1), after("kill", "3", 150), after("kill", "1", 0)],
    ["followers", "2 in sync", "a leader"],
  );
});

test("each recorded election tells its story, and only a majority raises the epoch", () => {
  for (const [kind, story, epochs] of [
    [
      "failure",
      /loses power.*run down.*times out.*refuses to support controller \d, .*timer was still running.*votes for itself.*its only vote.*two of three.*follows/,
      1,
    ],
    ["isolation", /cut off.*times out.*two of three.*connected again.*follows controller \d\.$/, 1],
    ["minority", /loses power.*loses power.*times out.*gives up/, 0],
  ] as const) {
    const frames = recordElection(kind, 1);
    assert.match(frames.map((frame, at) => tellFrame(frame, frames[at - 1])).join(" "), story);
    const seen = frames.flatMap(({ voters }) => voters.map(({ epoch }) => epoch));
    assert.equal(Math.max(...seen) - seen[0], epochs, kind);
  }
});

test("an election shows who asks whom, the answers, and which messages are lost", () => {
  const frames = recordElection("failure", 1);
  const messages = frames.flatMap((frame, at) => messagesOf(frame, frames[at - 1]));
  assert.deepEqual(
    messages.filter(({ isLost }) => isLost),
    messages.filter(({ to }) => to === 1),
  );
  const arrived = messages.filter(({ isLost }) => !isLost).map(({ from, text }) => `${from} ${text}`);
  assert.match(arrived.join(), /^([23]) pre-vote\?,.*(?!\1)([23]) no.*\1 yes,\2 vote\?,\1 yes,\2 I lead$/);
});
