// What the controllers do. A request and its response are one step. Every decision is the product's.
import { Leader } from "../../../src/core/raft/states/leader.ts";
import type { VoterSet } from "../../../src/core/raft/voters/voter-set.ts";
import {
  type CallerVerdict,
  CONDUCT_RULES,
  type Conduct,
  isAhead,
  isOnlyVoter,
  type LogPosition,
  type PollFacts,
  type VoterView,
} from "../../../src/core/raft/voters/voter-verdict.ts";
import {
  aloneSinceOf,
  changed,
  type Entry,
  endOf,
  factsOf,
  isStatic,
  loggedVotersOf,
  NO_VOTERS,
  type Node,
  nameOf,
  newNode,
  positionOf,
  RESTARTED,
  type Rules,
  stateOf,
  viewOf,
  votersOf,
  votersOffsetOf,
  type World,
} from "./world.ts";

export class Protocol {
  readonly world: World;
  private readonly rules: Rules;
  /** Returns the ids in a node's `controller.quorum.bootstrap.servers`. */
  private readonly serversOf: (id: number) => readonly number[];

  constructor(world: World, rules: Rules, serversOf: (id: number) => readonly number[]) {
    this.world = world;
    this.rules = rules;
    this.serversOf = serversOf;
  }

  conduct(id: number): Conduct {
    return this.rules.conductOf(factsOf(this.world.node(id)));
  }

  mayStand(id: number): boolean {
    const node = this.world.node(id);
    const offset = votersOffsetOf(node);
    const before = (): VoterSet => votersOf(changed(node, { log: node.log.slice(0, offset) }));
    return node.role !== "leader" && this.rules.mayStand(factsOf(node), offset < node.committed ? null : before());
  }

  /** Returns whether a node has the address of another. */
  knows(id: number, otherId: number): boolean {
    const node = this.world.node(id);
    const voters = node.heard?.voters ?? votersOf(node);
    return voters.ids.includes(otherId) || this.servers(node).includes(otherId);
  }

  private servers(node: Node): readonly number[] {
    return isStatic(node.formatted) && isStatic(votersOf(node)) ? [] : this.serversOf(node.id);
  }

  private verdictOn(id: number, caller: VoterView | null): CallerVerdict {
    const node = this.world.node(id);
    const aloneSince = aloneSinceOf(node);
    if (aloneSince === null || caller === null) return "serve";
    return this.rules.callerVerdict({
      localId: id,
      state: stateOf(node),
      own: loggedVotersOf(node),
      aloneSince,
      caller,
    });
  }

  /** A request arrives, as in `CallerCheck`. Returns whether it is served. */
  private admits(id: number, caller: VoterView | null): boolean {
    const { world, rules } = this;
    if (caller === null) return true;
    const node = world.node(id);
    const verdict = this.verdictOn(id, caller);
    if (verdict === "rejoin") {
      if (id !== world.badId) world.violation = `the healthy node ${id} gives up its history`;
      world.update(id, { ...RESTARTED, rejoinAt: caller.end });
    }
    if (verdict === "rejoin" || verdict === "reject") return false;
    if (verdict === "ask") world.update(id, { memory: "amnesiac", claim: later(node.claim, caller.end) });
    const known = node.heard ?? loggedVotersOf(node);
    if (this.conduct(id) === "poll" && rules.laterVoters(known, caller, id) !== known) {
      world.update(id, { heard: { end: caller.end, voters: caller.voters } });
      this.finishPoll(id);
    }
    return true;
  }

  private observe(id: number, { epoch, role }: Node): void {
    const { world } = this;
    if (epoch > world.node(id).epoch) world.update(id, { epoch, voted: 0, role: "none", tally: [] });
    const node = world.node(id);
    if (role !== "leader" || epoch !== node.epoch) return;
    if (node.role === "candidate") world.update(id, { role: "none", tally: [] });
    if (node.memory === "blank") world.update(id, { memory: "amnesiac" });
  }

  /** A leader announces itself, a voter asks for a pre-vote, or a node searches for the leader. */
  call(from: number, to: number): void {
    const { world } = this;
    const caller = world.node(from);
    const isToVoter = votersOf(caller).ids.includes(to) && (caller.role === "leader" || this.mayStand(from));
    const isSearch = caller.role === "none" && CONDUCT_RULES[this.conduct(from)].searches && this.knows(from, to);
    if (!(isToVoter || isSearch) || !this.admits(to, viewOf(caller))) return;
    if (isToVoter) this.observe(to, caller);
    this.observe(from, world.node(to));
  }

  // ---- The poll

  ask(from: number, to: number): void {
    const { world } = this;
    if (!CONDUCT_RULES[this.conduct(from)].asks || !this.knows(from, to)) return;
    if (!this.admits(to, viewOf(world.node(from)))) return;
    const other = world.node(to);
    this.admits(from, viewOf(other));
    if (this.conduct(from) !== "poll" || world.node(from).rejoinAt !== null) return;
    const isReliable = other.memory === "intact";
    const answers = new Map(world.node(from).answers);
    world.update(from, { answers: answers.set(to, { epoch: other.epoch, position: positionOf(other), isReliable }) });
    this.finishPoll(from);
  }

  /** Asks all these nodes, and forgets their answers unless they suffice. */
  askAll(from: number, ids: readonly number[]): void {
    const { world } = this;
    for (const to of ids) if (to !== from && world.node(to).rejoinAt === null) this.ask(from, to);
    if (world.node(from).answers.size > 0) world.update(from, RESTARTED);
  }

  endListening(id: number): void {
    if (!CONDUCT_RULES[this.conduct(id)].asks || this.world.node(id).hasListened) return;
    this.world.update(id, { hasListened: true });
    if (this.conduct(id) === "poll") this.finishPoll(id);
  }

  private finishPoll(id: number): void {
    const node = this.world.node(id);
    const { answers, claim, heard } = node;
    const own = factsOf(node);
    const voters = heard?.voters ?? own.voters;
    const facts: PollFacts = {
      local: node,
      hasListened: node.hasListened,
      voters,
      isDynamic: own.isDynamic || heard !== null,
      answers,
      lacksServer: this.servers(node).some((each) => each !== id && !voters.ids.includes(each) && !answers.has(each)),
      lacksRecords: node.isDamaged || (claim !== null && isAhead(claim, endOf(node.log))),
    };
    if (this.rules.pollVerdict(facts) !== "join") return;
    const all = [...answers.values()];
    const epoch = Math.max(node.epoch, ...all.map((each) => each.epoch));
    const longest = all.reduce((best, { position }) => later(best, position), positionOf(node));
    const vote = { epoch, votedUpTo: epoch, voted: epoch > node.epoch ? 0 : node.voted };
    this.world.update(id, { ...RESTARTED, ...vote, memory: "intact", claim: longest });
    this.dropClaim(id);
  }

  private dropClaim(id: number): void {
    const { claim, log, isDamaged } = this.world.node(id);
    if (claim !== null && !isDamaged && !isAhead(claim, endOf(log))) this.world.update(id, { claim: null });
  }

  // ---- Elections

  private grants(id: number, candidate: Node, epoch: number, isPreVote: boolean): boolean {
    const node = this.world.node(id);
    const candidateEnd = endOf(candidate.log);
    if (!votersOf(candidate).isVoter(node) || epoch < node.epoch) return false;
    if (this.verdictOn(id, viewOf(candidate)) !== "serve") return false;
    // A candidate with records makes a blank node amnesiac.
    const state = node.memory === "blank" && candidateEnd.offset > 0 ? "amnesiac" : stateOf(node);
    const facts = { state, position: positionOf(node), votedUpTo: node.votedUpTo, candidateEnd, epoch, isPreVote };
    return this.rules.voteVerdict(facts) === "up to date";
  }

  /** A voter becomes a candidate, if enough of `ids` would give it their pre-votes. */
  stand(id: number, ids: readonly number[]): void {
    const node = this.world.node(id);
    if (!this.mayStand(id)) return;
    const own = votersOf(node).isVoter(node) ? [id] : [];
    const preVotes = [...own, ...ids.filter((each) => each !== id && this.grants(each, node, node.epoch, true))];
    if (preVotes.length < votersOf(node).majority) return;
    const vote = { epoch: node.epoch + 1, voted: id, memory: "intact", hasListened: false } as const;
    this.world.update(id, { ...vote, role: "candidate", tally: own });
    this.countVotes(id);
  }

  requestVote(from: number, to: number): void {
    const { world } = this;
    const candidate = world.node(from);
    if (candidate.role !== "candidate" || !votersOf(candidate).ids.includes(to)) return;
    if (!this.admits(to, viewOf(candidate))) return;
    this.observe(to, candidate);
    const voter = world.node(to);
    if (voter.voted === 0 && voter.role === "none" && this.grants(to, candidate, candidate.epoch, false)) {
      world.update(to, { voted: from, memory: "intact" });
      world.update(from, { tally: [...candidate.tally, to].sort() });
      this.countVotes(from);
    } else this.observe(from, voter);
  }

  private countVotes(id: number): void {
    const { world } = this;
    const node = world.node(id);
    const voters = votersOf(node);
    if (node.tally.length < voters.majority) return;
    const isLone = isOnlyVoter(voters, node) && id === world.badId;
    const rival = world.ids
      .map((each) => world.node(each))
      .find((each) => each.role === "leader" && each.epoch === node.epoch);
    if (rival !== undefined && !isLone && !rival.log.at(-1)?.isLone)
      world.violation = `epoch ${node.epoch} has two leaders`;
    world.update(id, { role: "leader", tally: world.nodes.map(() => 0) });
    // The first leader of a dynamic quorum logs its initial voters.
    this.append(id, votersOffsetOf(node) < 0 && !isStatic(voters) ? voters : null, isLone);
  }

  // ---- Replication

  append(id: number, voters: VoterSet | null, isLone = false): void {
    const { world } = this;
    const { log, epoch } = world.node(id);
    const name = `${epoch}.${id}${isLone ? "!" : ""}${nameOf(voters)}`;
    world.update(id, { log: [...log, { name, epoch, voters, isLone }] });
    this.commit(id);
  }

  private commit(id: number): void {
    const { world } = this;
    const node = world.node(id);
    const { log, epoch, tally } = node;
    const voters = votersOf(node);
    const leader = new Leader(
      epoch,
      node,
      null,
      voters,
      [],
      log.findIndex((each) => each.epoch === epoch),
      1,
      0,
    );
    leader.localEndOffset = log.length;
    for (const follower of leader.followers.values()) follower.endOffset = tally[follower.id];
    if (!leader.advanceHighWatermark() || leader.highWatermark <= node.committed) return;
    const committed = log.slice(0, leader.highWatermark);
    const resigns = !voters.isVoter(node) && votersOffsetOf(node) < committed.length;
    world.update(id, { committed: committed.length, ...(resigns ? { role: "none", tally: [] } : {}) });
    if (log.at(-1)?.isLone) return;
    if (commonLength(committed, world.committed) < Math.min(committed.length, world.committed.length))
      world.violation = "a committed record is replaced";
    else if (committed.length > world.committed.length) world.committed = committed;
  }

  /** A node fetches up to `limit` batches from a leader, and acknowledges them. */
  fetch(from: number, to: number, limit = Number.POSITIVE_INFINITY): void {
    const { world } = this;
    const leader = world.node(to);
    if (leader.role !== "leader" || world.node(from).epoch !== leader.epoch) return;
    if (!this.knows(from, to) && !votersOf(leader).ids.includes(from)) return;
    this.call(to, from);
    this.call(from, to);
    const node = world.node(from);
    const { fetches, searches } = CONDUCT_RULES[this.conduct(from)];
    const isFollower = node.role === "none" && node.rejoinAt === null && node.memory !== "blank";
    if (!isFollower || !fetches || world.node(to).role !== "leader") return;
    if (!searches && !(votersOf(leader).ids.includes(from) && this.admits(from, viewOf(leader)))) return;
    if (!this.admits(to, viewOf(node))) return;
    const own = node.isDamaged ? [] : node.log;
    const common = commonLength(own, leader.log);
    if (common < Math.min(node.committed, own.length)) {
      world.violation = `node ${from} finds another history, and stops`;
      return;
    }
    if (leader.log.at(-1)?.isLone) world.violation = `node ${from} follows a node that has forgotten its quorum`;
    const log = leader.log.slice(0, common + limit);
    const knowsCommit = leader.log[leader.committed - 1]?.epoch === leader.epoch;
    const committed = Math.min(
      log.length,
      Math.max(node.isDamaged ? 0 : node.committed, knowsCommit ? leader.committed : 0),
    );
    const isCaughtUp = knowsCommit && log.length >= leader.committed;
    const isUnchanged = log.length === own.length && common === own.length && committed === node.committed;
    if (!isUnchanged || stateOf(node) !== "whole")
      world.update(from, { log, committed, isDamaged: false, claim: isCaughtUp ? null : node.claim });
    this.dropClaim(from);
    if (!votersOf(leader).isVoter(node) || leader.tally[from] === log.length) return;
    world.update(to, { tally: leader.tally.with(from, log.length) });
    this.commit(to);
  }

  /** A crash, or the start that follows a stop. */
  restart(id: number): void {
    const node = this.world.node(id);
    if (node.rejoinAt === null) this.world.update(id, RESTARTED);
    else {
      const formatted = isStatic(node.formatted) ? node.formatted : NO_VOTERS;
      this.world.nodes[id] = changed(newNode(node, formatted), { memory: "amnesiac", claim: node.rejoinAt });
    }
    if (this.conduct(id) === "poll") this.finishPoll(id);
  }
}

function later(a: LogPosition | null, b: LogPosition): LogPosition {
  return a === null || isAhead(b, a) ? b : a;
}

function commonLength(a: readonly Entry[], b: readonly Entry[]): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at++) if (a[at].name !== b[at].name) return at;
  return length;
}
