import type { MetadataImage } from "../../core/metadata/image.ts";
import type { VoterSet } from "../../core/raft/voters/voter-set.ts";
import { METADATA_FOLDER } from "../data-directories.ts";
import type { Inode } from "../disk/inode.ts";
import type { ScenarioCluster } from "../scenario-cluster.ts";
import type { SimNode } from "../sim-node.ts";
import { PartitionChecker } from "./partition-checker.ts";
import type { RaftProbe } from "./probes.ts";
import { Violation } from "./violation.ts";
import { VoterSets } from "./voter-sets.ts";

const QUORUM_STATE = `${METADATA_FOLDER}/quorum-state`;

/**
 * Checks the metadata quorum: votes, leaders, the log, and the images built from the log
 * (invariants 25 to 28).
 */
export class MetadataChecker {
  readonly log = new PartitionChecker("__cluster_metadata-0");
  readonly voters: VoterSets;
  private readonly world: ScenarioCluster;
  private readonly leaders = new Map<number, number>();
  private latestLeaderEpoch = 0;
  private readonly lastStates: { epoch: number; isLeader: boolean; highWatermark: number; leaderId: number | null }[];
  private readonly storedVotes: { epoch: number; votedId: number }[];
  /** Candidate that got each vote, by voter and epoch. Unlike a disk, this map forgets nothing. */
  private readonly grantedVotes = new Map<string, number>();
  /** End of the records that each node had fsynced when its log was damaged; −1 while it is whole. */
  private readonly endsBeforeDamage: number[];
  private readonly lastRenameCounts: number[];
  private readonly lastQuorumStateFiles: (Inode | null)[];
  private readonly deletedTopics = new Map<string, number>();
  private readonly liveTopics = new Map<string, number>();
  private readonly probes: (RaftProbe | null)[];

  constructor(world: ScenarioCluster) {
    this.world = world;
    this.voters = new VoterSets(world.scenario.growth === undefined ? world.nodes.map(({ id }) => id) : [1]);
    this.lastStates = world.nodes.map(() => ({ epoch: 0, isLeader: false, highWatermark: 0, leaderId: null }));
    this.storedVotes = world.nodes.map(() => ({ epoch: 0, votedId: -1 }));
    this.endsBeforeDamage = world.nodes.map(() => -1);
    this.lastRenameCounts = world.nodes.map(() => 0);
    this.lastQuorumStateFiles = world.nodes.map(() => null);
    this.probes = world.nodes.map(() => null);
  }

  /** The committed voters, and those of each later change that may yet be committed. */
  get currentVoters(): (readonly number[])[] {
    return this.voterSets.map((set) => set?.ids ?? this.voters.initial);
  }

  private get voterSets(): (VoterSet | null)[] {
    return this.voters.inEffect(this.log.truth, this.log.trueHighWatermark);
  }

  /** Returns the id of a running node's metadata directory; otherwise null. */
  directoryOf(id: number): string | null {
    return this.probes[id - 1]?.quorum.local.directoryId ?? null;
  }

  /** Returns the directory with which the committed voters of a dynamic quorum list a node; otherwise null. */
  listedDirectoryOf(id: number): string | null {
    return this.voterSets[0]?.find(id)?.directoryId ?? null;
  }

  /** Returns whether the node may count as a voter with a disk that it no longer has. */
  hasOutdatedEntry(id: number): boolean {
    const own = this.directoryOf(id);
    return this.voterSets.some((set) => (set?.find(id)?.directoryId ?? own) !== own);
  }

  inspect(node: SimNode, raft: RaftProbe): void {
    this.probes[node.index] = raft;
    const last = this.lastStates[node.index];
    if (node.disk.renames !== this.lastRenameCounts[node.index]) this.checkQuorumStateFile(node);
    if (raft.epoch < last.epoch) {
      throw new Violation(25, `the raft epoch of node ${node.id} went back from ${last.epoch} to ${raft.epoch}`);
    }
    const log = raft.log;
    // A truncation during which the log failed is not reported, so the shadow log is longer.
    if (log !== null && !log.failure) {
      const shadow = this.log.shadow(node.id);
      if (shadow.end !== log.appendEndOffset) {
        this.log.fail(12, `node ${node.id}'s log ends at ${log.appendEndOffset}, but its appends end at ${shadow.end}`);
      }
      shadow.written = log.logEndOffset;
      shadow.onFlushed(log.durableOffset);
      if (log.logStartOffset > shadow.start && this.endsBeforeDamage[node.index] < 0)
        this.checkSnapshot(node, log.logStartOffset);
      shadow.start = log.logStartOffset;
    }
    if (raft.isLeader && (!last.isLeader || last.epoch !== raft.epoch)) this.onLeader(node, raft);
    if (raft.highWatermark > last.highWatermark) this.onHighWatermark(node, raft);
    else if (raft.highWatermark < last.highWatermark && raft.highWatermark > 0) {
      throw new Violation(
        26,
        `the quorum's high watermark on node ${node.id} went back from ${last.highWatermark} to ${raft.highWatermark}`,
      );
    }
    last.epoch = raft.epoch;
    last.isLeader = raft.isLeader;
    last.leaderId = raft.leaderId;
    if (raft.highWatermark > last.highWatermark) last.highWatermark = raft.highWatermark;
  }

  /**
   * Checks invariant 27: records missing from the log must be in a snapshot that ends at or after
   * the log start offset.
   */
  private checkSnapshot(node: SimNode, start: number): void {
    for (const [path] of node.disk.filesBelow(METADATA_FOLDER)) {
      const found = /\/(\d{20})-\d{10}\.checkpoint$/.exec(path);
      if (found !== null && Number(found[1]) >= start) {
        this.world.count("metadata log begins at a snapshot");
        return;
      }
    }
    throw new Violation(27, `node ${node.id}'s metadata log starts at ${start}, but there is no snapshot`);
  }

  private onLeader(node: SimNode, raft: RaftProbe): void {
    this.world.count("quorum leader elected");
    const other = this.leaders.get(raft.epoch);
    if (other !== undefined && other !== node.id) {
      throw new Violation(26, `nodes ${other} and ${node.id} both lead the quorum in epoch ${raft.epoch}`);
    }
    this.leaders.set(raft.epoch, node.id);
    if (raft.epoch < this.latestLeaderEpoch) return; // A newer leader was already elected.
    this.latestLeaderEpoch = raft.epoch;
    const shadow = this.log.shadow(node.id);
    if (shadow.end < this.log.trueHighWatermark) {
      throw new Violation(
        26,
        `node ${node.id} leads quorum epoch ${raft.epoch} with end ${shadow.end}, below the committed ${this.log.trueHighWatermark}`,
      );
    }
    this.runLogCheck(() => this.log.onLeader(node.id, raft.epoch));
  }

  private onHighWatermark(node: SimNode, raft: RaftProbe): void {
    const to = raft.highWatermark;
    const shadow = this.log.shadow(node.id);
    if (to <= this.log.trueHighWatermark) {
      // A node starts at its snapshot, and replaces a damaged log without reading it. It must have noticed the fault.
      const isReplaced = this.endsBeforeDamage[node.index] >= 0 && raft.log?.damage != null;
      if (isReplaced && this.lastStates[node.index].highWatermark <= 0) return;
      this.runLogCheck(() =>
        this.log.onFollowerHighWatermark(node.id, Math.max(0, this.lastStates[node.index].highWatermark), to),
      );
      return;
    }
    // A leader resigns in the same turn in which it commits its own removal from the voters.
    const last = this.lastStates[node.index];
    if (!raft.isLeader && !(last.isLeader && last.epoch === raft.epoch)) {
      throw new Violation(
        26,
        `node ${node.id} follows with quorum high watermark ${to}, but only ${this.log.trueHighWatermark} is committed`,
      );
    }
    if (to > shadow.end)
      throw new Violation(26, `quorum leader ${node.id} has high watermark ${to} beyond its end ${shadow.end}`);
    // The leader may count a report that a voter sent before its log was damaged.
    const holders = this.world.nodes
      .map(({ id }) => id)
      .filter((id) => Math.max(this.log.shadow(id).flushed, this.endsBeforeDamage[id - 1]) >= to);
    const hasMajority = (voters: readonly number[]): boolean =>
      voters.filter((id) => holders.includes(id)).length * 2 > voters.length;
    if (!this.voters.deciding(to, shadow, this.log.truth).some(hasMajority)) {
      throw new Violation(
        26,
        `quorum leader ${node.id} of epoch ${raft.epoch} committed ${to}, which only the nodes [${holders}] have fsynced`,
      );
    }
    const wasSmall = this.world.scenario.growth !== undefined && this.currentVoters[0].length < 3;
    this.log.commit(shadow, to);
    if (wasSmall && this.currentVoters[0].length >= 3) this.world.count("quorum grew to three voters");
  }

  /** Runs a check on the metadata log and attributes any violation to invariant 26. */
  private runLogCheck(check: () => void): void {
    try {
      check();
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      throw new Violation(26, error.message);
    }
  }

  /**
   * Checks the quorum-state file. The stored epoch must never decrease, and the vote within an
   * epoch must never change.
   */
  private checkQuorumStateFile(node: SimNode): void {
    this.lastRenameCounts[node.index] = node.disk.renames;
    const inode = node.disk.find(QUORUM_STATE);
    // Each write replaces the file, so an unchanged inode means unchanged contents.
    if (inode === null || inode.isDirectory || inode === this.lastQuorumStateFiles[node.index]) return;
    this.lastQuorumStateFiles[node.index] = inode;
    const text = String.fromCharCode(...inode.contents());
    const state = JSON.parse(text) as { leaderEpoch: number; votedId?: number };
    const before = this.storedVotes[node.index];
    const votedId = state.votedId ?? -1;
    if (state.leaderEpoch < before.epoch) {
      throw new Violation(25, `node ${node.id} stored quorum epoch ${state.leaderEpoch} after ${before.epoch}`);
    }
    if (state.leaderEpoch === before.epoch && before.votedId >= 0 && votedId >= 0 && votedId !== before.votedId) {
      throw new Violation(
        25,
        `node ${node.id} voted for ${before.votedId} and for ${votedId} in epoch ${before.epoch}`,
      );
    }
    if (state.leaderEpoch > before.epoch) before.votedId = -1;
    before.epoch = state.leaderEpoch;
    if (votedId >= 0) before.votedId = votedId;
  }

  /** Called when a node grants its vote in a response. Checks that the vote is on disk. */
  onVoteGranted(node: SimNode, epoch: number, candidate: number, wasStoredAtStart: boolean): void {
    this.world.count("vote granted");
    const earlier = this.grantedVotes.get(`${node.id}/${epoch}`);
    this.grantedVotes.set(`${node.id}/${epoch}`, candidate);
    if (earlier !== undefined && earlier !== candidate) {
      throw new Violation(25, `node ${node.id} granted its vote of epoch ${epoch} to ${earlier} and to ${candidate}`);
    }
    // A running voter may repeat a vote that it stored before its file was damaged.
    const stored = this.storedVotes[node.index];
    this.checkQuorumStateFile(node);
    if (wasStoredAtStart || (node.damaged && stored.epoch === 0)) return;
    if (stored.epoch < epoch || (stored.epoch === epoch && stored.votedId !== candidate)) {
      throw new Violation(
        25,
        `node ${node.id} granted its vote of epoch ${epoch} to ${candidate}, but its disk has epoch ${stored.epoch} and vote ${stored.votedId}`,
      );
    }
  }

  onImage(node: SimNode, image: MetadataImage): void {
    if (image.offset >= this.log.trueHighWatermark) {
      throw new Violation(
        28,
        `node ${node.id} has an image at offset ${image.offset}, but only ${this.log.trueHighWatermark} is committed`,
      );
    }
    for (const id of image.topics.byId.keys()) {
      const deletedAt = this.deletedTopics.get(id);
      if (deletedAt !== undefined && image.offset >= deletedAt) {
        throw new Violation(
          28,
          `topic id ${id}, deleted at offset ${deletedAt}, is in the image of node ${node.id} at ${image.offset}`,
        );
      }
      const seenAt = this.liveTopics.get(id);
      if (seenAt === undefined || seenAt < image.offset) this.liveTopics.set(id, image.offset);
    }
    for (const [id, seenAt] of this.liveTopics) {
      if (image.offset > seenAt && !image.topics.byId.has(id)) {
        this.deletedTopics.set(id, image.offset);
        this.liveTopics.delete(id);
      }
    }
  }

  onStopped(node: SimNode): void {
    const { id, index } = node;
    this.probes[index] = null;
    // Until the node has recovered, each start forgets what it had fsynced, but the leader does not.
    if (this.endsBeforeDamage[index] >= 0)
      this.endsBeforeDamage[index] = Math.max(this.endsBeforeDamage[index], this.log.shadow(id).flushed);
    const last = this.lastStates[node.index];
    last.epoch = 0;
    last.isLeader = false;
    last.highWatermark = 0;
    last.leaderId = null;
  }

  /** Called when a fault has changed files or folders on the node's disk. */
  onDamaged(node: SimNode, paths: readonly string[]): void {
    const { id, index } = node;
    if (paths.some((path) => path.startsWith(METADATA_FOLDER) || METADATA_FOLDER.startsWith(path))) {
      this.endsBeforeDamage[index] = Math.max(this.endsBeforeDamage[index], this.log.shadow(id).flushed);
    }
    if (paths.some((path) => QUORUM_STATE.startsWith(path))) {
      const file = node.disk.find(QUORUM_STATE);
      this.lastQuorumStateFiles[index] = file === null || file.isDirectory ? null : file;
      this.storedVotes[index] = { epoch: 0, votedId: -1 };
    }
  }

  onRecovered(node: SimNode): void {
    this.endsBeforeDamage[node.index] = -1;
  }

  sweep(): void {
    this.runLogCheck(() => this.log.checkExistence());
  }

  /**
   * Returns whether all other voters have all committed records and agree on the leader, so that
   * nothing depends on the node's log or vote. The node's own synced records count as committed,
   * because the node may already have reported them.
   */
  othersHaveEverything(node: SimNode): boolean {
    const needed = Math.max(this.log.trueHighWatermark, this.log.shadow(node.id).flushed);
    let epoch = -1;
    for (const each of this.world.nodes) {
      if (each === node) continue;
      const probe = this.probes[each.index];
      if (probe === null || probe.leaderId === null) return false;
      if (epoch >= 0 && probe.epoch !== epoch) return false;
      epoch = probe.epoch;
      if (this.log.shadow(each.id).flushed < needed) return false;
    }
    return true;
  }
}
