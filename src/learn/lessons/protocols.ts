import type { ConsoleEvent } from "../../console/event.ts";
import { choices, type Question, type Step } from "../chapters/step.ts";

// The lesson in which a consumer dies in each of two groups, one group per protocol.

export const PROTOCOLS_TOPIC = "lesson-protocols";
export const PARTITION_COUNT = 6;
export const PROTOCOLS = ["classic", "consumer"] as const;
export type GroupProtocol = (typeof PROTOCOLS)[number];
/** Names of the consumers in each group. */
export const CONSUMERS = ["Ann", "Ben", "Cat"] as const;
export const VICTIM = CONSUMERS[0];

/** The `detail` field of the `program` events that the lesson's consumers publish. */
export type ConsumerReport = {
  readonly protocol: GroupProtocol;
  readonly group: string;
  readonly name: string;
  readonly state: "assigned" | "killed" | "failed";
  /**
   * Partitions that the consumer owns after the coordinator's last response, separated by commas.
   */
  readonly partitions: string;
};

/** The state of one consumer group, as reported by its consumers and its coordinator. */
export interface GroupState {
  readonly protocol: GroupProtocol;
  group: string;
  /** Partitions of each live consumer, by name. */
  readonly owned: Map<string, readonly number[]>;
  /** Time at which the consumer was killed, in ns; null until then. */
  killedNs: number | null;
  /** Time from the kill until the survivors owned all partitions, in ns; null until then. */
  takeoverNs: number | null;
  /** Number of partitions that the surviving consumers gave up during the takeover. */
  givenUp: number;
  /** Events of the takeover, with their times after the kill in ns. */
  readonly lines: { readonly seq: number; readonly afterNs: number; readonly text: string }[];
  /** Why a consumer failed; null if none has failed. */
  problem: string | null;
}

function newGroupState(protocol: GroupProtocol, group: string): GroupState {
  return { protocol, group, owned: new Map(), killedNs: null, takeoverNs: null, givenUp: 0, lines: [], problem: null };
}

/** Builds the state of the most recent group of each protocol from `events`. */
export function buildGroupStates(events: readonly ConsoleEvent[]): GroupState[] {
  return PROTOCOLS.map((protocol) => {
    let side = newGroupState(protocol, "");
    for (const event of events) {
      const { kind, topic, detail } = event;
      if (kind === "group" && detail?.group === side.group) applyGroupEvent(side, event);
      if (kind !== "program" || topic !== PROTOCOLS_TOPIC || detail?.protocol !== protocol) continue;
      const report = detail as ConsumerReport;
      if (report.group !== side.group) side = newGroupState(protocol, report.group);
      applyReport(side, event, report);
    }
    return side;
  });
}

function applyGroupEvent(side: GroupState, event: ConsoleEvent): void {
  const { state, rebalance, members } = event.detail ?? {};
  if (state === "PreparingRebalance" || rebalance === true)
    addLine(side, event, `The group starts to rebalance with ${members} consumers.`);
}

function applyReport(side: GroupState, event: ConsoleEvent, { name, state, partitions }: ConsumerReport): void {
  // Keep the final result, even if the consumers stop afterwards.
  if (side.takeoverNs !== null) return;
  if (state === "failed") {
    side.problem = `${name} failed: ${event.cause}`;
    return;
  }
  if (state === "killed") {
    side.owned.delete(name);
    side.killedNs = event.tNs;
    addLine(side, event, `${name} is killed.`);
    return;
  }
  const before = side.owned.get(name) ?? [];
  const now = partitions === "" ? [] : partitions.split(",").map(Number);
  side.owned.set(name, now);
  if (side.killedNs === null) return;
  const lost = before.filter((partition) => !now.includes(partition));
  const gained = now.filter((partition) => !before.includes(partition));
  side.givenUp += lost.length;
  if (lost.length > 0) addLine(side, event, `${name} gives up ${lost.join(", ")}.`);
  const kept = before.filter((partition) => now.includes(partition));
  if (gained.length > 0)
    addLine(side, event, `${name} ${kept.length > 0 ? `keeps ${kept.join(", ")} and ` : ""}gets ${gained.join(", ")}.`);
  if (partitionOwners(side).every((owner) => owner !== null)) side.takeoverNs = event.tNs - side.killedNs;
}

function addLine({ killedNs, takeoverNs, lines }: GroupState, { seq, tNs }: ConsoleEvent, text: string): void {
  if (killedNs !== null && takeoverNs === null) lines.push({ seq, afterNs: tNs - killedNs, text });
}

/** Returns, for each partition, the live consumer that owns it, or null if it has no owner. */
export function partitionOwners({ owned }: GroupState): (string | null)[] {
  return Array.from(
    { length: PARTITION_COUNT },
    (_, partition) => CONSUMERS.find((name) => owned.get(name)?.includes(partition)) ?? null,
  );
}

export type Phase = "before" | "joining" | "shared" | "waiting" | "over";

/** Returns the phase that the lesson has reached in both groups. */
export function currentPhase(sides: readonly GroupState[]): Phase {
  if (sides.every(({ group }) => group === "") || sides.some(({ problem }) => problem !== null)) return "before";
  if (sides.every(({ takeoverNs }) => takeoverNs !== null)) return "over";
  if (sides.some(({ killedNs }) => killedNs !== null)) return "waiting";
  const isShared = (side: GroupState): boolean =>
    CONSUMERS.every(
      (name) => partitionOwners(side).filter((owner) => owner === name).length === PARTITION_COUNT / CONSUMERS.length,
    );
  return sides.every(isShared) ? "shared" : "joining";
}

const INTRODUCTION = {
  heading: "What happens to a group when a consumer dies?",
  text: "Two groups read the same six partitions. Each follows a protocol to divide them among its consumers. One uses the classic protocol, the other the newer consumer protocol.",
};

export const PHASE_TEXTS: Readonly<Record<Phase, Step>> = {
  before: { ...INTRODUCTION, button: "Start both groups" },
  joining: { ...INTRODUCTION, button: "Joining …" },
  shared: {
    heading: "Each consumer owns two partitions.",
    text: "Now kill Ann in both groups. She gets no chance to tell her group that she is leaving.",
    button: "Kill Ann",
  },
  waiting: {
    heading: "Both groups wait for Ann's next heartbeat.",
    text: "A heartbeat is a regular sign of life. Ann may just be slow, so by default a group waits 45 seconds. Then it rebalances: it divides the partitions again.",
    button: "Waiting …",
  },
  over: {
    heading: "Both groups waited. Then they rebalanced differently.",
    text: "With the consumer protocol, only Ann's partitions moved. With the classic protocol, Ben and Cat first gave up all of theirs. Classic consumers can avoid that by using the cooperative-sticky assignment strategy.",
    button: "Start over",
  },
};

const ANSWERS = { both: "In both groups", consumer: "With the consumer protocol", neither: "In neither" };

export const PROTOCOLS_QUESTION: Question = {
  ask: "In which group do Ben and Cat keep their partitions while Ann's are handed over?",
  answers: choices(Object.values(ANSWERS)),
};

/** Returns the answer to `PROTOCOLS_QUESTION` that follows from the groups' behaviour. */
export function observedAnswer(sides: readonly GroupState[]): string {
  const keeping = sides.filter(({ givenUp }) => givenUp === 0);
  if (keeping.length === sides.length) return ANSWERS.both;
  return keeping.length === 0 ? ANSWERS.neither : `With the ${keeping[0].protocol} protocol`;
}
