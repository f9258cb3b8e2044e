import { majorityOf } from "../../base/majority.ts";
import { hostPortText } from "../../base/network-address.ts";
import { type CallHandler, PeerLink } from "../../client/peer-link.ts";
import type { HostPort } from "../../config/node-config.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import type { Apis } from "../../protocol/apis.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { Standing } from "../standing.ts";
import type { VoterHistory } from "./voter-history.ts";
import type { Voter, VoterSet } from "./voter-set.ts";

const RETRY_MS = 250;
const TIMEOUT_MS = 2000;
/** Number of failed attempts after which the wait is logged. */
const QUIET_ATTEMPTS = 8;
const MOVED_QUORUM =
  "The node's configs name none of the voters' addresses in its metadata. If all controllers have moved, they cannot find each other: " +
  'start one of them at its old address, or run "holdfast recover quorum".';

/** The part of `RaftNode` that `QuorumAdmission` uses. */
interface Applicant {
  readonly ports: Ports;
  readonly options: RaftOptions;
  readonly history: VoterHistory;
  readonly standing: Pick<Standing, "state" | "stored">;
  readonly localVoter: Voter;
}

/**
 * Keeps a starting voter out of the quorum if its configs would let it act for another voter, or
 * without the others. A copy of a cluster has the original's ids, so only addresses can tell them apart.
 */
export class QuorumAdmission implements CallHandler<typeof Apis.ApiVersions>, TimerTask {
  private readonly node: Applicant;
  private readonly decide: (problem: string | null) => void;
  /** Connection to this node's own address among the voters; null unless that address is being checked. */
  private link: PeerLink | null = null;
  private timer: Timer | null = null;
  private attempts = 0;

  /** `decide` gets the reason why the node must stop, or null if it may join. */
  constructor(node: Applicant, decide: (problem: string | null) => void) {
    this.node = node;
    this.decide = decide;
  }

  get isWaiting(): boolean {
    return this.link !== null;
  }

  /** Call this method once the log has been scanned, because the log may have the voters. */
  check(): void {
    const { ports, options, history, standing, localVoter } = this.node;
    const { config, incarnationId } = options;
    // A copy stays amnesiac until it has met the other voters.
    const mayBeCopy = standing.state === "amnesiac";
    if (history.kraftVersion > 0) {
      const voters = unnamedVoters(localVoter, history.voters, config.quorumBootstrapServers);
      if (voters !== null && !mayBeCopy) ports.logger.warn(MOVED_QUORUM, { voters });
      this.decide(voters !== null && mayBeCopy ? copiedQuorumProblem(voters) : null);
      return;
    }
    const own = config.quorumVoters.find(({ id }) => id === localVoter.id);
    const count = config.quorumVoters.length;
    const problem =
      own === undefined || standing.stored.isDynamic
        ? null
        : (shrunkQuorumProblem(count, standing.stored.voterCount) ?? grownQuorumProblem(count, standing.stored));
    if (problem !== null || own === undefined || !mayBeCopy || incarnationId === undefined || own.port === 0) {
      this.decide(problem);
      return;
    }
    const { id: nodeId, host, port } = own;
    const clientId = `raft-client-${nodeId}`;
    this.link = new PeerLink(ports, { nodeId, incarnationId, host, port, clientId, requestTimeoutMs: TIMEOUT_MS });
    this.onTimer();
  }

  onTimer(): void {
    this.link?.probe(3, {}, this);
  }

  onResponse(): void {
    this.stop();
    this.decide(null);
  }

  /**
   * Only a process with this node's ids proves that the original runs. It may also be down, so neither silence nor
   * another node at the address admits this one.
   */
  onNoResponse(): void {
    const { link } = this;
    if (link === null) return;
    if (link.wrongPeer?.kind === "other-process" && link.wrongPeer.nodeId === this.node.localVoter.id) {
      this.stop();
      this.decide(
        `This directory is a copy, and another process has this node's address in controller.quorum.voters, ${addressOf(link)}. ` +
          "To run a copy of a cluster beside the original, give all its nodes the copy's own controller.quorum.voters.",
      );
      return;
    }
    const { logger, timers } = this.node.ports;
    if (++this.attempts === QUIET_ATTEMPTS) {
      const message =
        "This directory may be a copy, so the node joins the quorum only once its own address in controller.quorum.voters leads to it. A copy of a cluster needs its own voters.";
      logger.error(message, { address: addressOf(link) });
    }
    this.timer = timers.schedule(RETRY_MS, this);
  }

  stop(): void {
    const { link } = this;
    this.link = null;
    this.timer?.cancel();
    link?.close();
  }
}

/** Returns why a static quorum must not shrink from `before` voters to `now`, or null if it may. */
function shrunkQuorumProblem(now: number, before: number): string | null {
  if (majorityOf(now) + majorityOf(before) > before) return null;
  return (
    `controller.quorum.voters has ${now} of the ${before} voters with which this node has run, so it could lead without their majority. ` +
    'Restore that config. To give up the other voters, run "holdfast recover quorum" with the new config.'
  );
}

/** Returns why a node that has led alone must not join `now` static voters, or null if it may. */
function grownQuorumProblem(now: number, { voterCount, endOffset }: Standing["stored"]): string | null {
  if (voterCount !== 1 || endOffset <= 0 || now < 3) return null;
  return (
    `controller.quorum.voters has ${now} voters, but this node has run as the only one, so the others may have another history. ` +
    "If it ran alone by mistake, move its data away and format the disk again. " +
    'To give its metadata to the others, run "holdfast recover quorum" with the new config.'
  );
}

/** Returns the voters' addresses in the metadata of a dynamic quorum if a voter's configs name none of them, or null. */
function unnamedVoters(local: Voter, voters: VoterSet, servers: readonly HostPort[]): string | null {
  const others = voters.voters.filter(({ id }) => id !== local.id);
  if (others.length === 0 || others.length === voters.voters.length || servers.length === 0) return null;
  const stored = voters.voters.flatMap(({ endpoints }) => endpoints.map(addressOf));
  return [...local.endpoints, ...servers].some((each) => stored.includes(addressOf(each))) ? null : stored.join(", ");
}

/**
 * Returns why a copied voter must not start if its configs name none of the voters. The whole quorum was copied, so
 * the node would contact the original's voters, and take the place of the one with its id.
 */
function copiedQuorumProblem(voters: string): string {
  return (
    `This directory is a copy. Its metadata has the voters ${voters}, but the node's configs name none of them. ` +
    'To run a copy of a cluster at other addresses, run "holdfast recover quorum" for each of its nodes first. ' +
    "If only this node has moved, add one of these voters to controller.quorum.bootstrap.servers."
  );
}

function addressOf({ host, port }: HostPort): string {
  return hostPortText(host, port);
}
