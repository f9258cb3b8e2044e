import assert from "node:assert/strict";
import type { SimulatedCluster } from "../../src/cluster/simulated/simulated-cluster.ts";
import type { ConsoleEvent, StoryBase } from "../../src/console/event.ts";
import {
  assignRoles,
  type Chapter,
  ChapterRun,
  lessonTopicName,
  type Move,
  movesOf,
} from "../../src/learn/chapters/chapter.ts";
import { EVERY_CHAPTER, isPlayable } from "../../src/learn/chapters/chapters.ts";
import { type ChapterHost, makeMove } from "../../src/learn/chapters/moves.ts";
import { Play } from "../../src/learn/story/play.ts";
import { Story } from "../../src/learn/story/story.ts";
import { writeLink } from "../../src/learn/tab/link.ts";
import { type Command, type Script, SERVING_US } from "../../src/learn/tab/protocol.ts";
import { type RouteResponse, TabWorld } from "../../src/learn/tab/tab-world.ts";
import { RELEASE } from "../../src/runtime/release.ts";

/** The chapters that simulated brokers can play. */
export const SIMULATED_CHAPTERS: readonly Chapter[] = EVERY_CHAPTER.filter((chapter) => isPlayable(chapter, true));

const STEP_US = 50_000;
/** Maximum simulated time for a move, in µs. */
const MAX_MOVE_US = 60_000_000;
/**
 * Time that a learner needs to read before the next move, in µs. Nothing that the move forbids may
 * happen during that time.
 */
const READING_US = 2_000_000;

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/**
 * Returns sequences of moves that together cover every move of the chapter, using as few sequences
 * as possible. A move that is a trap ends its sequence.
 */
export function moveSequencesOf({ id, steps }: Chapter): (readonly Move[])[] {
  const choices = steps.map(movesOf);
  const count = Math.max(...choices.map((moves) => moves.length));
  const ways = Array.from({ length: count }, (_, way) => {
    const moves = choices.map((each) => each[Math.min(way, each.length - 1)]);
    const trap = moves.findIndex(({ isTrap }) => isTrap === true);
    return trap < 0 ? moves : moves.slice(0, trap + 1);
  });
  const played = new Set(ways.flat());
  for (const move of choices.flat()) assert.ok(played.has(move), `${id}: ${move.button}`);
  return ways;
}

/**
 * Plays chapters as the page does, by reading the cluster's events and applying them to the story.
 */
export class ChapterPlayer implements ChapterHost {
  private readonly world: TabWorld;
  private readonly commands: (Command & { onAnswer(answer: RouteResponse): void })[] = [];
  private readonly waiting = new Map<() => boolean, () => void>();
  /** Time that each command takes to arrive, in µs. With a delay, the player acts like a page of real brokers. */
  commandDelayUs = 0;
  play = new Play(-1);
  story: Story | null = null;
  private runs = 0;
  private leave = (): void => undefined;

  constructor(seed: number) {
    this.world = new TabWorld(seed, [], turn);
  }

  get isSimulated(): boolean {
    return this.commandDelayUs === 0;
  }

  get cluster(): SimulatedCluster {
    return this.world.cluster;
  }

  /**
   * Creates the chapter's topic. `onEvent` is called with every event that the page would receive.
   */
  async begin(chapter: Chapter, onEvent?: (event: ConsoleEvent) => void): Promise<ChapterRun> {
    const { world } = this;
    const { id, copies, configs = {} } = chapter;
    const topic = lessonTopicName(id);
    const partition = 0;
    if (world.us < SERVING_US) await world.runTo(SERVING_US);
    this.leave();
    // An earlier chapter may have ended in a trap, which leaves its faults active.
    await this.until(this.command("/api/fault", { verb: "heal", broker: null }));
    await this.until(this.command("/api/chapter", { topic, copies, configs }));
    const { body } = await world.query("GET", `/api/story?topic=${topic}&partition=${partition}`);
    const base = body as StoryBase;
    const run = new ChapterRun(chapter, assignRoles(base));
    const story = new Story(base, topic, partition);
    const play = new Play(story.leader);
    this.play = play;
    this.story = story;
    this.leave = world.feed.watch(base.seq, {
      topic,
      partition,
      onEvent: (event) => {
        onEvent?.(event);
        story.apply(event);
        play.apply(event, story);
        run.apply(event);
        for (const [holds, resolve] of this.waiting) if (holds() && this.waiting.delete(holds)) resolve();
      },
    });
    return run;
  }

  /**
   * Makes a move. As on the page, the next button appears when the events have arrived, even if a
   * command is still pending.
   */
  async take(run: ChapterRun, move: Move): Promise<void> {
    let failure: unknown = null;
    void makeMove(run, move, this).then((problem) => {
      failure = problem;
    });
    assert.ok(
      await this.advanceUntil(() => run.move === null || failure !== null),
      "the events of the move did not arrive",
    );
    if (move.never !== undefined) await this.world.runTo(this.world.us + READING_US);
    assert.equal(failure, null);
    assert.equal(run.unexpectedEvent, "");
  }

  /**
   * Advances time by as long as a learner needs to read a scene. Returns the partition state that
   * the brokers report afterwards.
   */
  async settle(chapter: Chapter): Promise<StoryBase> {
    await this.world.runTo(this.world.us + READING_US);
    const { body } = await this.world.query("GET", `/api/story?topic=${lessonTopicName(chapter.id)}&partition=0`);
    return body as StoryBase;
  }

  async command(path: string, body: unknown): Promise<unknown> {
    const { status, body: response } = await new Promise<RouteResponse>((onAnswer) => {
      this.commands.push({ path, body, onAnswer });
    });
    if (status !== 200) throw new Error(JSON.stringify(response));
    return response;
  }

  waitUntil(holds: () => boolean): Promise<void> {
    return holds() ? Promise.resolve() : new Promise((resolve) => void this.waiting.set(holds, resolve));
  }

  get script(): Script {
    return this.world.executed;
  }

  /**
   * Returns a link that replays everything done so far. A new simulation computes the hash, because
   * this player's queries have altered the current run. The link opens `chapter`, or the first
   * story if `chapter` is null.
   */
  async linkTo(chapter: Chapter | null): Promise<{ readonly text: string; readonly hash: string }> {
    const { script } = this;
    const { seed, us } = this.world;
    const world = new TabWorld(seed, script, turn);
    await world.runTo(us);
    const { hash } = world;
    return { text: writeLink({ release: RELEASE, seed, chapter: chapter?.id ?? null, script, us, hash }), hash };
  }

  nameRun(): string {
    return String(++this.runs);
  }

  messageAt(offset: number): { readonly run: string; readonly crc: number } | null {
    return this.play.messages.findLast((each) => each.offset === offset) ?? null;
  }

  /** Advances simulated time until the promise settles. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isDone = false;
    const done = promise.finally(() => {
      isDone = true;
    });
    assert.ok(await this.advanceUntil(() => isDone), "a command got no response");
    return done;
  }

  /**
   * Advances simulated time until the condition is true, executing commands along the way. Returns
   * false on timeout.
   */
  private async advanceUntil(isSatisfied: () => boolean): Promise<boolean> {
    const { world, commands } = this;
    const latest = world.us + MAX_MOVE_US;
    while (!isSatisfied() && world.us < latest) {
      for (const { path, body, onAnswer } of commands.splice(0)) {
        if (!this.isSimulated) await world.runTo(world.us + this.commandDelayUs);
        const { answer } = await world.do({ path, body });
        void answer.then(onAnswer);
      }
      await world.runTo(world.us + STEP_US, () => commands.length > 0 || isSatisfied());
    }
    return isSatisfied();
  }
}
