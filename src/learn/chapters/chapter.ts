import type { ConsoleEvent, StoryBase } from "../../console/event.ts";
import type { Answer, Step } from "./step.ts";
import { TopicCopy } from "./topic-copy.ts";

/** A broker, identified by its role at the start of the chapter. `all` means every broker. */
export type Role = "leader" | "copy" | "third" | "all";

/**
 * Ways in which a program joins or leaves its consumer group. `leave` sends LeaveGroup, whereas
 * `die` crashes without sending it. A worker in a share group instead locks one message with `take`,
 * and finishes it with `accept`. `inspect` runs a program that only reports a state.
 */
export const GROUP_STEPS = ["join", "leave", "die", "take", "accept", "inspect"] as const;
export type GroupStep = (typeof GROUP_STEPS)[number];

/** One action of a `Move`. The actions of a move are executed in order. */
export type ChapterAction =
  /**
   * Sends a message. `to` names another topic that the chapter has created with `make`. If
   * `isAsync` is set, the next action does not wait for the acknowledgement.
   */
  | {
      readonly do: "send";
      readonly value: string;
      readonly key?: string;
      readonly acks: -1 | 1;
      readonly to?: string;
      readonly partition?: number;
      readonly isAsync?: true;
    }
  /**
   * Sends messages in one transaction. If `commits` is false, the program crashes before it
   * commits.
   */
  | { readonly do: "pay"; readonly values: readonly string[]; readonly commits: boolean }
  /** Waits until the first `count` expected events of the move have arrived. */
  | { readonly do: "await"; readonly count: number }
  | { readonly do: "read"; readonly offset: number; readonly from?: string }
  /**
   * Injects a fault into a broker. `freeze` pauses its process. `start` ends all faults, including
   * a pause.
   */
  | { readonly do: "kill" | "start" | "wipe" | "cut" | "freeze"; readonly role: Role }
  /** Removes the folder of the chapter's topic from a broker's disk, without the broker's knowledge. */
  | { readonly do: "erase"; readonly role: Exclude<Role, "all"> }
  /** Runs an unclean leader election. The new leader may lack acknowledged messages. */
  | { readonly do: "elect" }
  /** Deletes the chapter's topic. */
  | { readonly do: "discard" }
  | { readonly do: "make"; readonly topic: string; readonly copies: number }
  /** Changes a config of the chapter's topic. */
  | { readonly do: "setting"; readonly name: string; readonly value: string }
  /**
   * Shifts a group's committed offset by the amount `by`. `group` names the group of a `cook`
   * program, and defaults to the group of the page's own consumer.
   */
  | { readonly do: "reread"; readonly by: number; readonly group?: string }
  /**
   * Runs a program that processes the messages one by one, and crashes on an invalid message.
   * `saves` determines when it commits each offset: after processing, before processing, or never.
   */
  | { readonly do: "cook"; readonly group: string; readonly saves: "after" | "before" | "never" }
  /** Waits until the remote store has the messages before offset `end`, and the group's committed offset. */
  | { readonly do: "upload"; readonly end: number; readonly group: string }
  /** Recovers the cluster from the remote store, and starts it. The result includes the group's committed offset. */
  | { readonly do: "recover"; readonly group: string }
  | { readonly do: GroupStep; readonly member: string };

/** An event that a move waits for. Fields that are absent match any value. */
export interface ExpectedEvent {
  readonly kind: ConsoleEvent["kind"];
  /** Name of another topic of the chapter; the chapter's own topic if omitted. */
  readonly topic?: string;
  readonly offset?: number;
  readonly cause?: string;
  /** Broker on which the event occurs. */
  readonly broker?: Exclude<Role, "all">;
  /** State of the process, program, group or transaction that the event is about. */
  readonly state?: string;
  /** Name of the program that the event is about. */
  readonly name?: string;
  /** Number of members in the group. */
  readonly members?: number;
  /** New leader; −1 if there is none. */
  readonly leader?: Exclude<Role, "all"> | -1;
  /** Broker that must no longer be the leader. Any other leader matches. */
  readonly notLeader?: Exclude<Role, "all">;
  readonly peer?: Exclude<Role, "all">;
  readonly isr?: readonly Exclude<Role, "all">[];
  /** Whether the message that was read equals the one that was sent. */
  readonly equal?: boolean;
  readonly failed?: boolean;
  readonly unclean?: boolean;
}

/**
 * A choice offered to the learner in a chapter. It consists of a button, its actions, the events
 * that the actions must cause, and the text that explains the result.
 */
export interface Move {
  /** Id by which `Answer.see` can refer to this move. */
  readonly id?: string;
  readonly button: string;
  readonly do: readonly ChapterAction[];
  readonly expect: readonly ExpectedEvent[];
  /** Events that must not occur before the next move. */
  readonly never?: readonly ExpectedEvent[];
  readonly say: string;
  /** Whether the move loses data. */
  readonly danger?: boolean;
  /** Whether the move fails to solve the problem, in which case the chapter starts over. */
  readonly isTrap?: boolean;
}

/** A step of a chapter, with the move that its main button makes. */
export interface ChapterStep extends Omit<Step, "heading" | "button">, Move {
  /**
   * Whether the page shows indicators of the cluster's state next to the question. Such a question
   * is about the present, so its answers get their reply immediately instead of after the move.
   */
  readonly showsIndicators?: boolean;
  /** Moves that the learner can choose instead. */
  readonly alternatives?: readonly Move[];
}

/** Returns the moves that the learner can choose from; none if `step` is null. */
export function movesOf(step: ChapterStep | null): readonly Move[] {
  return step === null ? [] : [step, ...(step.alternatives ?? [])];
}

/** The pictures that a chapter can show instead of a partition's replicas. */
export type PictureKind =
  "group" | "queue" | "offsets" | "transactions" | "compaction" | "tiers" | "quorum" | "retries";

export interface Chapter {
  readonly id: string;
  readonly title: string;
  /** Number of replicas of the chapter's topic. */
  readonly copies: number;
  /** Number of partitions of the chapter's topic; 1 if omitted. */
  readonly partitions?: number;
  readonly picture?: PictureKind;
  /** What the picture of the replicas adds for this chapter's idea: durations, or the leader epoch. */
  readonly shows?: "time" | "epoch";
  readonly configs?: Readonly<Record<string, string>>;
  readonly scene: string;
  /** Whether lost messages stay unmarked until the end, because the learner has to find them. */
  readonly hidesLoss?: true;
  /** Whether the chapter needs a scratch cluster with a remote store, which simulated brokers do not have. */
  readonly needsStore?: true;
  /** Whether the chapter needs exactly three voters, and the active controller as its partition's leader. */
  readonly needsQuorum?: true;
  readonly steps: readonly ChapterStep[];
  readonly end: string;
  /** What Holdfast and Apache Kafka each do, if the chapter touches one of docs/differences.md. */
  readonly difference?: string;
}

export const send = (
  value: string,
  more: { key?: string; acks?: 1; to?: string; partition?: number; isAsync?: true } = {},
): ChapterAction => ({
  do: "send",
  value,
  acks: -1,
  ...more,
});
export const awaitEvents = (count: number): ChapterAction => ({ do: "await", count });
export const read = (offset: number, from?: string): ChapterAction =>
  from === undefined ? { do: "read", offset } : { do: "read", offset, from };
export const pay = (...values: readonly string[]): ChapterAction => ({ do: "pay", values, commits: true });
export const payHalf = (value: string): ChapterAction => ({ do: "pay", values: [value], commits: false });
export const join = (member: string): ChapterAction => ({ do: "join", member });
export const leave = (member: string): ChapterAction => ({ do: "leave", member });
export const die = (member: string): ChapterAction => ({ do: "die", member });
export const take = (member: string): ChapterAction => ({ do: "take", member });
export const accept = (member: string): ChapterAction => ({ do: "accept", member });
export const inspect = (subject: "transactions" | "quorum"): ChapterAction => ({ do: "inspect", member: subject });
export const kill = (role: Role): ChapterAction => ({ do: "kill", role });
export const start = (role: Role): ChapterAction => ({ do: "start", role });
export const wipe = (role: Role): ChapterAction => ({ do: "wipe", role });
export const erase = (role: Exclude<Role, "all">): ChapterAction => ({ do: "erase", role });
export const cut = (role: Role): ChapterAction => ({ do: "cut", role });
export const freeze = (role: Role): ChapterAction => ({ do: "freeze", role });
export const elect = (): ChapterAction => ({ do: "elect" });
export const discard = (): ChapterAction => ({ do: "discard" });
export const make = (topic: string, copies: number): ChapterAction => ({ do: "make", topic, copies });
export const setting = (name: string, value: string): ChapterAction => ({ do: "setting", name, value });
export const reread = (by: number, group?: string): ChapterAction =>
  group === undefined ? { do: "reread", by } : { do: "reread", by, group };
export const cook = (group: string, saves: "after" | "before" | "never" = "after"): ChapterAction => ({
  do: "cook",
  group,
  saves,
});
export const awaitUpload = (end: number, group: string): ChapterAction => ({ do: "upload", end, group });
export const recover = (group: string): ChapterAction => ({ do: "recover", group });

/** Returns the first step of most chapters, which sends a message and waits for its acknowledgement. */
export function firstMessage(value: string, say = "All three replicas have it."): ChapterStep {
  return { button: "Send", do: [send(value)], expect: [{ kind: "acknowledged", offset: 0 }], say };
}

/** Returns the full topic name for a chapter's id, or for the `topic` of a `make` action. */
export function lessonTopicName(name: string): string {
  return `lesson-${name}`;
}

/** Broker ids by role. */
export type Cast = Readonly<Record<Exclude<Role, "all">, number>>;

/** Assigns the roles to brokers: the leader, another replica, and the third broker. */
export function assignRoles({ view, brokers }: StoryBase): Cast {
  const leader = view?.leader ?? brokers[0];
  const [copy] = (view?.replicas ?? brokers).filter((id) => id !== leader);
  const others = brokers.filter((id) => id !== leader && id !== copy);
  return { leader, copy: copy ?? others[0], third: (copy === undefined ? others[1] : others[0]) ?? leader };
}

/** Replaces {leader}, {copy} and {third} in `text` with the ids of these brokers. */
export function withBrokerIds(text: string, cast: Cast): string {
  return text.replace(/\{(leader|copy|third)\}/g, (_, role: keyof Cast) => String(cast[role]));
}

const DETAIL_FIELDS = ["state", "name", "members", "equal"] as const;

export function matches(event: ConsoleEvent, expected: ExpectedEvent, cast: Cast): boolean {
  const { detail = {} } = event;
  const { kind, offset, cause, broker, leader, notLeader, peer, isr, failed, unclean } = expected;
  // Skip proposals, because the controller may still reject them.
  if (event.kind !== kind || detail.proposed === true) return false;
  if (offset !== undefined && event.offset !== offset) return false;
  if (cause !== undefined && event.cause !== cause) return false;
  if (broker !== undefined && event.broker !== cast[broker]) return false;
  for (const field of DETAIL_FIELDS)
    if (expected[field] !== undefined && detail[field] !== expected[field]) return false;
  if (leader !== undefined && (event.leader ?? -1) !== (leader === -1 ? -1 : cast[leader])) return false;
  if (notLeader !== undefined && (event.leader === undefined || event.leader < 0 || event.leader === cast[notLeader]))
    return false;
  if (peer !== undefined && event.peer !== cast[peer]) return false;
  if (
    isr !== undefined &&
    !sameIds(
      event.isr ?? [],
      isr.map((role) => cast[role]),
    )
  )
    return false;
  if (failed !== undefined && (detail.failed === true) !== failed) return false;
  // Brokers without an event feed do not report the kind of an election, so any may be unclean.
  return unclean === undefined || (detail.unclean === true || detail.via === "protocol") === unclean;
}

function sameIds(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id));
}

/**
 * Returns the moves that lead to the end of a chapter, or to the move with the given id. Traps are
 * omitted, unless `id` names one.
 */
export function movesUpTo({ steps }: Chapter, id: string | null = null): readonly Move[] {
  const way: Move[] = [];
  for (const moves of steps.map(movesOf)) {
    const named = id === null ? undefined : moves.find((move) => move.id === id);
    const next = named ?? moves.find(({ isTrap }) => isTrap !== true);
    if (next !== undefined) way.push(next);
    if (named !== undefined) break;
  }
  return way;
}

function actionsOf({ steps }: Chapter): readonly ChapterAction[] {
  return steps.flatMap(movesOf).flatMap((move) => move.do);
}

/** Returns whether a chapter damages a disk. A broker reports the repair for as long as it runs. */
export function needsScratch(chapter: Chapter): boolean {
  return actionsOf(chapter).some((action) => action.do === "wipe" || action.do === "erase");
}

/**
 * The demonstration of a wrong answer. It plays another chapter, in which the answer would be
 * right.
 */
export interface WhatIf {
  readonly answer: Answer;
  /** The chapter in which the learner gave the answer. */
  readonly home: ChapterRun;
}

/**
 * A learner's progress through a chapter. A move is complete when all its expected events have
 * arrived in order.
 */
export class ChapterRun {
  readonly chapter: Chapter;
  readonly cast: Cast;
  /** Number of completed steps. */
  completedSteps = 0;
  /** Move in progress; null while the learner is choosing one. */
  move: Move | null = null;
  /** Text that explains the last move. */
  explanation = "";
  /** The learner's answer to the question of the current step; null if there is none. */
  guess: Answer | null = null;
  /** The learner's prediction for the last move; null if there was none. */
  settledGuess: Answer | null = null;
  /** Whether the learner has gone on from the result of the last move to the next question. */
  isResultRead = false;
  /** The topic to which the chapter can copy its message; null if there is none. */
  readonly copy: TopicCopy | null;
  /** Whether this page has made a move. Otherwise it only replays a link. */
  isPlayedHere = false;
  /** Completed moves, in order. */
  readonly completedMoves: Move[] = [];
  /** The moves that have begun, each with the events up to the next move. */
  readonly history: { readonly move: Move; readonly events: ConsoleEvent[] }[] = [];
  /** Wrong answer that this run demonstrates; null if the learner is playing the chapter. */
  whatIf: WhatIf | null = null;
  /** Whether the demonstration has made all its moves. */
  isOver = false;
  /**
   * Message shown while the page is busy, for example while it prepares the chapter; "" otherwise.
   */
  progressLabel = "";
  /**
   * Description of a forbidden event that occurred; "" if there was none. Such an event indicates a
   * bug in the chapter or the cluster.
   */
  unexpectedEvent = "";
  /** Whether the latest move has failed or was given up. Its remaining actions are not executed. */
  isAborted = false;
  /** Whether the latest move has taken so long that its events may never come. */
  isOverdue = false;
  private matchedEventCount = 0;

  constructor(chapter: Chapter, cast: Cast) {
    this.chapter = chapter;
    this.cast = cast;
    const made = actionsOf(chapter).find((action) => action.do === "make");
    const brokers = [cast.leader, cast.copy, cast.third];
    this.copy = made === undefined ? null : new TopicCopy(lessonTopicName(made.topic), brokers.slice(0, made.copies));
  }

  /** Whether the last move was a trap, after which the chapter restarts. */
  get isTrapped(): boolean {
    return this.move === null && this.completedMoves.at(-1)?.isTrap === true;
  }

  /** Whether the learner has copied the message to another topic. */
  get isMoved(): boolean {
    return this.copy !== null && this.copy.value !== null;
  }

  /** Whether the page must not point out lost messages yet. */
  get isLossHidden(): boolean {
    return this.chapter.hidesLoss === true && this.step !== null;
  }

  /** Whether the current step's question asks for a prediction, which its move will test. */
  get isPredicting(): boolean {
    return this.step?.showsIndicators !== true;
  }

  get step(): ChapterStep | null {
    return this.chapter.steps[this.completedSteps] ?? null;
  }

  /** The acks setting of the chapter's first message. */
  get firstAcks(): -1 | 1 {
    return actionsOf(this.chapter).find((action) => action.do === "send")?.acks ?? -1;
  }

  begin(move: Move): void {
    this.move = move;
    this.history.push({ move, events: [] });
    this.settledGuess = null;
    this.isResultRead = false;
    this.isAborted = false;
    this.isOverdue = false;
    this.matchedEventCount = 0;
  }

  /** Number of the move's expected events that have arrived; infinite if no move is in progress. */
  get metCount(): number {
    return this.move === null ? Number.POSITIVE_INFINITY : this.matchedEventCount;
  }

  /**
   * Returns whether every event that the move expects before the first event of this kind has
   * arrived.
   */
  isReadyFor(kind: ExpectedEvent["kind"]): boolean {
    const at = this.move?.expect.findIndex((each) => each.kind === kind) ?? -1;
    return this.matchedEventCount >= at;
  }

  apply(event: ConsoleEvent): void {
    const { move } = this;
    const last = this.history.at(-1);
    if (!IDLE_KINDS.has(event.kind) && this.isAbout(event, this.chapter.id)) last?.events.push(event);
    this.copy?.apply(event);
    const forbidden = last?.move.never?.find((each) => this.isMet(each, event));
    if (forbidden !== undefined) this.unexpectedEvent = `the event “${event.kind}” must not occur here`;
    if (move === null || !this.isMet(move.expect[this.matchedEventCount], event)) return;
    if (++this.matchedEventCount < move.expect.length) return;
    this.explanation = move.say;
    this.move = null;
    this.settledGuess = this.isPredicting ? this.guess : null;
    this.guess = null;
    this.completedMoves.push(move);
    if (move.isTrap !== true) this.completedSteps++;
  }

  /** Returns whether the event matches the expected event. Events of other topics do not match. */
  private isMet(expected: ExpectedEvent, event: ConsoleEvent): boolean {
    return this.isAbout(event, expected.topic ?? this.chapter.id) && matches(event, expected, this.cast);
  }

  /** Returns whether the event is about the chapter's topic `name`, or about no topic. */
  private isAbout(event: ConsoleEvent, name: string): boolean {
    // The chapter's consumer group has the same name as its topic.
    const about = event.kind === "group" ? event.detail?.group : event.topic;
    return about === undefined || about === lessonTopicName(name);
  }
}

/** Kinds of events that keep coming while the learner does nothing. */
const IDLE_KINDS: ReadonlySet<string> = new Set(["fetched", "replica-fetched"]);
