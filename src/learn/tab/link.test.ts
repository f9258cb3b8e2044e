import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32c } from "../../core/base/crc32c.ts";
import { SeededRandom } from "../../core/base/random.ts";
import { CHAPTERS } from "../chapters/chapters.ts";
import { type Link, LinkFailure, parseRelease, readLink, writeLink } from "./link.ts";
import type { Action, Command } from "./protocol.ts";

const HALF_AN_HOUR = (1_800_000_001).toString(36);

const EMPTY: Link = { release: "0.1.0", seed: 56, chapter: null, script: [], us: 15_000, hash: "9f03ab12" };

function send(run: number, value: string, acks = -1): Command {
  return { path: "/api/run", body: { run: String(run), topic: "breakdown", partition: 0, value, key: null, acks } };
}

function read(run: number, offset: number, value: string): Command {
  const body = { run: String(run), topic: "breakdown", partition: 0, offset, sentCrc: crcOf(value) };
  return { path: "/api/read", body };
}

function crcOf(text: string): number {
  const bytes = new TextEncoder().encode(text);
  return crc32c(bytes, 0, bytes.length);
}

function fault(verb: string, broker: number | null): Command {
  return { path: "/api/fault", body: { verb, broker } };
}

/** Turns `commands` into actions about two seconds apart. */
function withTimes(...commands: Command[]): Action[] {
  return commands.map((command, index) => ({ at: 2_000_000 * (index + 1) + index * 16_667, ...command }));
}

test("a link with ten actions and three texts is short enough to share", () => {
  const script = withTimes(
    { path: "/api/story/topic", body: { topic: "breakdown", replicas: 3 } },
    send(1, "Hello, survive this."),
    fault("kill", 1),
    read(1, 0, "Hello, survive this."),
    fault("restart", 1),
    send(2, "And this?"),
    fault("kill", 2),
    read(2, 1, "And this?"),
    fault("restart", null),
    send(3, "Third"),
  );
  const text = writeLink({ ...EMPTY, script, us: 22_000_000 });
  assert.ok(text.length <= 175, `${text.length} characters: ${text}`);
  assert.match(text, /^[\w./,-]+$/);
});

test("a random run can be restored from its link", () => {
  for (let seed = 1; seed <= 150; seed++) {
    const link = randomLink(new SeededRandom(seed));
    assert.deepEqual(readLink(writeLink(link)), link, `seed ${seed}`);
  }
});

test("a damaged link is either rejected with a clear error or parsed as a valid link within the limits", () => {
  for (let seed = 1; seed <= 600; seed++) {
    const random = new SeededRandom(seed);
    const letters = [...writeLink(randomLink(random))];
    for (let count = random.between(1, 4); count > 0; count--) {
      const at = random.below(letters.length);
      if (random.chance(0.3)) letters.splice(at, random.between(1, 30));
      else letters[at] = random.pick([..."./,-_0zZAGR9é%"]);
    }
    const text = letters.join("");
    try {
      const { script, us } = readLink(text);
      assert.ok(us <= 3_600_000_000 && script.every(({ at }) => at <= us), `seed ${seed}: ${text}`);
    } catch (error) {
      assert.ok(error instanceof LinkFailure, `seed ${seed}: ${text}: ${String(error)}`);
      assert.match(error.message, /^This link .*\.$/);
    }
  }
});

test("an invalid link is rejected with the reason", () => {
  const text = writeLink({ ...EMPTY, script: withTimes(send(1, "Hello")), us: 3_000_000 });
  const cases: [string, RegExp][] = [
    [text.slice(0, -12), /its end is missing/],
    [text.slice(0, -1), /must be a hash of 8 digits/],
    ["hello", /does not begin with a release/],
    ["", /does not begin with a release/],
    [text.replace("/-/", "/nowhere/"), /unknown chapter "nowhere"/],
    ["x".repeat(20_000), /too long: 20000 characters, but the limit is 16000/],
    ["0.1.0/1/-/0K1/zzzzzzz/00000000", /invalid number .*the maximum is 3600000000/],
    [`0.1.0/1/-/${HALF_AN_HOUR}K1/${HALF_AN_HOUR}/00000000`, /limit of 60 minutes/],
    [`0.1.0/1/-/${Array.from({ length: 501 }, () => "0K1").join(".")}/0/00000000`, /limit of 500 actions/],
    ["0.1.0/1/-/0R0/0/00000000", /run \d+, which does not exist/],
  ];
  for (const [link, reason] of cases) assert.throws(() => readLink(link), reason);
});

test("the release can be read from a link even if the rest has an unknown format", () => {
  assert.equal(parseRelease("0.2.0-rc.1/whatever"), "0.2.0-rc.1");
});

test("a run with a command that links do not support is rejected", () => {
  const script = withTimes({ path: "/api/topics/orders/delete", body: { typed: "orders" } });
  assert.throws(() => writeLink({ ...EMPTY, script }), /cannot contain the action \/api\/topics\/orders\/delete/);
  const more = withTimes({ path: "/api/fault", body: { verb: "kill", broker: 1, twice: true } });
  assert.throws(() => writeLink({ ...EMPTY, script: more }), LinkFailure);
});

function randomLink(random: SeededRandom): Link {
  const chapter = random.chance(0.3) ? random.pick(CHAPTERS) : null;
  const values: string[] = [];
  const script: Action[] = [];
  let at = 0;
  const topic = chapter === null ? "breakdown" : `lesson-${chapter.id}`;
  if (chapter !== null) {
    const body = { topic, copies: chapter.copies, configs: chapter.configs ?? {} };
    script.push({ at: 1000, path: "/api/chapter", body });
    at = 1000;
  }
  for (let count = random.between(0, 12); count > 0; count--) {
    at += random.below(5_000_000);
    script.push({ at, ...randomCommand(random, topic, values) });
  }
  const hash = random.next().toString(16).padStart(8, "0");
  return {
    release: "0.1.0",
    seed: random.next(),
    chapter: chapter?.id ?? null,
    script,
    us: at + random.below(9999),
    hash,
  };
}

const TEXTS = ["Hello, survive this.", "", "Привет, переживи это", "📯 a\nb\t", "a/b.c,d-e_f", "\uFEFFx"];

function randomCommand(random: SeededRandom, own: string, values: string[]): Command {
  const topic = random.chance(0.8) ? own : random.pick(["orders", "breakdown-single", "a.b-c_d"]);
  const partition = random.chance(0.8) ? 0 : random.below(50);
  const broker = random.chance(0.2) ? null : random.between(1, 3);
  const kind = random.below(9);
  if (kind <= 1) {
    const value = random.pick(TEXTS);
    values.push(value);
    const body = { run: String(values.length), topic, partition, value, key: null, acks: random.pick([-1, 0, 1]) };
    return { path: "/api/run", body };
  }
  if (kind === 2)
    return fault(random.pick(["kill", "stop", "restart", "pause", "partition", "slow-disk", "wipe", "heal"]), broker);
  if (kind === 3) {
    const run = values.length === 0 || random.chance(0.2) ? 0 : random.between(1, values.length);
    const sentCrc = run === 0 ? null : crcOf(values[run - 1]);
    const group = random.chance(0.7) ? {} : { group: random.pick(["me", "a.b c,d"]) };
    const body = { run: run === 0 ? "" : String(run), topic, partition, offset: random.below(1000), sentCrc, ...group };
    return { path: random.pick(["/api/read", "/api/read-each"]), body };
  }
  if (kind === 4) return { path: "/api/story/topic", body: { topic, replicas: random.between(1, 3) } };
  if (kind === 5)
    return {
      path: `/api/topics/${topic}/config`,
      body: { key: "min.insync.replicas", value: String(random.between(1, 3)) },
    };
  if (kind === 6) {
    const body = { name: topic, partitions: random.pick([null, 1, 12]), replicas: random.pick([null, 3]), configs: {} };
    return { path: "/api/topics", body };
  }
  if (kind === 7)
    return { path: "/api/delays", body: { networkUs: random.below(100_000), diskUs: random.below(100_000) } };
  const to = random.chance(0.5) ? null : partition;
  const key = random.chance(0.5) ? null : random.pick(TEXTS);
  return { path: "/api/messages/send", body: { topic, partition: to, key, value: random.pick(TEXTS) } };
}
