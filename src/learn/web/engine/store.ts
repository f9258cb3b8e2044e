import type { ConsoleEvent, StoryBase } from "../../../console/event";
import type { Send } from "../../../console/web/changes/change-requests";
import { ask, command } from "../../../console/web/ui/api";
import { backend } from "../../../console/web/ui/backend";
import type { ChapterRun } from "../../chapters/chapter";
import { CUT_AND_SEND_PATH } from "../../chapters/moves";
import { sceneEndAfter, slowdownFactor } from "../../story/pace";
import { Play } from "../../story/play";
import type { SavedRun } from "../../story/run-file";
import { Story } from "../../story/story";

/** A partition that the page shows, in either the main cluster or the scratch cluster. */
export interface PartitionLocation {
  readonly topic: string;
  readonly partition: number;
  readonly isScratch: boolean;
}

export type FeedState = "connecting" | "live" | "lost" | "file";

/**
 * Maximum time to wait for the end of a scene, in ms. A scene whose end is unknown cannot be slowed
 * down, so it is shown live.
 */
const UNTIL_LIVE_MS = 600;
const RETRY_MS = 20;
/** Time after which the learner may give up a move, in ms. */
const OVERDUE_MS = 40_000;
const MAX_EVENTS = 6000;
/** Commands whose effects the server undoes when their lesson ends. */
const UNDONE_AFTER_LESSON: ReadonlySet<string> = new Set(["/api/fault", "/api/chapter", CUT_AND_SEND_PATH]);

/**
 * Holds the events that the page has received and the state derived from them. Subscribed
 * components are notified when `version` changes.
 */
export class StoryStore {
  place: PartitionLocation = { topic: "", partition: 0, isScratch: false };
  base: StoryBase | null = null;
  story: Story | null = null;
  /** Chapter that is being played; null if the page shows its own story. */
  chapter: ChapterRun | null = null;
  /** The brokers that this page has killed, and has not started again. */
  readonly killedHere = new Set<number>();
  /** Lesson on whose behalf the page changes the cluster; null outside a lesson. */
  lesson: { readonly id: string; usesScratch: boolean } | null = null;
  /** Number of times that the learner has left a chapter. */
  chaptersLeft = 0;
  /** Whether the learner has read a message on this page, rather than watched it being read. */
  hasRead = false;
  /** The messages and faults that the page shows. */
  play = new Play(-1);
  events: ConsoleEvent[] = [];
  feed: FeedState = "connecting";
  /**
   * Sequence number of the last event included in the displayed state; null if the current state is
   * displayed.
   */
  cursor: number | null = null;
  isPaused = false;
  isSlowMotionOn = true;
  problem: unknown = null;
  version = 0;
  private pendingEvents: ConsoleEvent[] = [];
  /** Time of the last event shown, on the brokers' clock and on the page's clock. */
  private lastShown: { readonly ns: number; readonly ms: number } | null = null;
  /** Scene that is being shown in slow motion; null if there is none. */
  private scene: {
    readonly factor: number;
    readonly beginNs: number;
    readonly endNs: number;
    readonly beginMs: number;
  } | null = null;
  /**
   * Time at which the store began to wait for the end of a new scene, in ms; null if it is not
   * waiting.
   */
  private waitingSinceMs: number | null = null;
  private timer: ReturnType<typeof setTimeout> | null = null;
  /** Closes the event stream; null if no stream is open. */
  private closeStream: (() => void) | null = null;
  private openCount = 0;
  private frame = 0;
  /**
   * Sequence number of the last event that the chapter has received. Events are applied again when
   * the page shows an earlier state, but the chapter must get each event only once.
   */
  private lastChapterSeq = 0;
  /** Sequence number of the last event before the learner started the story over. */
  private startsAfterSeq = 0;
  private readonly listeners = new Set<() => void>();

  readonly subscribe = (listener: () => void): (() => void) => {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  };

  readonly getVersion = (): number => this.version;

  get topic(): string {
    return this.place.topic;
  }

  get partition(): number {
    return this.place.partition;
  }

  /** Whether the page shows an earlier state or a saved run. */
  get isPast(): boolean {
    return this.cursor !== null || this.feed === "file";
  }

  /** Sends a request to the cluster that the page shows. */
  ask<T>(path: string): Promise<T> {
    return ask<T>(this.prefix + path);
  }

  /** Sends a change to the cluster that the page shows. `send` is that of a `useChange`, if there is one. */
  command<T>(path: string, body: unknown, send: Send = command): Promise<T> {
    const { lesson } = this;
    const isUndone = lesson !== null && UNDONE_AFTER_LESSON.has(path);
    return send<T>(this.prefix + path, isUndone ? { ...(body as object), lesson: lesson.id } : body);
  }

  private get prefix(): string {
    return this.place.isScratch ? "/scratch" : "";
  }

  /**
   * Shows a partition. Loads its current state through the Kafka protocol, and then applies each
   * event to that state.
   */
  async open(place: PartitionLocation): Promise<void> {
    this.close();
    const turn = ++this.openCount;
    const { topic, partition } = place;
    this.place = place;
    this.feed = "connecting";
    this.notifyListeners();
    try {
      const base = await this.ask<StoryBase>(`/api/story?topic=${encodeURIComponent(topic)}&partition=${partition}`);
      if (turn !== this.openCount) return;
      this.start(base, topic, partition);
      this.problem = null;
      this.listen(base.seq);
    } catch (error) {
      if (turn !== this.openCount) return;
      this.problem = error;
      this.feed = "lost";
      this.notifyListeners();
      setTimeout(() => {
        if (turn === this.openCount) void this.open(place);
      }, 2000);
    }
  }

  close(): void {
    // Cancels a pending `open`.
    this.openCount++;
    this.closeStream?.();
    this.closeStream = null;
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    this.pendingEvents = [];
  }

  /** Shows a saved run instead of a partition of the cluster. */
  load(saved: SavedRun): void {
    this.close();
    this.start(saved.base, saved.topic, saved.partition);
    this.place = { topic: saved.topic, partition: saved.partition, isScratch: false };
    this.feed = "file";
    this.isSlowMotionOn = false;
    for (const event of saved.events) this.show(event);
    this.notifyListeners();
  }

  save(): SavedRun | null {
    const { base, topic, partition } = this;
    if (base === null) return null;
    // Omit the log directory paths, because recipients of the file should not see them.
    const processes = base.processes.map(({ broker, pid, state }) => ({ broker, pid, state }));
    return { format: "holdfast-run", version: 1, topic, partition, base: { ...base, processes }, events: this.events };
  }

  /**
   * Resolves to true once the event stream is connected, or to false if connecting takes longer
   * than three seconds.
   */
  async waitUntilLive(): Promise<boolean> {
    for (let waited = 0; waited < 3000 && this.feed !== "live"; waited += 20)
      await new Promise((done) => setTimeout(done, 20));
    return this.feed === "live";
  }

  pause(on: boolean): void {
    this.isPaused = on;
    if (!on && this.cursor === null) this.showDueEvents();
    this.notifyListeners();
  }

  /** Shows the state after event `seq`, or the current state if `seq` is null. */
  scrub(seq: number | null): void {
    this.cursor = seq;
    const { base } = this;
    if (base === null) return;
    if (seq === null) this.isPaused = false;
    const upTo = seq ?? Number.POSITIVE_INFINITY;
    this.story = new Story(base, this.topic, this.partition);
    this.play = new Play(this.story.leader);
    for (const event of this.events) if (event.seq <= upTo) this.apply(event);
    if (seq === null) this.showDueEvents();
    this.notifyListeners();
  }

  /** The events that the timeline shows: those of the topic and of the brokers' states. */
  get timelineEvents(): ConsoleEvent[] {
    return this.events.filter(({ topic, kind }) => topic === this.topic || /^(process|fenced|unfenced)$/.test(kind));
  }

  /** Moves the cursor by `by` events of the timeline. */
  step(by: number): void {
    const { timelineEvents: events, cursor } = this;
    const at = cursor === null ? events.length - 1 : events.findLastIndex(({ seq }) => seq <= cursor);
    const next = events[Math.max(0, at + by)];
    if (next !== undefined) this.scrub(next.seq);
    else if (by > 0) this.scrub(null);
  }

  private start(base: StoryBase, topic: string, partition: number): void {
    this.base = base;
    this.events = [];
    this.cursor = null;
    this.isPaused = false;
    this.lastShown = null;
    this.scene = null;
    this.startsAfterSeq = 0;
    this.lastChapterSeq = base.seq;
    this.story = new Story(base, topic, partition);
    this.play = new Play(this.story.leader);
    this.notifyListeners();
  }

  private listen(since: number): void {
    const { topic, partition } = this;
    const query = `topic=${encodeURIComponent(topic)}&partition=${partition}&since=${since}`;
    const leave = backend.watch(`${this.prefix}/api/events?${query}`, {
      onHello: () => {
        this.feed = "live";
        this.notifyListeners();
      },
      onEvent: (event, isReplayed) => this.receive(event, isReplayed),
      onLost: (isFinal) => {
        this.feed = "lost";
        this.notifyListeners();
        // Reopen the partition after a delay, because the server may be back by then.
        if (!isFinal || this.closeStream !== leave) return;
        setTimeout(() => {
          if (this.closeStream === leave) void this.open(this.place);
        }, 1000);
      },
    });
    this.closeStream = leave;
  }

  private receive(event: ConsoleEvent, isReplayed: boolean): void {
    this.pendingEvents.push(event);
    if (isReplayed) this.skip();
    else if (this.timer === null) this.showDueEvents();
  }

  /** Ends slow motion and shows all events that have arrived. */
  skip(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    this.scene = null;
    while (this.pendingEvents.length > 0) this.showNext();
    this.notifyListeners();
  }

  private showDueEvents(): void {
    while (this.pendingEvents.length > 0 && !this.isPaused && this.timer === null) {
      const [next] = this.pendingEvents;
      const delayMs = this.delayUntilShown(next);
      if (delayMs > 0) {
        this.timer = setTimeout(() => {
          this.timer = null;
          this.showDueEvents();
        }, delayMs);
        break;
      }
      this.showNext();
    }
  }

  private showNext(): void {
    const event = this.pendingEvents.shift();
    if (event !== undefined) this.show(event);
  }

  /**
   * Returns the time until the next event may be shown, in ms. In slow motion, all events of a
   * scene are delayed by the same factor.
   */
  private delayUntilShown(next: ConsoleEvent): number {
    const { scene, story } = this;
    const now = performance.now();
    if (scene !== null) {
      if (next.tNs > scene.endNs) {
        this.scene = null;
        this.notifyListeners();
        return 0;
      }
      return Math.max(0, scene.beginMs + ((next.tNs - scene.beginNs) / 1e6) * scene.factor - now);
    }
    if (!this.isSlowMotionOn || story === null || matchMedia("(prefers-reduced-motion: reduce)").matches) return 0;
    // A chapter's own picture does not show a message on its way.
    if (this.chapter?.chapter.picture !== undefined) return 0;
    // The learner has already seen the moves that restore a chapter.
    if (this.chapter?.progressLabel) return 0;
    const isEnd = sceneEndAfter(next, story);
    if (isEnd === null) return 0;
    const end = this.pendingEvents.find(isEnd);
    this.waitingSinceMs ??= now;
    // Wait briefly for the event that ends the scene. If that event does not arrive, the scene is
    // shown live.
    if (end === undefined && now - this.waitingSinceMs < UNTIL_LIVE_MS) return RETRY_MS;
    this.waitingSinceMs = null;
    // Do not use slow motion for a rejected message, because a retrying producer may be rejected
    // many times in a row.
    if (end === undefined || end.kind === "refused") return 0;
    const factor = slowdownFactor((end.tNs - next.tNs) / 1e6);
    if (factor > 1) this.scene = { factor, beginNs: next.tNs, endNs: end.tNs, beginMs: now };
    return 0;
  }

  /** The time that the page shows, in ns, and the factor by which it is slowed down. */
  get clock(): { readonly ns: number; readonly factor: number } {
    const { scene, lastShown } = this;
    if (scene !== null) {
      const ns = scene.beginNs + ((performance.now() - scene.beginMs) / scene.factor) * 1e6;
      return { ns: Math.min(ns, scene.endNs), factor: scene.factor };
    }
    return { ns: lastShown === null ? 0 : lastShown.ns + (backend.now() - lastShown.ms) * 1e6, factor: 1 };
  }

  /** Duration of the scene that is shown in slow motion, in ns; null if there is none. */
  get sceneNs(): number | null {
    return this.scene === null ? null : this.scene.endNs - this.scene.beginNs;
  }

  /** Replays the last scene at the same slow-motion speed. */
  playAgain(): void {
    const { period } = this.play;
    const { base } = this;
    if (period === null || base === null) return;
    this.skip();
    const at = this.events.findIndex((event) => event.tNs >= period.fromNs);
    if (at < 0) return;
    this.pendingEvents = this.events.splice(at);
    this.scrub(null);
  }

  /** Resolves once `holds` returns true. `holds` is called after each change. */
  async waitUntil(holds: () => boolean): Promise<void> {
    if (holds()) return;
    await new Promise<void>((resolve) => {
      const unsubscribe = this.subscribe(() => {
        if (!holds()) return;
        unsubscribe();
        resolve();
      });
    });
  }

  /** Sets the chapter that receives events from now on; null for none. */
  setChapter(chapter: ChapterRun | null): void {
    this.chapter = chapter;
    this.notifyListeners();
    if (chapter === null || chapter.move === null) return;
    const { move } = chapter;
    // No request fails if a move's events never come, so only a deadline can end the wait.
    setTimeout(() => {
      chapter.isOverdue ||= chapter.move === move;
      this.notifyListeners();
    }, OVERDUE_MS);
  }

  /**
   * Starts the story over. Earlier messages remain in the cluster, but the page no longer shows
   * them.
   */
  startOver(): void {
    this.startsAfterSeq = this.events.at(-1)?.seq ?? 0;
    this.play.clear();
    this.notifyListeners();
  }

  /** Text that says how much the current scene is slowed down; "" at normal speed. */
  get slowdownText(): string {
    return this.scene === null ? "" : `shown ${this.scene.factor.toLocaleString("en")} times slower`;
  }

  private show(event: ConsoleEvent): void {
    this.lastShown = { ns: event.tNs, ms: backend.now() };
    // On a read-only page, another user may recreate the topic. In that case, start over with the
    // new topic.
    if (event.kind === "topic" && event.cause === "created" && event.topic === this.topic && this.base?.readOnly)
      void this.open(this.place);
    this.events.push(event);
    if (this.events.length > MAX_EVENTS * 2) this.events = this.events.slice(-MAX_EVENTS);
    if (this.cursor === null) this.apply(event);
    this.notifyListeners();
  }

  private apply(event: ConsoleEvent): void {
    if (this.story === null) return;
    this.story.apply(event);
    this.play.apply(event, this.story);
    if (event.seq === this.startsAfterSeq) this.play.clear();
    if (event.seq > this.lastChapterSeq) {
      this.lastChapterSeq = event.seq;
      this.chapter?.apply(event);
    }
  }

  private notifyListeners(): void {
    if (this.frame !== 0) return;
    this.frame = requestAnimationFrame(() => {
      this.frame = 0;
      this.version++;
      for (const listener of this.listeners) listener();
    });
  }
}
