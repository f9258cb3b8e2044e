// The state of a few controllers, and what the product's rules read from it.
import { ZERO_UUID } from "../../../src/core/base/uuid.ts";
import { KRAFT_VERSIONS, type ReplicaKey, VoterSet } from "../../../src/core/raft/voters/voter-set.ts";
import * as verdicts from "../../../src/core/raft/voters/voter-verdict.ts";
import {
  isAhead,
  isOnlyVoter,
  type LoggedVoters,
  type LogPosition,
  NO_RECORDS,
  type StandingState,
  type VoterFacts,
  type VoterView,
} from "../../../src/core/raft/voters/voter-verdict.ts";

export type Rules = Pick<
  typeof verdicts,
  "startVerdict" | "conductOf" | "mayStand" | "voteVerdict" | "laterVoters" | "pollVerdict" | "callerVerdict"
>;
export const PRODUCT_RULES: Rules = verdicts;

/** A batch of the metadata log. Each leader writes one when it is elected, and one for each change of the voters. */
export interface Entry {
  /** Tells the batch from all others, also from those of another history with the same offset and epoch. */
  readonly name: string;
  readonly epoch: number;
  readonly voters: VoterSet | null;
  /** Whether a node wrote it that had forgotten its quorum. */
  readonly isLone: boolean;
}

export interface Answer {
  readonly epoch: number;
  readonly position: LogPosition;
  readonly isReliable: boolean;
}

export interface Node extends ReplicaKey {
  /** The voters that apply until the log has some: the static ones, the initial controllers, or none. */
  readonly formatted: VoterSet;
  readonly log: readonly Entry[];
  /** Number of batches that the node knows to be committed. */
  readonly committed: number;
  readonly epoch: number;
  /** The node that got this one's vote in that epoch; 0 if none. */
  readonly voted: number;
  readonly memory: "blank" | "amnesiac" | "intact";
  readonly isDamaged: boolean;
  readonly claim: LogPosition | null;
  readonly votedUpTo: number;
  /** The position to rejoin at, if the node has stopped to give up its history. */
  readonly rejoinAt: LogPosition | null;
  /** What follows from the other fields. It is filled in on demand, because the search spends its time there. */
  readonly cache: { facts: VoterFacts | undefined; view: VoterView | null | undefined; text: string | undefined };
  // The rest is lost in a crash.
  readonly role: "none" | "candidate" | "leader";
  /** A candidate's votes. For a leader, the end of each node's log. Both are by node id. */
  readonly tally: readonly number[];
  readonly hasListened: boolean;
  readonly heard: LoggedVoters | null;
  readonly answers: ReadonlyMap<number, Answer>;
}

export const RESTARTED = { role: "none", tally: [], hasListened: false, heard: null, answers: new Map() } as const;
export const NO_VOTERS = new VoterSet([]);
/** The directory ids of a node's first disk, and of one that was formatted with a random id. */
export const FIRST_DISK = "first";
export const NEW_DISK = "new";

const voterSets = new Map<string, VoterSet>();
const voterNames = new Map<VoterSet | null, string>([[NO_VOTERS, "{}"]]);

/** Returns the same object for equal voters. */
export function voterSetOf(keys: readonly ReplicaKey[]): VoterSet {
  const marks: Record<string, string> = { [FIRST_DISK]: "", [NEW_DISK]: "'", [ZERO_UUID]: "?" };
  const name = `{${keys.map(({ id, directoryId }) => `${id}${marks[directoryId]}`).sort()}}`;
  const known = voterSets.get(name);
  if (known !== undefined) return known;
  const voters = new VoterSet(
    keys.map(({ id, directoryId }) => ({ id, directoryId, endpoints: [], kraftVersions: KRAFT_VERSIONS })),
  );
  voterSets.set(name, voters);
  voterNames.set(voters, name);
  return voters;
}

export function nameOf(voters: VoterSet | null): string {
  return voterNames.get(voters) ?? "";
}

export function newNode({ id, directoryId }: ReplicaKey, formatted: VoterSet): Node {
  const files = { log: [], committed: 0, epoch: 0, voted: 0, isDamaged: false, claim: null, votedUpTo: -1 };
  const node = { id, directoryId, formatted, ...files, memory: "blank", rejoinAt: null, ...RESTARTED, cache: null };
  return changed(node as unknown as Node, {});
}

export function changed(node: Node, changes: Partial<Node>): Node {
  const copy = { ...node, cache: { facts: undefined, view: undefined, text: undefined } };
  return Object.assign(copy, changes);
}

export function endOf(log: readonly Entry[]): LogPosition {
  return { epoch: log.at(-1)?.epoch ?? 0, offset: log.length };
}

export function votersOffsetOf({ log, isDamaged }: Node): number {
  return isDamaged ? -1 : log.findLastIndex(({ voters }) => voters !== null);
}

export function votersOf(node: Node): VoterSet {
  return factsOf(node).voters;
}

export function isStatic(voters: VoterSet): boolean {
  return voters.voters[0]?.directoryId === ZERO_UUID;
}

// The following functions mirror the getters of `Standing`.

export function stateOf({ memory, claim, isDamaged }: Node): StandingState {
  if (memory !== "intact") return memory;
  return claim === null && !isDamaged ? "whole" : "short";
}

export function positionOf({ log, claim, isDamaged }: Node): LogPosition {
  return claim !== null && (isDamaged || isAhead(claim, endOf(log))) ? claim : endOf(log);
}

export function factsOf(node: Node): VoterFacts {
  const { cache, log, formatted, hasListened } = node;
  if (cache.facts !== undefined) return cache.facts;
  const voters = (votersOffsetOf(node) < 0 ? null : log[votersOffsetOf(node)].voters) ?? formatted;
  const isDynamic = !isStatic(voters);
  cache.facts = { local: node, state: stateOf(node), voters, isController: true, isDynamic, hasListened };
  return cache.facts;
}

export function loggedVotersOf(node: Node): LoggedVoters {
  return { end: node.isDamaged ? NO_RECORDS : endOf(node.log), voters: votersOf(node) };
}

export function aloneSinceOf(node: Node): LogPosition | null {
  if (stateOf(node) === "short" || !isOnlyVoter(votersOf(node), node)) return null;
  return endOf(node.log.slice(0, votersOffsetOf(node) + 1));
}

/** Returns null if the node sends no view. Every controller that has led or been added counts as registered. */
export function viewOf(node: Node): VoterView | null {
  const { cache, log, committed, isDamaged } = node;
  if (cache.view !== undefined) return cache.view;
  const voters = votersOf(node);
  const controllerIds: number[] = [];
  for (let at = 0; at < committed; at++) controllerIds.push(...(log[at].voters?.ids ?? []));
  const view = { end: endOf(log), voters, isCommitted: votersOffsetOf(node) < committed, controllerIds };
  cache.view = isDamaged || voters.size === 0 || isStatic(voters) ? null : view;
  return cache.view;
}

export class World {
  /** By id; null if the node has not been formatted yet. */
  nodes: (Node | null)[];
  /** What the real quorum has committed. */
  committed: readonly Entry[] = [];
  /** The node that has had the disk fault; 0 if none. */
  badId = 0;
  /** What has gone wrong in the last step; "" if nothing has. */
  violation = "";

  constructor(nodes: readonly (Node | null)[]) {
    this.nodes = [...nodes];
  }

  clone(): World {
    const copy = new World(this.nodes);
    copy.committed = this.committed;
    copy.badId = this.badId;
    return copy;
  }

  node(id: number): Node {
    return this.nodes[id] as Node;
  }

  update(id: number, changes: Partial<Node>): void {
    this.nodes[id] = changed(this.node(id), changes);
  }

  /** The nodes that run. */
  get ids(): number[] {
    return this.nodes.flatMap((node) => (node === null || node.rejoinAt !== null ? [] : node.id));
  }

  get key(): string {
    return `${this.nodes.map((node) => (node === null ? "" : describe(node))).join("|")} ${this.committed.length} ${this.badId}`;
  }
}

/** Returns a text that has everything that can affect the node's future. */
export function describe(node: Node): string {
  let { text } = node.cache;
  if (text !== undefined) return text;
  const at = (position: LogPosition): string => `${position.epoch}:${position.offset}`;
  const { id, directoryId, formatted, log, committed, epoch, voted, claim, votedUpTo, role, tally, heard } = node;
  text = `${id}${directoryId === NEW_DISK ? "'" : ""} ${stateOf(node)} ${nameOf(formatted)}`;
  text += `[${log.map(({ name }) => name).join(" ")}]^${committed} epoch ${epoch}`;
  if (voted > 0) text += ` voted ${voted}`;
  if (votedUpTo >= epoch) text += " may have voted";
  if (node.isDamaged) text += " damaged";
  if (claim !== null) text += ` claims ${at(claim)}`;
  if (node.rejoinAt !== null) text += ` stopped to rejoin at ${at(node.rejoinAt)}`;
  if (role === "candidate") text += ` candidate with ${tally}`;
  if (role === "leader") text += ` leader ${tally.map((end) => (end > committed ? end : ""))}`;
  if (node.hasListened) text += " listened";
  if (heard !== null) text += ` heard ${nameOf(heard.voters)} at ${at(heard.end)}`;
  for (const [from, answer] of [...node.answers].sort(([a], [b]) => a - b))
    text += ` answer ${from}${answer.isReliable ? "" : "?"} ${answer.epoch} ${at(answer.position)}`;
  node.cache.text = text;
  return text;
}
