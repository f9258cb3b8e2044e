import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsoleEvent } from "../../src/console/event.ts";
import { SeededRandom } from "../../src/core/base/random.ts";
import { lessonTopicName } from "../../src/learn/chapters/chapter.ts";
import { learn } from "../../src/learn/chapters/learn.ts";
import { listIds } from "../../src/learn/story/parts.ts";
import { retell } from "../../src/learn/story/retell.ts";
import type { Story } from "../../src/learn/story/story.ts";
import { summarize } from "../../src/learn/story/summary.ts";
import { buildPageTexts, type PageAction, type PageTexts } from "../../src/learn/story/telling.ts";
import { explainTerms } from "../../src/learn/story/terms.ts";
import { ChapterPlayer } from "../support/chapter-player.ts";
import { sampleSize } from "../support/variants.ts";

// Plays the story on simulated brokers, with detours, and compares its recap with what the learner did.

const TOPIC = lessonTopicName(learn.id);

const DETOURS = ["send", "next", "other", "kill leader", "kill follower", "start"] as const;
type Detour = (typeof DETOURS)[number];

/** A leader that the learner killed, and the last message that had been acknowledged by then. */
interface Kill {
  readonly broker: number;
  readonly value: string;
  readonly seq: number;
}

class Learner {
  readonly player: ChapterPlayer;
  readonly events: ConsoleEvent[] = [];
  kill: Kill | null = null;
  /** The broker that returned the last read. */
  readFrom = -1;
  private acknowledged = "";

  constructor(seed: number) {
    this.player = new ChapterPlayer(seed);
  }

  get story(): Story {
    return this.player.story as Story;
  }

  get page(): PageTexts {
    return buildPageTexts(this.player.play, this.story, this.story.base);
  }

  async take(detour: Detour): Promise<void> {
    const { story, page } = this;
    const running = story.allBrokers.filter(({ state }) => state === "running").map(({ id }) => id);
    const broker = running.find((id) => (id === story.leader) === (detour === "kill leader"));
    const down = story.allBrokers.find(({ id }) => !running.includes(id));
    if (detour === "send") await this.press({ do: "send", label: "" });
    else if (detour === "next") await this.press(page.scene === "end" ? null : page.next);
    else if (detour === "other") await this.press(page.alternatives[0]);
    else if (detour === "start") await this.press(down && { do: "start", broker: down.id, label: "" });
    else if (broker !== undefined) await this.press({ do: "kill", broker, label: "" });
  }

  private async press(action: PageAction | null | undefined): Promise<void> {
    const { player, story } = this;
    const place = { topic: TOPIC, partition: 0 };
    if (action?.do === "send" || action?.do === "more") {
      const run = player.nameRun();
      const value = `message ${run}`;
      if (await this.command("/api/run", { ...place, run, value, key: null, acks: -1 })) this.acknowledged = value;
    } else if (action?.do === "read") {
      const { run, offset, crc } = player.play.subject?.message ?? {};
      const result = await this.command("/api/read", { ...place, run, offset, sentCrc: crc });
      assert.ok(result, `“${action.label}” returned nothing`);
      this.readFrom = result.broker;
    } else if (action?.do === "kill") {
      const { broker } = action;
      if (broker === story.leader) this.kill = { broker, value: this.acknowledged, seq: story.seq };
      await this.command("/api/fault", { verb: "kill", broker });
    } else if (action?.do === "start") await this.command("/api/fault", { verb: "restart", broker: action.broker });
    else if (action?.do === "again") {
      player.play.clear();
      this.kill = null;
    }
    await player.settle(learn);
  }

  /** Returns null if the command fails, as a message does while too few brokers run. */
  private command(path: string, body: object): Promise<{ broker: number } | null> {
    const result = this.player.command(path, body) as Promise<{ broker: number }>;
    return this.player.until(result.catch(() => null));
  }
}

/** Sends a message, takes the detours, and then presses the main button until the story ends. */
async function checkPath(detours: readonly Detour[], seed = 1): Promise<void> {
  const learner = new Learner(seed);
  const { player, events } = learner;
  await player.begin(learn, (event) => events.push(event));
  for (const detour of ["send", ...detours] as const) await learner.take(detour);
  for (let presses = 0; learner.page.scene !== "end"; presses++) {
    assert.ok(presses < 30, `the story does not get past “${learner.page.heading}”`);
    await learner.take("next");
  }
  const { broker, value, seq } = learner.kill as Kill;
  const recap = retell(learner.story, player.play, events) as Story;
  const { rows, stations, transcript } = recap;
  const evidence = (row: number, name: string) => rows[row - 1].evidence.find(({ label }) => label === name)?.value;
  assert.equal(recap.run?.value, value);
  assert.match(summarize(recap).failure, new RegExp(`^Broker ${broker}, the leader, failed\\..* ms\\.$`));
  assert.match(stations[3].note, new RegExp(`^broker ${broker}.* killed`));
  assert.deepEqual(
    // The last station needs an offset commit, which a minority of the brokers cannot store.
    [...rows, ...stations.slice(0, -1)].filter(({ light }) => light === "dark"),
    [],
  );
  assert.doesNotMatch(`${rows[2].result} ${stations[4].note}`, new RegExp(`${broker}`));
  assert.doesNotMatch(rows[2].brokers, /up/);
  assert.match(evidence(3, "Without a leader") ?? "", / ms$/);
  assert.equal(evidence(4, "Served by"), `broker ${learner.readFrom}`);
  assert.equal(evidence(4, "Record"), evidence(2, "Record"));
  assert.equal(rows[4].brokers, "All brokers up");
  assert.equal(listIds(recap.isr), "1, 2 and 3");
  const sentences = transcript.map(({ text }) => text).join("\n");
  assert.match(sentences, new RegExp(`the record at offset ${recap.run?.offset}\\.[^]*Broker ${broker}.* ended`));
  const elected = events.find(
    (event) => event.seq > seq && event.kind === "leader" && event.topic === TOPIC && event.leader !== -1,
  );
  const quorum = explainTerms(player.play, learner.story, String).find(({ id }) => id === "quorum");
  assert.equal(quorum?.here, `A majority of them chose broker ${elected?.leader} as the new leader.`);
}

const PATHS: Record<string, readonly Detour[]> = {
  "one more message after the read": ["next", "next", "other"],
  "two more messages after the read": ["next", "next", "other", "other"],
  "a message between the leader's death and the read": ["next", "send"],
  "a message while a follower is down": ["kill follower", "other"],
  "the leader's return before the read": ["next", "start"],
  "a follower's death after the read": ["next", "next", "kill follower"],
  "a follower's death after the end": ["next", "next", "next", "kill follower"],
  "a follower's death just before the leader's": ["kill follower", "kill leader"],
  "a read from the last broker": ["kill follower", "kill leader", "other"],
  "the death of two leaders": ["next", "next", "other", "kill leader"],
  "the death of every broker": ["next", "kill leader", "kill follower"],
  "a rejected message": ["next", "next", "kill follower", "send"],
};

for (const [name, detours] of Object.entries(PATHS)) test(`the recap is true after ${name}`, () => checkPath(detours));

for (let seed = 1; seed <= sampleSize(3, 60); seed++) {
  const random = new SeededRandom(seed);
  const detours = Array.from({ length: random.between(3, 9) }, () => DETOURS[random.below(DETOURS.length)]);
  test(`the recap is true after ${detours.join(", ")} (seed ${seed})`, () => checkPath(detours, seed));
}
