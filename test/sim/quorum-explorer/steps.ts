// Everything that may happen next: the controllers' own steps, the operator's plan, and one disk fault.
import { ZERO_UUID } from "../../../src/core/base/uuid.ts";
import type { VoterSet } from "../../../src/core/raft/voters/voter-set.ts";
import { type FileFacts, isOnlyVoter } from "../../../src/core/raft/voters/voter-verdict.ts";
import type { Protocol } from "./protocol.ts";
import {
  changed,
  endOf,
  FIRST_DISK,
  isStatic,
  NEW_DISK,
  NO_VOTERS,
  type Node,
  newNode,
  RESTARTED,
  type Rules,
  stateOf,
  voterSetOf,
  votersOf,
  votersOffsetOf,
  World,
} from "./world.ts";

export type Change = "upgrade" | `add ${number}` | `remove ${number}`;

export interface Search {
  readonly founders: readonly number[];
  readonly isStatic?: boolean;
  /** The operator's changes of the voters, in their order. */
  readonly plan: readonly Change[];
  /** Highest epoch. The first leader has epoch 1. */
  readonly epochs: number;
  /** Whether the first controller's configs are still those of its first start. The others' name all controllers. */
  readonly namesOnlyItself?: boolean;
  /** Whether the fault waits until all running nodes have the latest voters. */
  readonly awaitsVoters?: boolean;
  /** Whether a node hears from its quorum before it stops listening. */
  readonly isReachable?: boolean;
  /** Whether it is a violation if a node that has forgotten its quorum elects itself. It must rejoin in any case. */
  readonly forbidsLoneLeader?: boolean;
  /** The nodes that may get the fault, and its kinds. The default is all. */
  readonly victims?: readonly number[];
  readonly faults?: RegExp;
}

export type Step = readonly [text: string, apply: (protocol: Protocol) => void];

export function idsOf({ founders, plan }: Search): number[] {
  return [...founders, ...plan.flatMap((change) => (change.startsWith("add") ? idOf(change) : []))];
}

function idOf(change: Change): number {
  return Number(change.split(" ")[1]);
}

function formattedVoters(search: Search, id: number): VoterSet {
  const directoryId = search.isStatic ? ZERO_UUID : FIRST_DISK;
  return search.founders.includes(id) ? voterSetOf(search.founders.map((id) => ({ id, directoryId }))) : NO_VOTERS;
}

export function format(world: World, search: Search, id: number): void {
  world.nodes[id] = newNode({ id, directoryId: FIRST_DISK }, formattedVoters(search, id));
}

export function emptyWorld(search: Search): World {
  return new World([null, ...idsOf(search).map(() => null)]);
}

export function* stepsOf(world: World, search: Search, rules: Rules): Iterable<Step> {
  const { ids } = world;
  for (const node of world.nodes) {
    if (node !== null && (node.role !== "none" || node.id === world.badId))
      yield [`${node.id} restarts`, (protocol) => protocol.restart(node.id)];
  }
  for (const id of ids) {
    const node = world.node(id);
    if (node.epoch < search.epochs) yield [`${id} stands`, (protocol) => protocol.stand(id, ids)];
    if (id === world.badId && (!search.isReachable || node.heard !== null || votersOf(node).size > 1))
      yield [`${id} stops listening`, (protocol) => protocol.endListening(id)];
    // A new controller has promised nothing, so the order of its answers does not matter.
    if (node.memory !== "intact" && id !== world.badId) yield [`${id} polls`, (protocol) => protocol.askAll(id, ids)];
    if (node.role === "leader") yield* changes(world, search, node);
    for (const other of ids) {
      if (other === id) continue;
      yield [`${id} calls ${other}`, (protocol) => protocol.call(id, other)];
      if (node.memory !== "intact" && id === world.badId)
        yield [`${id} asks ${other}`, (protocol) => protocol.ask(id, other)];
      if (node.role === "candidate")
        yield [`${id} requests the vote of ${other}`, (protocol) => protocol.requestVote(id, other)];
      if (world.node(other).role !== "leader") continue;
      yield [`${id} fetches from ${other}`, (protocol) => protocol.fetch(id, other)];
      if (id === world.badId)
        yield [`${id} fetches one batch from ${other}`, (protocol) => protocol.fetch(id, other, 1)];
    }
    if (mayHaveFault(world, search, id)) yield* faults(world, search, rules, node);
  }
}

/** Yields the next step of the plan, under the conditions of `VoterChanges`. */
function* changes(world: World, search: Search, leader: Node): Iterable<Step> {
  const { id, log, committed, epoch } = leader;
  const done = log.filter(({ voters }) => voters !== null).length - (search.isStatic ? 0 : 1);
  const change = search.plan[done];
  const isReady = log[committed - 1]?.epoch === epoch && votersOffsetOf(leader) < committed;
  if (change === undefined || !isReady || log.at(-1)?.isLone) return;
  const { voters } = votersOf(leader);
  const append = (keys: typeof voters | Node[] | (Node | (typeof voters)[number])[]): Step => [
    `${id} logs "${change}"`,
    (protocol) => protocol.append(id, voterSetOf(keys)),
  ];
  const other = idOf(change);
  if (change === "upgrade") {
    const all = voters.map((each) => world.node(each.id));
    if (all.every((each) => stateOf(each) === "whole")) yield append(all);
  } else if (change.startsWith("remove")) yield append(voters.filter((each) => each.id !== other));
  else if (world.nodes[other] === null)
    yield [`${other} is formatted`, (protocol) => format(protocol.world, search, other)];
  else if (world.node(other).log.at(-1) === log.at(-1)) yield append([...voters, world.node(other)]);
}

/** The promise covers one disk, in a quorum of at least three voters that have all run. */
function mayHaveFault(world: World, search: Search, id: number): boolean {
  if (world.badId !== 0 || search.victims?.includes(id) === false) return false;
  const voters = world.committed.findLast((entry) => entry.voters !== null)?.voters ?? formattedVoters(search, 1);
  const nodes = world.ids.map((each) => world.node(each));
  if (search.awaitsVoters && nodes.some((each) => votersOf(each) !== voters)) return false;
  return voters.size >= 3 && search.founders.every((each) => world.node(each).memory !== "blank");
}

function* faults(world: World, search: Search, rules: Rules, node: Node): Iterable<Step> {
  const { id, log } = node;
  const steps: Step[] = [];
  const add = (text: string, found: Node, files: FileFacts): void => {
    const state = rules.startVerdict(files);
    const memory = state === "blank" || state === "amnesiac" ? state : "intact";
    steps.push([
      `${id} starts on ${text}`,
      (protocol) => {
        protocol.world.badId = id;
        protocol.world.nodes[id] = changed(found, { ...RESTARTED, memory });
        protocol.restart(id);
      },
    ]);
  };
  // The operator replaces the static voters in the configs once the quorum is dynamic.
  const isUpgraded = world.committed.some(({ voters }) => voters !== null);
  const isReplaced = isStatic(node.formatted) && isUpgraded && !search.namesOnlyItself;
  const formatted = isReplaced ? NO_VOTERS : node.formatted;
  const unused = { voterFile: "none", isCopy: false, raftFiles: "unused" } as const;
  const newDisk = { id, directoryId: NEW_DISK };
  if (isUpgraded) add("an empty disk", newNode(newDisk, NO_VOTERS), unused);
  if (isStatic(formatted))
    add("a disk that is formatted again, as a static voter", newNode(newDisk, formatted), unused);
  else add("a disk that is formatted again, with its directory id", newNode(node, formatted), unused);
  if (search.founders.length === 1 && id === 1)
    add("a disk that is formatted again, with --standalone", newNode(newDisk, voterSetOf([newDisk])), unused);
  const damaged = changed(node, { formatted, isDamaged: true, log: [], committed: 0 });
  const raftFiles = "damaged";
  if (!isStatic(formatted) || formatted.size > 1) {
    add(
      "a damaged log",
      { ...damaged, claim: node.claim ?? endOf(log) },
      { voterFile: node.memory, isCopy: false, raftFiles },
    );
    add(
      "a damaged log without its voter file",
      { ...damaged, claim: endOf([]), epoch: 0, voted: 0 },
      { voterFile: "lost", isCopy: false, raftFiles },
    );
  }
  for (let length = 1; length <= log.length; length++) {
    const old = log.slice(0, length);
    const copy = changed(newNode(node, formatted), {
      log: old,
      committed: Math.min(node.committed, length),
      epoch: endOf(old).epoch,
    });
    const files = { voterFile: "intact", raftFiles: "intact" } as const;
    add(`an old copy with ${length} batches`, copy, { ...files, isCopy: true });
    if (isOnlyVoter(votersOf(copy), copy))
      add(`a disk that is reverted to ${length} batches`, copy, { ...files, isCopy: false });
  }
  yield* steps.filter(([text]) => search.faults?.test(text) !== false);
}
