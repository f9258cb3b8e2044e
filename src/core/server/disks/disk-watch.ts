import type { NodeConfig } from "../../config/node-config.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import type { RaftNode } from "../../raft/raft-node.ts";
import type { DiskOperation } from "../../storage/files/forwarding-disk.ts";
import { DiskProbe, NO_LATENCY, PROBE_TIMEOUT_MS } from "./disk-probe.ts";
import { PeerDisks } from "./peer-disks.ts";
import type { SlowOperation, TimedDisk } from "./timed-disk.ts";

const ROUND_MS = PROBE_TIMEOUT_MS;
/** Number of consecutive rounds that must agree before the node steps aside, or first returns. */
const ROUNDS = 3;
/** The number of rounds before a return doubles with each relapse, up to this limit. */
const MAX_RETURN_ROUNDS = 48;
/** Time after a return in which more trouble counts as a relapse, in ms. */
const RELAPSE_MS = 600_000;
/** Time after which a pending operation counts as hung, in ms. */
const HUNG_MS = 3000;

export interface DiskTrouble {
  readonly directory: string;
  readonly operation: DiskOperation;
  readonly kind: "hung" | "slow";
  readonly latencyMs: number;
}

export interface DiskWatchHost {
  readonly raft: RaftNode;
  readonly source: { readonly image: MetadataImage };
  /** Returns the directories that have not failed. */
  directories(): readonly string[];
  /** Called when `isAside` has changed. */
  onAsideChanged(): void;
}

/**
 * Makes a node step aside while its disk hangs, or is far slower than its peers'
 * (docs/development/failure-detection.md). A slow operation starts rounds, in each of which this node and its peers
 * probe their disks.
 */
export class DiskWatch implements TimerTask {
  /** What is wrong with a disk, even if the node cannot step aside; null if nothing is. */
  trouble: DiskTrouble | null = null;
  /** Whether the broker asks to be fenced, which takes its leaderships and its places in the ISRs. */
  isAside = false;
  private readonly probe: DiskProbe;
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly disk: TimedDisk;
  private readonly host: DiskWatchHost;
  private readonly peers: PeerDisks;
  private readonly slowMs: number;
  private timer: Timer | null = null;
  /** Duration of the slowest operation in the last round, in ms; 0 if none was slow. */
  private worstMs = 0;
  /** Numbers of consecutive rounds in which the peers' disks were far faster, and in which they were not. */
  private behindRounds = 0;
  private levelRounds = 0;
  private returnRounds: number = ROUNDS;
  private returnedMs: number = Number.NEGATIVE_INFINITY;

  constructor(ports: Ports, config: NodeConfig, disk: TimedDisk, host: DiskWatchHost) {
    this.ports = ports;
    this.config = config;
    this.disk = disk;
    this.host = host;
    this.slowMs = config.number("holdfast.disk.slow.ms");
    this.probe = new DiskProbe(ports, () => host.directories());
    this.peers = new PeerDisks(ports, config);
  }

  start(): void {
    this.disk.onStarted = () => this.checkWhenSlow(0);
    this.disk.onStarted();
  }

  /** Schedules a check for the moment at which an operation that has run for `ageMs` becomes slow. */
  private checkWhenSlow(ageMs: number): void {
    this.timer ??= this.ports.timers.schedule(Math.min(Math.max(1, Math.ceil(this.slowMs - ageMs)), ROUND_MS), this);
  }

  stop(): void {
    this.disk.onStarted = () => {};
    this.timer?.cancel();
    this.timer = null;
    this.probe.stop();
    this.peers.close();
  }

  /**
   * Tells a peer how long this node's disks take, in ms, or `NO_LATENCY`. Real work counts too,
   * because the same log may be slow on every node while the probes are fast.
   */
  measure(done: (latencyMs: number) => void): void {
    this.probe.run((latencyMs) =>
      done(latencyMs === NO_LATENCY || this.isAside ? NO_LATENCY : Math.max(latencyMs, this.worstMs)),
    );
  }

  onTimer(): void {
    this.timer = null;
    const slow = this.disk.takeSlow();
    this.judge(this.worstOf(slow));
    if (slow.length > 0 || this.isAside) {
      this.timer = this.ports.timers.schedule(ROUND_MS, this);
      // The disk times this probe like any other operation.
      this.probe.run(() => {});
      this.peers.ask(this.host.source.image, this.host.raft);
    } else {
      this.peers.close();
      const ageMs = this.disk.oldestPendingMs;
      if (ageMs !== null) this.checkWhenSlow(ageMs);
    }
  }

  private worstOf(slow: readonly SlowOperation[]): DiskTrouble | null {
    let worst: SlowOperation | null = null;
    for (const each of slow) if (!each.isExcused && each.latencyMs > (worst?.latencyMs ?? 0)) worst = each;
    if (worst === null) return null;
    const { path, operation, isPending } = worst;
    const latencyMs = Math.round(worst.latencyMs);
    const { logDirs, metadataLogDir } = this.config;
    const directory = [...logDirs, metadataLogDir].find((each) => path.startsWith(`${each}/`)) ?? path;
    // An operation that ends a hang does not make the disk a slow one.
    const isHung = latencyMs >= HUNG_MS && (isPending || (this.isAside && this.trouble?.kind === "hung"));
    return { directory, operation, kind: isHung ? "hung" : "slow", latencyMs };
  }

  private judge(worst: DiskTrouble | null): void {
    this.worstMs = worst?.latencyMs ?? 0;
    const isBehind = worst !== null && this.peers.areFasterThan(worst.latencyMs);
    this.behindRounds = isBehind ? this.behindRounds + 1 : 0;
    this.levelRounds = isBehind ? 0 : this.levelRounds + 1;
    const isConfirmed = this.behindRounds >= ROUNDS;
    if (isConfirmed) this.host.raft.resign();
    if (worst !== null && isConfirmed && !this.isAside && (worst.kind === "hung" || !this.isIndispensable()))
      this.stepAside(worst);
    else if (this.isAside && this.levelRounds >= this.returnRounds) this.comeBack();
    if (this.isAside) this.trouble = worst ?? this.trouble;
    else this.report(isConfirmed || worst?.kind === "hung" ? worst : null);
  }

  private stepAside(trouble: DiskTrouble): void {
    const isRelapse = this.ports.clock.monotonicMs() - this.returnedMs < RELAPSE_MS;
    this.returnRounds = isRelapse ? Math.min(2 * this.returnRounds, MAX_RETURN_ROUNDS) : ROUNDS;
    this.isAside = true;
    const message = `${problemOf(trouble)}, so this node gives up its leaderships until the disk recovers.`;
    this.ports.logger.error(message, { ...trouble });
    this.host.onAsideChanged();
  }

  private comeBack(): void {
    this.isAside = false;
    this.trouble = null;
    this.returnedMs = this.ports.clock.monotonicMs();
    this.ports.logger.info("This node returns to service, because its disk is no longer far behind the peers' disks.");
    this.host.onAsideChanged();
  }

  private report(trouble: DiskTrouble | null): void {
    if (trouble !== null && this.trouble === null) {
      const message = `${problemOf(trouble)}, but the other nodes cannot take over this node's work.`;
      this.ports.logger.error(message, { ...trouble });
    } else if (trouble === null && this.trouble !== null) this.ports.logger.info("The disk has recovered.");
    this.trouble = trouble;
  }

  /** Returns whether a partition would refuse writes without this broker. Slow writes are better than none. */
  private isIndispensable(): boolean {
    const { image } = this.host.source;
    const configs = new ImageConfigs(this.config);
    return [...image.topics.byId.values()].some(({ name, partitions }) => {
      const { minInsyncReplicas } = configs.valuesOf(name, image);
      return partitions.some(({ isr }) => isr.includes(this.config.nodeId) && isr.length <= minInsyncReplicas);
    });
  }
}

function problemOf({ kind }: DiskTrouble): string {
  return kind === "hung" ? "A disk hangs" : "A disk is far slower than the peers' disks";
}
