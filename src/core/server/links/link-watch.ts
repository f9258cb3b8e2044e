import { awakeMs } from "../../base/awake-time.ts";
import { hostPortText } from "../../base/network-address.ts";
import { ZERO_UUID } from "../../base/uuid.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import type { LinkReport } from "../../protocol/messages/18-api-versions.ts";
import { type SetTimeout, setTimeouts } from "../../raft/liveness-times.ts";
import type { RaftNode } from "../../raft/raft-node.ts";
import { portsToBrokers } from "../../security/login/peer-ports.ts";
import { LinkProbe, type LinkProbeOwner, type LinkTarget, ProbeConnection } from "./link-probe.ts";
import { type BrokenLink, LinkTable, peersOf } from "./link-table.ts";
import { OtherHistories } from "./other-histories.ts";

/** Intervals between rounds of probes while all is well, and while a link may be broken, in ms. */
const ROUND_MS = 4000;
const URGENT_ROUND_MS = 400;
/** Time for which a sign of trouble keeps the rounds urgent, in ms. */
const URGENT_MS = 2000;
/** Time for which its links must be broken before a node steps aside, in ms. */
const STEP_ASIDE_MS = 2000;
/** Time for which a link must be broken before it is reported, and before a follower leaves the ISRs for it, in ms. */
const CONFIRMED_MS = 3000;

/** The part of `BrokerService` that `LinkWatch` uses. */
export interface WatchedBroker {
  /** Whether the replication port is meant to be open. */
  readonly isListening: boolean;
  readonly replicas: {
    readonly fetchers: { isFailing(leaderId: number): boolean };
    readonly followers: { onBrokenLinks(brokers: readonly number[], followers: readonly number[]): void };
  };
}

export interface LinkWatchHost {
  readonly raft: RaftNode;
  readonly source: { readonly image: MetadataImage };
  broker(): WatchedBroker | null;
}

/**
 * Finds broken links between running nodes, and makes this node step aside if they are its own. Every node probes the
 * voters' controller ports, and a broker also the other brokers' replication ports. Both the request and the response
 * report the sender's failing probes, so a node also learns who cannot reach it. See
 * docs/development/failure-detection.md.
 */
export class LinkWatch implements TimerTask, LinkProbeOwner {
  readonly otherHistories: OtherHistories = new OtherHistories((id) => this.isPeer(id));
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly host: LinkWatchHost;
  private readonly table = new LinkTable();
  private probes = new Map<string, LinkProbe>();
  private readonly probesByNode = new Map<number, readonly LinkProbe[]>();
  private readonly timeoutsByNode = new Map<number, readonly SetTimeout[]>();
  private timer: Timer | null = null;
  private dueMs = 0;
  private urgentUntilMs = 0;
  /** Whether this broker's broken links have stopped a fetch. That is remembered, because fencing ends those fetches. */
  private hasBlockedFetches = false;
  private logged = "";

  constructor(ports: Ports, config: NodeConfig, host: LinkWatchHost) {
    this.ports = config.isBroker ? portsToBrokers(ports, config) : ports;
    this.config = config;
    this.host = host;
  }

  start(): void {
    this.schedule(URGENT_ROUND_MS);
  }

  stop(): void {
    this.timer?.cancel();
    this.timer = null;
    for (const probe of this.probes.values()) probe.close();
    this.probes.clear();
  }

  /** The broken links between any two nodes that this node hears from. */
  get broken(): BrokenLink[] {
    return this.table.broken(CONFIRMED_MS);
  }

  /** The timeouts that are set on the voters without a broker. */
  get controllerTimeouts(): SetTimeout[] {
    return this.host.raft.voterIds().flatMap((id) => this.timeoutsByNode.get(id) ?? []);
  }

  /** Probes all links more often for a while. */
  hurry(): void {
    const nowMs = awakeMs(this.ports);
    this.urgentUntilMs = nowMs + URGENT_MS;
    if (this.timer !== null && this.dueMs > nowMs + URGENT_ROUND_MS) this.schedule(URGENT_ROUND_MS);
  }

  /** Probes the links to a node thoroughly. */
  suspect(nodeId: number): void {
    for (const probe of this.probesOf(nodeId)) probe.suspect();
    this.hurry();
  }

  /** Tells the voters that this node has another history. Calls `done` when each has responded or failed to. */
  reportOtherHistory(done: () => void): void {
    const { nodeId } = this.config;
    const linkReport = { ...this.ownReport(), hasJoined: false, otherHistories: [nodeId] };
    const targets = this.voterTargets();
    let waiting = targets.length;
    if (waiting === 0) done();
    for (const target of targets) {
      const connection = new ProbeConnection(this.host.raft.ports, nodeId, target, () => {});
      connection.call({ linkReport }, () => {
        connection.close();
        if (--waiting === 0) done();
      });
    }
  }

  ownReport(): LinkReport {
    const { raft } = this.host;
    const { state } = raft.quorum;
    const broker = this.host.broker();
    const failures: LinkReport["failures"][number][] = [];
    for (const { target, isController, failure: reason } of this.probes.values()) {
      // With outdated metadata, every broker that has restarted seems to be another process.
      if (reason === null || (reason === "other-process" && raft.contact.mayBeOutdated)) continue;
      const { nodeId, host, port } = target;
      const blocksFetches = !isController && broker?.replicas.fetchers.isFailing(nodeId) === true;
      failures.push({ nodeId, isController, address: hostPortText(host, port), reason, blocksFetches });
    }
    return {
      clusterId: raft.options.clusterId,
      nodeId: this.config.nodeId,
      isServing: broker?.isListening ?? false,
      hasJoined: raft.isRunning && (state.name === "leader" || (state.name === "follower" && state.hasFetched)),
      otherHistories: this.otherHistories.nodeIds,
      heard: this.table.heard(awakeMs(this.ports)),
      failures,
      timeouts: this.config.isBroker ? [] : setTimeouts(this.config),
    };
  }

  /** Takes the report in another node's request or response. */
  onReport(report: LinkReport): void {
    const { clusterId, nodeId } = report;
    if (clusterId !== this.host.raft.options.clusterId || !this.isPeer(nodeId)) return;
    const nowMs = awakeMs(this.ports);
    // TCP may take long to resume an attempt that began during an outage.
    if (!this.table.isAlive(nodeId, nowMs)) for (const probe of this.silentProbesOf(report)) probe.close();
    this.table.onHeard(report, nowMs);
    this.timeoutsByNode.set(nodeId, report.timeouts);
    this.otherHistories.onReport(report, nowMs);
    if (this.contradicts(report)) this.hurry();
  }

  /** Returns whether one of the two nodes fails to reach a node that the other knows to run. */
  private contradicts(report: LinkReport): boolean {
    const runs = (id: number): boolean => id === this.config.nodeId || this.probesOf(id).some((each) => !each.isSilent);
    if (report.failures.some(({ nodeId }) => runs(nodeId))) return true;
    return [report, ...report.heard].some((each) => this.silentProbesOf(each).length > 0);
  }

  private silentProbesOf({ nodeId, isServing }: Pick<LinkReport, "nodeId" | "isServing">): LinkProbe[] {
    return this.probesOf(nodeId).filter(({ isSilent, isController }) => isSilent && (isController || isServing));
  }

  onProbed({ target, isController }: LinkProbe, report: LinkReport | null): void {
    if (isController) this.host.raft.contact.onVoterRunning(target.nodeId);
    this.onReport(report ?? this.impliedReport(target.nodeId));
  }

  onClosedByPeer({ target, isController }: LinkProbe): void {
    if (isController) this.host.raft.contact.onVoterClosed(target.nodeId);
  }

  onTimer(): void {
    const { raft } = this.host;
    const nowMs = awakeMs(this.ports);
    // A copy of a cluster must not contact the original, so nothing is probed before the node is admitted.
    if (raft.isRunning) {
      this.updateProbes();
      this.judge(nowMs);
      for (const probe of this.probes.values()) probe.send();
    }
    const isUrgent = !this.table.isEmpty || nowMs < this.urgentUntilMs || !raft.hasLeader;
    this.schedule(isUrgent ? URGENT_ROUND_MS : ROUND_MS);
  }

  private schedule(delayMs: number): void {
    this.timer?.cancel();
    this.dueMs = awakeMs(this.ports) + delayMs;
    this.timer = this.ports.timers.schedule(delayMs, this);
  }

  private judge(nowMs: number): void {
    const { table } = this;
    table.onHeard(this.ownReport(), nowMs);
    for (const { from, to } of table.update(nowMs)) for (const id of [from, to]) this.suspect(id);
    this.judgeBroker();
    this.judgeVoter();
    this.logChanges();
  }

  private judgeBroker(): void {
    const { nodeId } = this.config;
    const own = (minMs: number): BrokenLink[] =>
      this.table.broken(minMs).filter(({ from, to, isController }) => !isController && [from, to].includes(nodeId));
    const links = own(STEP_ASIDE_MS);
    this.hasBlockedFetches = links.some(({ blocksFetches }) => blocksFetches || this.hasBlockedFetches);
    const brokers = this.hasBlockedFetches ? peersOf(nodeId, links).filter((id) => this.isUnfenced(id)) : [];
    // If this broker is at fault, it must be fenced before it removes a healthy follower.
    const waitMs = peersOf(nodeId, own(0)).length > 1 ? 2 * CONFIRMED_MS : CONFIRMED_MS;
    const followers = own(waitMs).flatMap(({ from, blocksFetches }) => (blocksFetches && from !== nodeId ? from : []));
    this.host.broker()?.replicas.followers.onBrokenLinks(brokers, followers);
  }

  /** A voter is unreachable if none of the voters that it reaches can reach it. */
  private judgeVoter(): void {
    const inbound = this.table
      .broken(STEP_ASIDE_MS)
      .filter((each) => each.isController && each.to === this.config.nodeId);
    const reached = [...this.probes.values()].filter(({ isController, isSilent }) => isController && !isSilent);
    const voterIds = reached.map(({ target }) => target.nodeId);
    const isUnreachable = voterIds.every((id) => inbound.some(({ from }) => from === id));
    this.host.raft.relayPolls.setVoters(isUnreachable ? voterIds : []);
  }

  private logChanges(): void {
    const own = this.broken.filter(({ from, to }) => [from, to].includes(this.config.nodeId));
    const links = own.map(({ from, to, address, reason }) => `${from} to ${to} at ${address} (${reason})`).sort();
    if (links.join() === this.logged) return;
    this.logged = links.join();
    if (links.length > 0)
      this.ports.logger.warn("Links between running nodes are broken.", { links: links.join(", ") });
    else this.ports.logger.info("This node no longer has a broken link with a running node.");
  }

  private updateProbes(): void {
    const before = this.probes;
    this.probes = new Map();
    this.probesByNode.clear();
    const add = (ports: Ports, target: LinkTarget): void => {
      const key = `${target.nodeId} ${target.host} ${target.port} ${target.incarnationId}`;
      const probe = before.get(key) ?? new LinkProbe(ports, this.config.nodeId, target, this);
      this.probes.set(key, probe);
      this.probesByNode.set(target.nodeId, [...this.probesOf(target.nodeId), probe]);
    };
    for (const target of this.voterTargets()) add(this.host.raft.ports, target);
    for (const target of this.brokerTargets()) add(this.ports, target);
    for (const [key, probe] of before) if (!this.probes.has(key)) probe.close();
  }

  private voterTargets(): LinkTarget[] {
    const { history, peers } = this.host.raft;
    return history.voters.voters.flatMap(({ id: nodeId, endpoints }) => {
      const endpoint = nodeId === this.config.nodeId ? null : peers.endpointOf(endpoints);
      return endpoint === null ? [] : { ...endpoint, nodeId, incarnationId: ZERO_UUID };
    });
  }

  /** Returns none before this broker serves, because its metadata may have outdated addresses until then. */
  private brokerTargets(): LinkTarget[] {
    if (this.host.broker()?.isListening !== true) return [];
    return [...this.host.source.image.cluster.brokers.values()].flatMap(({ id: nodeId, listeners, incarnationId }) => {
      const endpoint = listeners.get(this.config.interBrokerListenerName);
      const isTarget = endpoint !== undefined && nodeId !== this.config.nodeId && incarnationId !== ZERO_UUID;
      return isTarget ? { ...endpoint, nodeId, incarnationId } : [];
    });
  }

  /** Returns what is known about a running node that sends no report. */
  private impliedReport(nodeId: number): LinkReport {
    const { clusterId } = this.host.raft.options;
    const isServing = this.isUnfenced(nodeId);
    return {
      clusterId,
      nodeId,
      isServing,
      hasJoined: isServing,
      otherHistories: [],
      heard: [],
      failures: [],
      timeouts: [],
    };
  }

  private probesOf(nodeId: number): readonly LinkProbe[] {
    return this.probesByNode.get(nodeId) ?? [];
  }

  private isPeer(nodeId: number): boolean {
    const { raft, source } = this.host;
    return nodeId !== raft.nodeId && (raft.voterIds().includes(nodeId) || source.image.cluster.brokers.has(nodeId));
  }

  private isUnfenced(nodeId: number): boolean {
    return this.host.source.image.cluster.brokers.get(nodeId)?.fenced === false;
  }
}
