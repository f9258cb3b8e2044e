import { Protocol } from "./protocol.ts";
import { emptyWorld, format, idsOf, type Search, stepsOf } from "./steps.ts";
import { describe, PRODUCT_RULES, type Rules, stateOf, type World } from "./world.ts";

export interface Exploration {
  readonly states: number;
  /** Number of those states in which a disk has had its fault. */
  readonly faults: number;
  /** The steps to the first violation, which is the last line; "" if there is none. */
  readonly violation: string;
}

/** Number of rounds of requests within which the quorum must recover. */
const ROUNDS = 8;

/** Visits every state within the bounds of a search, those with fewer steps first. */
export function explore(search: Search, rules: Rules = PRODUCT_RULES): Exploration {
  const all = idsOf(search);
  const protocolOf = (world: World): Protocol =>
    new Protocol(world, rules, (id) => (id === 1 && search.namesOnlyItself ? [1] : all));
  const initial = foundedQuorum(search, protocolOf);
  const seen = new Set([initial.key]);
  const recovering = new Set<string>();
  const trails: { parent: number; text: string }[] = [{ parent: -1, text: "" }];
  let faults = 0;
  let layer: [number, World][] = [[0, initial]];
  while (layer.length > 0) {
    const next: typeof layer = [];
    for (const [parent, world] of layer) {
      for (const [text, apply] of stepsOf(world, search, rules)) {
        const after = world.clone();
        apply(protocolOf(after));
        if (after.violation === "" && after.nodes.every((node, id) => node === world.nodes[id])) continue;
        const { key } = after;
        if (after.violation === "" && seen.has(key)) continue;
        seen.add(key);
        if (after.badId !== 0) faults++;
        next.push([trails.push({ parent, text }) - 1, after]);
        const violation = after.violation || unsafety(after, search) || stall(after, search, protocolOf, recovering);
        if (violation === "") continue;
        const steps: string[] = [];
        for (let at = trails.length - 1; at > 0; at = trails[at].parent) steps.unshift(trails[at].text);
        const nodes = after.nodes.flatMap((node) => (node === null ? [] : `  ${describe(node)}`));
        return { states: seen.size, faults, violation: [...steps, ...nodes, violation].join("\n") };
      }
    }
    layer = next;
  }
  return { states: seen.size, faults, violation: "" };
}

/** Returns the founders, after the first one has been elected and all have its first batch. */
function foundedQuorum(search: Search, protocolOf: (world: World) => Protocol): World {
  const world = emptyWorld(search);
  const { founders } = search;
  for (const id of founders) format(world, search, id);
  const protocol = protocolOf(world);
  protocol.endListening(1);
  protocol.stand(1, founders);
  for (let round = 0; round < ROUNDS; round++) {
    for (const id of founders.slice(1)) protocol.requestVote(1, id);
    exchange(protocol, founders);
  }
  return world;
}

/** Returns what is wrong with a state, apart from what the step to it has found; "" if nothing is. */
function unsafety(world: World, search: Search): string {
  const { log } = world.nodes[world.badId] ?? { log: [] };
  return search.forbidsLoneLeader && log.at(-1)?.isLone ? `node ${world.badId} leads alone` : "";
}

/** Returns why the quorum does not recover from a state once the network works; "" if it does. */
function stall(world: World, search: Search, protocolOf: (world: World) => Protocol, good: Set<string>): string {
  const { badId } = world;
  const withoutBad = protocolOf(world.clone());
  withoutBad.world.nodes[badId] = null;
  if (badId !== 0 && !recovers(withoutBad, withoutBad.world.ids, good))
    return withoutBad.world.violation || "the healthy voters commit nothing";
  const withAll = protocolOf(world.clone());
  // The configs name every controller, so the operator has started them all.
  for (const id of idsOf(search)) if (world.nodes[id] === null) format(withAll.world, search, id);
  if (recovers(withAll, idsOf(search), good)) return "";
  return withAll.world.violation || (badId === 0 ? "the quorum stalls" : `node ${badId} does not rejoin`);
}

/** Returns whether these nodes come to have a leader that commits, and each voter and the bad node all its records. `good` has the states from which they do. */
function recovers(protocol: Protocol, ids: readonly number[], good: Set<string>): boolean {
  const { world } = protocol;
  const visited: string[] = [];
  const leaderOf = (): number | undefined =>
    ids.find((id) => world.node(id).role === "leader" && !world.node(id).log.at(-1)?.isLone);
  const remember = (): boolean => {
    for (const key of visited) good.add(key);
    return true;
  };
  for (let round = 0; round < ROUNDS && world.violation === ""; round++) {
    const { key } = world;
    if (good.has(key)) return remember();
    // The search visits each of its states only once.
    if (round > 0 || !ids.includes(world.badId)) visited.push(key);
    exchange(protocol, ids);
    const leader = world.nodes[leaderOf() ?? 0];
    const hasAll = (id: number): boolean => {
      const node = world.node(id);
      return stateOf(node) === "whole" && node.epoch === leader?.epoch && node.log.at(-1) === leader.log.at(-1);
    };
    const isDone =
      leader !== null && leader.committed === leader.log.length && leader.committed >= world.committed.length;
    if (isDone && (!ids.includes(world.badId) || hasAll(world.badId))) return world.violation === "" && remember();
    // A leader that cannot commit resigns.
    if (leader !== null && !isDone && round % 3 === 2) protocol.restart(leader.id);
    for (const id of ids) {
      protocol.endListening(id);
      if (leaderOf() !== undefined || world.node(id).rejoinAt !== null) continue;
      protocol.stand(id, ids);
      for (const other of ids) if (other !== id && world.node(other).rejoinAt === null) protocol.requestVote(id, other);
    }
  }
  return false;
}

/** Every node sends every other one its requests. A node that has stopped is started again. */
function exchange(protocol: Protocol, ids: readonly number[]): void {
  const { world } = protocol;
  for (const send of [protocol.call, protocol.ask, protocol.fetch]) {
    for (const from of ids) {
      for (const to of ids) {
        for (const id of [from, to]) if (world.node(id).rejoinAt !== null) protocol.restart(id);
        if (from !== to) send.call(protocol, from, to);
      }
    }
  }
}
