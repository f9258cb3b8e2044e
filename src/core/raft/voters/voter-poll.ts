import { hostPortText } from "../../base/network-address.ts";
import { ZERO_UUID } from "../../base/uuid.ts";
import { UNKNOWN_NODE } from "../../ports/index.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { METADATA_TOPIC } from "../../storage/files/file-names.ts";
import { onlyPartition } from "../election/election-requests.ts";
import type { ElectionsOwner } from "../election/elections.ts";
import type { Peer } from "../peers.ts";
import { isSameAddress, otherBootstrapServers } from "../raft-options.ts";
import type { RaftEndpoint } from "./voter-set.ts";
import {
  hasOtherVoter,
  isAhead,
  type LoggedVoters,
  type LogPosition,
  laterVoters,
  mayHaveGrownUnseen,
  type PollFacts,
  pollVerdict,
  unansweredVoters,
  type VoterView,
} from "./voter-verdict.ts";
import { presumedVoterView, type VoterViewField } from "./voter-view.ts";

/** Time after which a node reports that it is still waiting for answers, in ms. */
const REPORT_MS = 5000;
/** Time after which a node asks again in a dynamic quorum, whose voters may change while it waits, in ms. */
const REPEAT_MS = 1000;

type VoteResponse = ResponseOf<typeof Apis.Vote>;

/** The part of `RaftNode` that `VoterPoll` uses. */
export interface VoterPollOwner extends ElectionsOwner {
  readonly callers: { admitsView(field: VoterViewField): boolean; admitsPresumed(view: VoterView): boolean };
  /** Called when the only voter has lost records, and no other node has them. */
  onStranded(): void;
}

interface Answer {
  readonly epoch: number;
  /** The leader of that epoch; −1 if the voter knows none. */
  readonly leaderId: number;
  readonly leaderEndpoints: readonly RaftEndpoint[];
  readonly position: LogPosition;
  /** Whether the voter remembers its own promises. */
  readonly isReliable: boolean;
}

/**
 * Finds out who the voters are and what an amnesiac node may have promised, by asking the other controllers for their
 * epochs and logs, until `pollVerdict` is satisfied. The question is a Vote request with an invalid offset, which any
 * controller rejects with its epoch and without changing its state. Two voters also note each other's directory.
 */
export class VoterPoll {
  private readonly node: VoterPollOwner;
  private readonly answers = new Map<number, Answer>();
  /** Time of each controller's last answer. */
  private readonly answeredAtMs = new Map<Peer, number>();
  /** The latest voters that other nodes have reported, or that their requests suggest. */
  private heard: Partial<Record<"reported" | "presumed", LoggedVoters>> = {};
  /** Time at which to report the missing answers; NaN before the poll begins. */
  private reportAtMs: number = Number.NaN;

  constructor(node: VoterPollOwner) {
    this.node = node;
  }

  /** The voters that have yet to answer; empty unless this node is polling. */
  get awaited(): number[] {
    return this.node.standing.conduct === "poll" ? unansweredVoters(this.facts) : [];
  }

  /** The addresses of the other controllers that have yet to answer; empty unless this node needs them. */
  get awaitedServers(): string[] {
    if (this.node.standing.conduct !== "poll" || !mayHaveGrownUnseen(this.facts)) return [];
    return this.silentServers(this.voters).map(({ endpoint }) => hostPortText(endpoint.host, endpoint.port));
  }

  /** Called with the voters in another node's log. */
  onVoters(view: LoggedVoters, source: "reported" | "presumed"): void {
    const { standing, quorum } = this.node;
    if (standing.conduct !== "poll") return;
    const known = this.heard[source] ?? standing.loggedVoters;
    if (laterVoters(known, view, quorum.local.id) === known) return;
    this.heard[source] = view;
    this.node.pollSoon();
  }

  private get voters(): LoggedVoters["voters"] {
    const { standing, quorum } = this.node;
    const { reported, presumed } = this.heard;
    const { voters } = reported ?? standing.loggedVoters;
    // A presumed view has only one of the voters, so it counts only if no other node is known.
    return hasOtherVoter(voters, quorum.local.id) ? voters : (presumed?.voters ?? voters);
  }

  private get facts(): PollFacts {
    const { standing } = this.node;
    const { voters, answers } = this;
    const { facts, lacksRecords } = standing;
    const isDynamic = facts.isDynamic || this.heard.reported !== undefined;
    return { ...facts, voters, isDynamic, answers, lacksRecords, lacksServer: this.silentServers(voters).length > 0 };
  }

  /** Returns the connections to the bootstrap servers that are not among the voters, and without voters to the leader. */
  private servers({ voters }: LoggedVoters["voters"]): Peer[] {
    const { options, localVoter, peers } = this.node;
    const others = voters.filter(({ id }) => id !== localVoter.id).flatMap(({ endpoints }) => endpoints);
    // A leader that has called this node stops doing so once it has removed the node's former disk from the voters.
    const leader = voters.length === 0 ? peers.leaderEndpoint() : null;
    return [...otherBootstrapServers(options.config, localVoter.endpoints), ...(leader === null ? [] : [leader])]
      .filter((server) => !others.some((endpoint) => isSameAddress(endpoint, server)))
      .map(({ host, port }) => peers.at({ nodeId: UNKNOWN_NODE, host, port }));
  }

  private silentServers(voters: LoggedVoters["voters"]): Peer[] {
    // A single address may be another name of this node, or its former one.
    if (this.node.options.config.quorumBootstrapServers.length < 2) return [];
    return this.servers(voters).filter((peer) => !this.answeredAtMs.has(peer));
  }

  /** Sends the requests that are due. Returns the time of the next poll. */
  poll(now: number): number {
    const { standing, peers } = this.node;
    if (!standing.rules.asks) return Number.POSITIVE_INFINITY;
    const { facts } = this;
    const verdict = standing.conduct === "poll" ? pollVerdict(facts) : "wait";
    if (verdict === "join") {
      this.finish(now);
      return Number.POSITIVE_INFINITY;
    }
    if (verdict === "stranded") this.node.onStranded();
    let next = Math.min(this.report(now), facts.hasListened ? Number.POSITIVE_INFINITY : standing.listensUntilMs);
    const others = facts.voters.voters.filter(({ id }) => id !== facts.local.id);
    const targets = [
      ...others.map(({ id, endpoints }) => ({ id, peer: peers.peerFor(id, endpoints) })),
      ...this.servers(facts.voters).map((peer) => ({ id: UNKNOWN_NODE, peer })),
    ];
    for (const { id, peer } of targets) {
      if (peer === null) continue;
      const repeatMs = facts.isDynamic ? REPEAT_MS : Number.POSITIVE_INFINITY;
      const answeredAtMs = this.answeredAtMs.get(peer);
      const dueMs = Math.max(peer.notBeforeMs, answeredAtMs === undefined ? 0 : answeredAtMs + repeatMs);
      if (dueMs > now) next = Math.min(next, dueMs);
      else if (peer.canSend("poll", now)) this.ask(id, peer);
    }
    return next;
  }

  /** Logs a long wait once. Returns the time at which that is due. */
  private report(now: number): number {
    if (this.node.standing.conduct !== "poll") return Number.POSITIVE_INFINITY;
    if (Number.isNaN(this.reportAtMs)) this.reportAtMs = now + REPORT_MS;
    if (now >= this.reportAtMs) {
      this.reportAtMs = Number.POSITIVE_INFINITY;
      const message =
        'This node may have lost votes or metadata, so it cannot join the quorum until the other controllers are running. If they are gone for good, run "holdfast recover quorum".';
      this.node.ports.logger.warn(message, { waitingFor: [...this.awaited, ...this.awaitedServers].join(",") });
    }
    return this.reportAtMs;
  }

  /** `voterId` is `UNKNOWN_NODE` for a bootstrap server, which is only asked for the voters. */
  private ask(voterId: number, peer: Peer): void {
    const { node } = this;
    const isVoter = voterId !== UNKNOWN_NODE;
    const partition = {
      partitionIndex: 0,
      replicaEpoch: 0,
      replicaId: isVoter ? node.localVoter.id : -1,
      replicaDirectoryId: isVoter ? node.standing.diskId : ZERO_UUID,
      lastOffsetEpoch: 0,
      lastOffset: -1,
    };
    const body = {
      clusterId: node.options.clusterId,
      voterId: isVoter ? voterId : -1,
      topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }],
      voterView: node.voterView,
    };
    const retry = (): void => {
      peer.backOff(node.clock.nowMs() + node.retryBackoffMs);
      node.pollSoon();
    };
    peer.beginRequest("poll");
    peer.link.callNewest(Apis.Vote, body, {
      onResponse: (response) => {
        peer.end("poll");
        if (!node.standing.rules.asks) return;
        if (this.record(voterId, response)) {
          this.answeredAtMs.set(peer, node.clock.nowMs());
          node.pollSoon();
        } else retry();
      },
      onNoResponse: (why) => {
        peer.failRequest("poll", why);
        retry();
      },
    });
  }

  private record(voterId: number, response: VoteResponse): boolean {
    const { callers, peers, standing } = this.node;
    const partition = onlyPartition(response.topics);
    if (response.errorCode !== ErrorCode.NONE || partition === null) return false;
    const { leaderEpoch: epoch, leaderId } = partition;
    const leaderEndpoints = peers.endpointsFrom(leaderId, response.nodeEndpoints);
    if (response.voterView !== null) callers.admitsView(response.voterView);
    else if (leaderId >= 0)
      callers.admitsPresumed(presumedVoterView(leaderId, epoch, peers.endpointOf(leaderEndpoints), peers.listenerName));
    if (voterId === UNKNOWN_NODE) return true;
    const { lastEpoch, endOffset, isReliable, directoryId } = response.voterLog;
    // This node has forgotten which disks the others have replaced.
    standing.noteDirectory(voterId, directoryId, () => {}, this.voters);
    // Apache Kafka does not report its log, which may therefore reach to the end of its epoch.
    const position =
      endOffset < 0 ? { epoch, offset: Number.MAX_SAFE_INTEGER } : { epoch: lastEpoch, offset: endOffset };
    this.answers.set(voterId, { epoch, leaderId, leaderEndpoints, position, isReliable: isReliable || endOffset < 0 });
    return true;
  }

  private finish(now: number): void {
    const { quorum, standing, election } = this.node;
    const answers = [...this.answers.values()];
    const hasOtherVoters = this.voters !== quorum.voters;
    const epoch = Math.max(quorum.epoch, ...answers.map((each) => each.epoch));
    let longest = standing.position;
    for (const { position } of answers) if (isAhead(position, longest)) longest = position;
    this.answers.clear();
    this.answeredAtMs.clear();
    this.heard = {};
    standing.onPolled(longest, epoch);
    const { state } = quorum;
    if (epoch > state.epoch) quorum.becomeUnattached(epoch, null, now);
    else if (state.name === "follower") quorum.becomeFollower(epoch, state.leaderId, state.leaderEndpoints, now);
    // The voters in this node's own log may all be gone.
    const follower = answers.find((each) => each.epoch === epoch && each.leaderEndpoints.length > 0);
    if (hasOtherVoters && follower !== undefined) election.observe(follower.leaderId, epoch, follower.leaderEndpoints);
    election.storeChanges();
    this.node.pollSoon();
  }
}
