import type { StoryBase } from "../../console/event.ts";
import { FIRST_SCENE, nextOnPath } from "../chapters/path.ts";
import type { Answer, Question } from "../chapters/step.ts";
import { brokerNames, formatIds, type Lane } from "./parts.ts";
import type { Death, Play, ReadResult, SentMessage } from "./play.ts";
import type { Story } from "./story.ts";
import { type TermNote, termNoteForScene } from "./words.ts";

/** The action of a button on the first page. */
export type PageAction =
  | { readonly do: "send" | "read" | "skip" | "again" | "more" | "leave"; readonly label: string }
  /**
   * Chapter actions: start over, watch a wrong answer play out in the chapter where it is right, or
   * return from that chapter.
   */
  | { readonly do: "retry" | "see" | "back"; readonly label: string }
  /** `repeat` sets up a step again whose move did not finish. `continue` goes from a verdict to the next question. */
  | { readonly do: "repeat" | "continue"; readonly label: string }
  /** `quiz` goes to the questions at the story's end, and `review` shows the last story's steps. */
  | { readonly do: "quiz" | "review"; readonly label: string }
  | { readonly do: "chapter"; readonly id: string; readonly label: string }
  /** Plays one of the moves that the learner can choose. */
  | { readonly do: "move"; readonly index: number; readonly label: string; readonly isDanger: boolean }
  /** `heal` ends the faults of a broker whose process is still alive. */
  | { readonly do: "kill" | "start" | "heal"; readonly broker: number; readonly label: string };

/** A duration or count that the page shows in large type. */
export interface Highlight {
  readonly ns: number;
  /**
   * Number of lost messages. If there are any, the page shows this number instead of the duration.
   */
  readonly lost?: number;
  readonly says: string;
}

/** The texts of the first page: what is happening, why, and what the learner can do next. */
export interface PageTexts {
  readonly scene: Scene;
  readonly heading: string;
  readonly why: string;
  /** Action that the page suggests; null if there is none. */
  readonly next: PageAction | null;
  /** Other available actions, shown as smaller buttons. */
  readonly alternatives: readonly PageAction[];
  readonly highlight: Highlight | null;
  /** Kafka term that the page explains in this scene; null if there is none. */
  readonly termNote: TermNote | null;
  /** An optional question for the learner. The buttons work whether or not it is answered. */
  readonly question: AskedQuestion | null;
  /** The learner's prediction for the move that has just ended; null or omitted if there was none. */
  readonly settledGuess?: Answer | null;
  /** What Holdfast and Apache Kafka each do, where the learner has just seen them differ. */
  readonly difference?: string | undefined;
}

export interface AskedQuestion extends Question {
  /** The learner's answer; null if there is none yet. */
  readonly guess: Answer | null;
  /** Text shown in response to `guess`; "" if there is no guess. */
  readonly reply: string;
}

/**
 * The scenes of the first page. `write`: nothing has been sent yet. `travel`: the message is not
 * acknowledged yet. `refused`: it was not acknowledged. `break`: all replicas have it. `elect`:
 * there is no leader at the moment. `stuck`: no leader can be elected. `read`: the message can be
 * read. `kept`: it was read. `unmoved`: a follower died. `missed`: a message was sent while a
 * broker was down. `return`: a broker is catching up. `end`: the story is over. `lost`: the message
 * is lost. `violated`: the simulator has found a bug in the brokers. `chapter`: the texts are those
 * of a chapter.
 */
export type Scene =
  | "write"
  | "travel"
  | "refused"
  | "break"
  | "elect"
  | "stuck"
  | "read"
  | "kept"
  | "unmoved"
  | "missed"
  | "return"
  | "end"
  | "lost"
  | "violated"
  | "chapter";

/** The texts of a scene, without those that it leaves empty. */
type SceneTexts = Partial<PageTexts> & Pick<PageTexts, "heading" | "next">;

export function withDefaultTexts(fields: SceneTexts): PageTexts {
  return { scene: "chapter", why: "", alternatives: [], highlight: null, termNote: null, question: null, ...fields };
}

/** The facts that the texts of several scenes depend on. */
interface SceneFacts {
  readonly play: Play;
  readonly story: Story;
  readonly base: StoryBase;
  readonly last: SentMessage;
  readonly leader: Lane | null;
  readonly down: readonly Lane[];
  readonly canBreak: boolean;
  /** Whether the other brokers can elect a new leader after the current one is killed. */
  readonly canTakeOver: boolean;
}

export function buildPageTexts(play: Play, story: Story, base: StoryBase): PageTexts {
  const plain = withDefaultTexts(sceneTexts(play, story, base));
  return { ...plain, termNote: termNoteForScene(plain.scene, story, base) };
}

function sceneTexts(play: Play, story: Story, base: StoryBase): SceneTexts {
  const { last } = play;
  if (story.violation !== null) return violationTexts(story.violation);
  const canBreak = base.noFaults === null && !base.readOnly;
  if (last === null) return writingTexts(story, base, canBreak);
  const leaderLane = story.lanes.get(story.leader);
  const leader = leaderLane !== undefined && story.isUp(leaderLane) ? leaderLane : null;
  const canTakeOver = story.isMajority(story.allBrokers.filter((lane) => story.isReady(lane)).length - 1);
  const facts: SceneFacts = { play, story, base, last, leader, down: story.downBrokers, canBreak, canTakeOver };
  if (story.loss !== null) return lostTexts(facts);
  if (last.ackDelayNs === null && last.acks === 0) return UNACKNOWLEDGED_TEXTS;
  const { message = last, death: decisive = null } = play.subject ?? {};
  // Once all brokers are back, a later message that failed no longer holds up the story.
  const isPassedOver = last.isGivenUp && decisive !== null && facts.down.length === 0;
  if (last.ackDelayNs === null && !isPassedOver)
    return last.rejection === "" ? travellingTexts(facts) : rejectedTexts(facts);
  const { death, period } = play;
  if (death === null) return breakTexts(facts);
  if (period?.kind === "return" && period.durationNs === null) return returningTexts(facts, period.broker);
  if (leader === null) return leaderlessTexts(facts, death);
  if (facts.down.length > 0 && death !== decisive) return brokerDownTexts(facts, death);
  if (decisive === null) return breakTexts(facts);
  if (!decisive.isRead) return readTexts(facts, message, decisive);
  if (facts.down.length > 0) return keptTexts(facts, decisive);
  const behind = story.replicaBrokers.find((lane) => !story.isReady(lane));
  return behind === undefined ? endTexts(facts, message) : returningTexts(facts, behind.id);
}

function stoppedBrokers(story: Story): Lane[] {
  return story.allBrokers.filter(({ state }) => state !== "running" && state !== "unknown");
}

const UNACKNOWLEDGED_TEXTS: SceneTexts = {
  scene: "refused",
  heading: "It was not acknowledged.",
  why: "You sent it with acks=0, so no broker responds. Without an acknowledgement, do not count on it being stored.",
  next: { do: "again", label: "Start over" },
};

function writingTexts(story: Story, base: StoryBase, canBreak: boolean): SceneTexts {
  const count = base.brokers.length;
  const down = canBreak ? stoppedBrokers(story) : [];
  const keepers =
    count > 3 ? "Three of these will each keep" : `Each of these ${numberWord(count).toLowerCase()} keeps`;
  const stores = count === 1 ? "There is only one here." : `${keepers} a copy, called a replica.`;
  const start = down.slice(0, 1).map((lane) => repairButtonFor(lane, (label) => `or ${label} first`));
  return {
    scene: "write",
    heading: "Send a message that survives a broker crash.",
    why:
      down.length > 0
        ? `${downText(down)} ${reasonToStart(story, count - down.length)}`
        : `Kafka stores messages on servers, called brokers. ${stores}`,
    next: base.readOnly ? null : { do: "send", label: "Send" },
    alternatives: start,
  };
}

function travellingTexts({ play, story }: SceneFacts): SceneTexts {
  const from = play.period?.kind === "send" ? play.period.broker : story.leader;
  const hasIt = play.last?.offset !== null;
  return {
    scene: "travel",
    heading: hasIt ? `Broker ${from}, the leader, has it. The others are copying it.` : "It is on its way.",
    why: "The leader will acknowledge (confirm) your message once the other brokers have their copies.",
    next: { do: "skip", label: "Skip to the acknowledgement" },
  };
}

/** Returns the texts for a message that was rejected or not acknowledged in time. */
function rejectedTexts(facts: SceneFacts): SceneTexts {
  const { story, last, down } = facts;
  const needed = Math.max(1, story.minInsync);
  const up = story.replicaBrokers.filter((lane) => story.isUp(lane));
  const running =
    up.length === 0
      ? "No broker is running"
      : `Only broker${up.length === 1 ? "" : "s"} ${formatIds(up)} ${up.length === 1 ? "is" : "are"} running`;
  return {
    scene: "refused",
    heading: last.isGivenUp ? "It was not acknowledged." : "Not acknowledged yet: a replica is missing.",
    why: `${numberWord(needed)} in-sync replica${needed === 1 ? "" : "s"} must have it. ${running}. Without an acknowledgement, do not count on it being stored.`,
    next: startButtonFor(facts) ?? { do: "again", label: "Send it again" },
    alternatives: last.isGivenUp && down.length > 0 ? [{ do: "again", label: "Send it again" }] : [],
  };
}

/**
 * Returns the texts for the scene in which the message is stored and the leader can be killed. If a
 * broker is missing or no other broker could take over, the page does not suggest killing the
 * leader.
 */
function breakTexts(facts: SceneFacts): SceneTexts {
  const { play, story, leader, last, canBreak, canTakeOver } = facts;
  const holders = story.holders.filter((lane) => story.isUp(lane));
  const count = holders.length;
  const isAll = count === story.replicas.length;
  const has =
    count === 1
      ? "One replica has it."
      : `${isAll ? "All " : ""}${isAll ? numberWord(count).toLowerCase() : numberWord(count)} replicas have it.`;
  const isAgain = play.deaths.length > 0;
  if (canBreak) {
    const missing = story.allBrokers.filter((lane) => !story.isReady(lane));
    const isNeeded = !canTakeOver || missing.some(({ id }) => story.replicas.includes(id));
    if (missing.length > 0 && isNeeded) return missingBrokerTexts(facts, has, missing);
  }
  const canKill = canBreak && canTakeOver;
  if (!canKill && last.reading?.problem === "") return readEndTexts(facts, last.reading);
  const stored = isAgain
    ? "A broker was down for a while, and the others carried on."
    : storedText(story, last, holders);
  return {
    scene: "break",
    heading: `${has} ${canKill ? (isAgain ? "Kill the new leader." : "Kill the leader.") : "Read it back."}`,
    why: canKill || !canBreak ? stored : `${stored} If the leader dies, nobody can take over.`,
    next:
      canKill && leader !== null
        ? { do: "kill", broker: leader.id, label: `Kill broker ${leader.id}` }
        : { do: "read", label: "Read it back" },
    alternatives: canKill ? [] : killAnywayActions(facts),
    highlight: ackHighlight(last),
  };
}

/**
 * Describes which brokers stored the message, and which of them did so before the acknowledgement.
 */
function storedText(story: Story, last: SentMessage, holders: readonly Lane[]): string {
  const leader = story.run !== null && story.run.leader >= 0 ? story.run.leader : story.leader;
  const followers = holders.filter(({ id }) => id !== leader);
  const first = last.isReplicatedFirst ? followers.filter(({ id }) => last.isrAtAck.includes(id)) : [];
  const later = followers.filter((lane) => !first.includes(lane));
  const names = (lanes: readonly Lane[]): string =>
    lanes.length > 1 && lanes.length === story.replicas.length - 1 ? "The followers" : brokerNames(lanes);
  const parts = [
    `Broker ${leader}, the leader, stored it.`,
    ...(first.length > 0 ? [`${names(first)} copied it.`] : []),
    followers.length === 0 ? "No other broker copied it." : "Then it was acknowledged (confirmed to you).",
    ...(later.length > 0 ? [`${names(later)} copied it later.`] : []),
  ];
  return parts.join(" ");
}

/**
 * Returns the texts that ask the learner to bring a broker back before killing the leader, because
 * too few brokers would remain otherwise.
 */
function missingBrokerTexts(facts: SceneFacts, has: string, missing: readonly Lane[]): SceneTexts {
  const { story, base, last } = facts;
  const up = story.allBrokers.length - missing.length;
  const down = missing.filter(({ state }) => state !== "running");
  const plain = { scene: "break", highlight: ackHighlight(last) } as const;
  if (down.length > 0) {
    return {
      ...plain,
      heading: `${has} ${downText(down)}`,
      why: `Start ${down.length === 1 ? "it" : "them"} first. ${reasonToStart(story, up)}`,
      next: repairButtonFor(down[0]),
    };
  }
  const [first] = missing;
  const hasRestarted = base.processes.find(({ broker }) => broker === first.id)?.pid !== first.pid;
  return {
    ...plain,
    heading: `${has} Broker ${first.id} is not in sync.`,
    why: `Wait for it. ${reasonToStart(story, up)}`,
    next: { do: "skip", label: `Waiting for broker ${first.id}` },
    // A broker that has not restarted may be cut off, in which case it will never return by itself.
    alternatives: hasRestarted ? [] : [{ do: "heal", broker: first.id, label: "or reconnect and repair it" }],
  };
}

/** Explains why the brokers that are down should be started before another broker fails. */
function reasonToStart(story: Story, up: number): string {
  if (!story.isMajority(up)) return "Choosing a leader takes more than half of the brokers, and too few are running.";
  return story.isMajority(up - 1)
    ? "The more brokers are running, the more can take over."
    : "If one more broker fails, too few are left to choose a new leader.";
}

function downText(lanes: readonly Lane[]): string {
  const isPaused = lanes.every(({ state }) => state === "paused");
  return `${brokerNames(lanes)} ${lanes.length === 1 ? "is" : "are"} ${isPaused ? "paused" : "down"}.`;
}

/** Returns a button that starts a broker, or resumes it if it is paused. */
function repairButtonFor({ id, state }: Lane, formatLabel: (label: string) => string = capitalize): PageAction {
  return state === "paused"
    ? { do: "heal", broker: id, label: formatLabel(`resume broker ${id}`) }
    : { do: "start", broker: id, label: formatLabel(`start broker ${id}`) };
}

function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/**
 * Returns a small button that kills the leader in a cluster that cannot fail over even with all
 * brokers up.
 */
function killAnywayActions({ canBreak, leader }: SceneFacts): readonly PageAction[] {
  return canBreak && leader !== null
    ? [{ do: "kill", broker: leader.id, label: `or kill broker ${leader.id} anyway` }]
    : [];
}

/**
 * Returns the texts shown while there is no leader, either because an election is in progress or
 * because no replica can be elected.
 */
function leaderlessTexts(facts: SceneFacts, death: Death): SceneTexts {
  const { story, base } = facts;
  const down = story.allBrokers.filter((lane) => !story.isUp(lane));
  const isMajorityGone = !story.isMajority(base.brokers.length - down.length);
  const live = story.holders.filter((lane) => story.isUp(lane) && !story.waitingForMajority.has(lane.id));
  const isWaiting = story.leader < 0 && stoppedBrokers(story).length > 0;
  if (!isMajorityGone && live.length > 0 && !isWaiting) {
    return {
      scene: "elect",
      heading: `Broker ${death.broker} is down. Which broker becomes leader?`,
      why: "Only a broker with an up-to-date copy can take over. Until one does, new messages must wait.",
      next: { do: "skip", label: "Skip to the new leader" },
    };
  }
  const all = down.length === base.brokers.length;
  const isReadable = live.length > 0 && !isWaiting;
  const outage = all ? "All brokers are down." : `${brokerNames(down)} ${down.length === 1 ? "is" : "are"} down.`;
  return {
    scene: "stuck",
    heading: `${outage} There is no leader.`,
    why: all
      ? "Your message is not lost: it is still on their disks."
      : isReadable
        ? "Your message can still be read. But choosing a new leader takes more than half of the brokers."
        : "Your message is not lost: it is still on the disk of a broker that is down.",
    next: startButtonFor(facts),
    alternatives: isReadable ? [{ do: "read", label: "or read it from the remaining replica" }] : [],
  };
}

function readTexts({ story }: SceneFacts, message: SentMessage, death: Death): SceneTexts {
  const problem = message.reading?.problem ?? "";
  const isTried = problem !== "";
  const role = story.leader === death.broker ? "the leader again" : "the new leader";
  return {
    scene: "read",
    heading: isTried ? "No broker has returned it yet." : "Is your message still there?",
    why: isTried
      ? `${problem}${problem.endsWith(".") ? "" : "."} Try again.`
      : `Broker ${story.leader} is ${role}. Read your message from it.`,
    next: { do: "read", label: "Read it back" },
    highlight: leaderlessHighlight(death),
  };
}

function keptTexts(facts: SceneFacts, death: Death): SceneTexts {
  const { play, last, down, story } = facts;
  const hasSentMore = play.messages.length > death.messagesBefore;
  const [first] = down;
  const start = startButtonFor(facts);
  if (hasSentMore) {
    const holders = story.holders.filter((lane) => story.isUp(lane));
    return {
      scene: "missed",
      heading: `${numberWord(holders.length)} ${holders.length === 1 ? "replica has" : "replicas have"} it. Broker ${first.id} missed it.`,
      why: `It was acknowledged anyway, because ${numberWord(Math.max(1, story.minInsync)).toLowerCase()} ${story.minInsync > 1 ? "copies are" : "copy is"} enough for this topic.`,
      next: start,
      alternatives: [{ do: "more", label: "Send one more" }],
      highlight: ackHighlight(last),
    };
  }
  const reading = play.lastRead?.reading ?? null;
  const isEqual = reading?.isEqual !== false;
  return {
    scene: "kept",
    heading: isEqual ? "Still there, byte for byte." : "It came back changed.",
    why: isEqual
      ? `Broker ${reading?.broker ?? story.leader}, the new leader, returned it. Broker ${first.id} is still down.`
      : "The bytes that were read differ from those that you sent.",
    next: start,
    alternatives: [{ do: "more", label: "or send one more first" }],
    highlight: leaderlessHighlight(death),
  };
}

/**
 * Returns the final texts, shown when the message has been read and the page cannot suggest killing
 * the leader.
 */
function readEndTexts(facts: SceneFacts, { broker, isEqual }: ReadResult): SceneTexts {
  return {
    scene: "kept",
    heading: isEqual ? "Still there, byte for byte." : "It came back changed.",
    why: `Broker ${broker} returned it.`,
    next: { do: "again", label: "Start over" },
    alternatives: killAnywayActions(facts),
  };
}

function brokerDownTexts(facts: SceneFacts, death: Death): SceneTexts {
  const { story, down } = facts;
  const [first] = down;
  const isAlone = down.length === 1;
  const what = first.id === death.broker && !death.wasLeader ? "was a follower" : "is still down";
  return {
    scene: "unmoved",
    heading: isAlone ? "Nothing stopped." : downText(down),
    why: isAlone
      ? `Broker ${first.id} ${what}. Start it, then kill the leader.`
      : reasonToStart(story, story.allBrokers.length - down.length),
    next: startButtonFor(facts),
    alternatives: [{ do: "more", label: "or send one more first" }],
  };
}

function returningTexts(facts: SceneFacts, broker: number): SceneTexts {
  const { play, story } = facts;
  // The broker may be unable to catch up before the others run too.
  const start = stoppedBrokers(story).length > 0 ? startButtonFor(facts) : null;
  const missed = countMissedMessages(play, broker);
  const what =
    missed === 0
      ? "It missed nothing."
      : `It missed ${numberWord(missed).toLowerCase()} message${missed === 1 ? "" : "s"}.`;
  const isUp = story.lanes.get(broker)?.fenced === false;
  return {
    scene: "return",
    heading: isUp ? `Broker ${broker} is back. ${what}` : `Broker ${broker} is starting.`,
    why: "It copies any messages that it missed. Then it is in sync, and may become leader again.",
    next: start ?? { do: "skip", label: "Skip to the end" },
  };
}

function endTexts({ canBreak }: SceneFacts, message: SentMessage): SceneTexts {
  const onwards = canBreak ? nextOnPath(FIRST_SCENE, false) : undefined;
  return {
    scene: "end",
    heading:
      message.reading?.isEqual === false
        ? "It came back changed."
        : message.isReplicatedFirst
          ? "It survived. Here is how."
          : "It survived this time.",
    why: message.isReplicatedFirst
      ? "Your message was copied to other brokers before it was acknowledged."
      : "But it was acknowledged when only one broker had it, so it could have been lost.",
    next: { do: "quiz", label: "Take the quiz" },
    alternatives: [
      ...(onwards === undefined
        ? []
        : [{ do: "chapter", id: onwards.id, label: "or skip to the next chapter" } as const]),
      { do: "again", label: "Start over" },
    ],
  };
}

function lostTexts({ story }: SceneFacts): SceneTexts {
  const loss = story.loss ?? "";
  return {
    scene: "lost",
    heading: "It is lost.",
    why: `${loss.charAt(0).toUpperCase()}${loss.slice(1)}.`,
    next: { do: "again", label: "Start over" },
  };
}

/**
 * Returns the texts shown at the end of a simulator run that violated an invariant. The page offers
 * no action, but the learner can look at earlier events.
 */
function violationTexts({ promise, found }: NonNullable<Story["violation"]>): SceneTexts {
  return {
    scene: "violated",
    heading: promise === "" ? "An invariant was violated here." : `An invariant was violated here: ${promise}.`,
    why: `Details: ${found}.`,
    next: null,
  };
}

/** Returns a button for a broker that is down, preferably one that is not already starting and has a replica. */
function startButtonFor({ canBreak, story, down }: SceneFacts): PageAction | null {
  const stopped = stoppedBrokers(story);
  const lane = down.find((each) => stopped.includes(each)) ?? stopped.at(0) ?? down.at(0);
  return canBreak && lane !== undefined ? repairButtonFor(lane) : null;
}

/**
 * Returns the acknowledgement latency, or null if it is unknown or the message was not
 * acknowledged.
 */
export function ackHighlight({ ackDelayNs }: SentMessage): Highlight | null {
  return ackDelayNs ? { ns: ackDelayNs, says: "until the leader acknowledged it" } : null;
}

function leaderlessHighlight({ leaderlessNs }: Death): Highlight | null {
  return !leaderlessNs ? null : { ns: leaderlessNs, says: "until there was a new leader" };
}

/** Returns the number of messages that were acknowledged after the broker died. */
function countMissedMessages(play: Play, broker: number): number {
  const death = play.deaths.findLast((each) => each.broker === broker);
  return death === undefined
    ? 0
    : play.messages.slice(death.messagesBefore).filter((each) => each.ackDelayNs !== null).length;
}

const WORDS = ["No", "One", "Two", "Three", "Four", "Five", "Six", "Seven", "Eight", "Nine"];

export function numberWord(count: number): string {
  return WORDS[count] ?? String(count);
}

/** Maximum length of a message that a question quotes, in characters. */
const MAX_QUOTED = 24;

function quote(message: string): string {
  const characters = [...message];
  return characters.length > MAX_QUOTED
    ? `“${characters.slice(0, MAX_QUOTED).join("")}…”`
    : `“${message.replace(/\.$/, "")}”`;
}

/** The answer to one of the three questions below the cluster diagram. */
export interface ClusterFact {
  readonly question: string;
  /** Ids of the brokers named at the start of the answer. */
  readonly brokers: readonly number[];
  /** Conjunction between the names of the brokers in `brokers`. */
  readonly joined: "and" | "or";
  readonly says: string;
}

/**
 * Answers the three questions from the same state as the cluster diagram. `nextAcks` is the acks
 * setting to assume until the first message is sent.
 */
export function answerQuestions(story: Story, nextAcks = -1): readonly ClusterFact[] {
  const lanes = story.replicaBrokers;
  const holders = new Set(story.holders);
  const up = lanes.filter((lane) => story.isUp(lane));
  const holderIds = up.filter((lane) => holders.has(lane)).map((lane) => lane.id);
  const downHolders = lanes.filter((lane) => holders.has(lane) && !story.isUp(lane));
  const isNowhere = holders.size === 0;
  const isLed = up.some(({ id }) => id === story.leader);
  const next = up
    .map(({ id }) => id)
    .filter((id) => id !== story.leader && (story.isr.includes(id) || story.elr.includes(id)));
  const isCommitted = story.isDeleted || (story.run?.offset != null && story.hw > story.run.offset);
  const needed = Math.min(Math.max(1, story.minInsync), Math.max(1, story.replicas.length));
  const plural = downHolders.length === 1 ? "" : "s";
  const disks =
    downHolders.length === 0 ? "" : `on the disk${plural} of broker${plural} ${formatIds(downHolders)} (down)`;
  const isRestarting = downHolders.length > 0 && downHolders.every(({ state }) => state === "running");
  const rest = isRestarting ? `soon broker${plural} ${formatIds(downHolders)}` : disks;
  const nobody = story.isDeleted
    ? "nobody: the topic was deleted"
    : story.run?.offset == null
      ? "nobody yet"
      : "nobody";
  return [
    {
      question: `Who has ${story.run === null ? "your message" : quote(story.run.value)}?`,
      brokers: holderIds,
      joined: "and",
      says: isNowhere ? nobody : holderIds.length > 0 && rest !== "" ? `and ${rest}` : rest,
    },
    isCommitted
      ? {
          question: "In-sync replicas (ISR)",
          brokers: [...story.isr].sort((a, b) => a - b),
          joined: "and",
          says: story.isr.length === 0 ? "none" : "",
        }
      : {
          question: "How many replicas must have it before it is acknowledged?",
          brokers: [],
          joined: "and",
          says:
            (story.run?.acks ?? nextAcks) === 1 || story.replicas.length === 1
              ? "one, the leader"
              : `all in-sync replicas, at least ${numberWord(needed).toLowerCase()}`,
        },
    {
      question: isLed ? "Which replicas can become leader next?" : "Which replicas can become leader?",
      brokers: next,
      joined: "or",
      says: next.length === 0 ? "none" : "",
    },
  ];
}
