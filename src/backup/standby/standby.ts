import { BACKUP_INTERVAL, BACKUP_TIME, NO_MOMENT } from "../../core/base/backup-time.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { ConfigResource } from "../../core/metadata/image.ts";
import { imageFromSnapshot } from "../../core/metadata/snapshot.ts";
import type { Disk, Ports } from "../../core/ports/index.ts";
import type { MetadataRecord } from "../../core/protocol/metadata-records.ts";
import { decodeBootstrap } from "../../core/server/bootstrap-file.ts";
import type { InitialVoters } from "../../core/server/format.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { NewCluster, type NewNode } from "../new-cluster.ts";
import { Damage } from "../repository.ts";
import { standbyFileOf } from "../restore.ts";
import { restoredRecords } from "../restored-records.ts";
import { type Foundation, foundationOf, Moment } from "../rounds/moment.ts";
import { type EndMark, positionIn, type Round, type Stored, seal, unseal } from "../rounds/round.ts";
import type { RoundStore } from "../rounds/round-store.ts";
import type { Restrict } from "../staging/disk-steps.ts";
import type { LogState } from "../staging/staged-log.ts";
import { directoriesOf, type NodeLayout, publish, StagedNode, stagingOf } from "../staging/staged-node.ts";

/** Time between two syncs, in ms. After a crash, the rounds of this time are read again. */
const SAVE_MS = 20_000;

/** A stopped node, and the backup that it follows. */
export interface Site extends Pick<NewNode, "isBroker" | "config" | "extraBroker"> {
  readonly ports: Ports;
  readonly layout: NodeLayout;
  readonly rounds: RoundStore;
  readonly restrict: Restrict;
  onProgress?(bytes: number, timeMs?: number): void;
  /** Called with the cluster that would result, whenever that has been judged. */
  onCluster?(cluster: NewCluster): void;
}

/** Returns the cluster that would result from a site and the saved metadata. */
export function clusterOf(site: Site, image: MetadataImage, initialVoters: InitialVoters | null = null): NewCluster {
  const cluster = new NewCluster(image, { ...site, nodeId: site.layout.nodeId, initialVoters });
  site.onCluster?.(cluster);
  return cluster;
}

/** Reads what a round refers to. Damage to a round that has been applied must not prevent a promotion. */
export function foundationFor(
  { rounds }: Site,
  reached: SavedState["reached"],
  round: Stored<Round>,
  known?: Foundation,
): Promise<Foundation> {
  const { metadata } = reached?.metadata.sha256 === round.metadata.sha256 ? reached : round;
  return foundationOf(rounds, { ...round, metadata }, known);
}

interface SavedState {
  readonly version: 1;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly directories: readonly string[];
  /** The last round that all logs have reached, with its whole metadata; null before the first. */
  readonly reached: Pick<Stored<Round>, "generation" | "number" | "takenAt" | "flaw" | "hash" | "metadata"> | null;
  /** Whether the files are those of a promoted node, and only have to be moved. */
  readonly isFinished: boolean;
  readonly logs: readonly LogState[];
}

/** Returns what a node has saved; null if it has never followed. Throws a `Failure` if it has followed something else. */
export function savedStateOf({ ports: { disk }, layout, rounds: { repository } }: Site): SavedState | null {
  const path = standbyFileOf(layout.logDirs[0]);
  if (!disk.exists(path)) return null;
  const state = unseal<SavedState>(disk.readFile(path), ({ version }) => version === 1);
  const advice = "To start over, empty the node's directories.";
  if (state === null) throw new Failure(`${path} is damaged, or from a newer release.`, advice);
  if (state.clusterId !== repository.clusterId) {
    const text = `${repository.store.location} has the backup of the cluster ${repository.clusterId}, but this standby follows ${state.clusterId}.`;
    throw new Failure(text, "Name the backup location that it has followed.", ExitCode.usage);
  }
  const describe = (nodeId: number, directories: readonly string[]): string =>
    `node ${nodeId} in ${directories.join(", ")}`;
  const [was, is] = [describe(state.nodeId, state.directories), describe(layout.nodeId, directoriesOf(layout))];
  if (was !== is)
    throw new Failure(`This standby was ${was}, but is now ${is}.`, "Give it its old id and paths.", ExitCode.usage);
  return { ...state, reached: state.reached && { ...state.reached, generation: state.reached.generation ?? "" } };
}

/** A restore that can be continued, to later moments and after a crash. The caller locks the directories. */
export class Standby {
  readonly node: StagedNode;
  reached: SavedState["reached"];
  /** Called with the metadata of a round before its records are copied. */
  onImage: (image: MetadataImage) => void = () => undefined;
  private readonly site: Site;
  private readonly disk: Disk;
  private known: Foundation | undefined;
  private saveDueMs = 0;
  private isSaved = false;

  private constructor(site: Site, node: StagedNode, reached: SavedState["reached"]) {
    this.site = site;
    this.disk = site.ports.disk;
    this.node = node;
    this.reached = reached;
    node.onWritten = () => {
      this.isSaved = false;
      return this.saveIfDue();
    };
  }

  static async open(site: Site): Promise<Standby> {
    const state = savedStateOf(site);
    if (state?.isFinished)
      throw new Failure("The promotion of this node was interrupted.", "Repeat `holdfast backup promote`.");
    const standby = new Standby(
      site,
      await StagedNode.open(site.ports, site.layout, state?.logs),
      state?.reached ?? null,
    );
    for (const directory of directoriesOf(site.layout)) site.restrict(stagingOf(directory), true);
    standby.saveDueMs = site.ports.clock.monotonicMs() + SAVE_MS;
    if (state === null) await standby.save();
    return standby;
  }

  /** Returns the metadata of the round that was reached; null before the first. */
  reachedImage(): MetadataImage | null {
    const base64 = this.reached?.metadata.base64;
    if (base64 === undefined) return null;
    const records = decodeBootstrap(new Uint8Array(Buffer.from(base64, "base64")), this.site.ports);
    return imageFromSnapshot(records, 0, 0);
  }

  /** Brings the logs to a round, which may also be an earlier one. */
  async advance(round: Stored<Round>): Promise<Moment> {
    const { rounds, onProgress = null } = this.site;
    this.known = await foundationFor(this.site, this.reached, round, this.known);
    this.onImage(this.known.image);
    const { metadata } = this.known.round;
    if (await this.isForked(round)) this.node.forgetRounds();
    const moment = await Moment.of(rounds, this.known);
    moment.onProgress = onProgress;
    await this.node.advance(moment);
    const { generation, number, takenAt, flaw, hash } = round;
    this.reached = { generation, number, takenAt, flaw, hash, metadata: { ...metadata, base64: this.known.base64 } };
    this.isSaved = false;
    return moment;
  }

  /** Returns whether this standby may have applied rounds that are not among a round's predecessors. */
  private async isForked(round: Stored<Round>): Promise<boolean> {
    const { reached } = this;
    if (reached === null || reached.hash === round.hash || reached.hash === round.previous) return false;
    const next = await this.site.rounds.find(positionIn(round.chain, reached.number + 1));
    return next instanceof Damage || next.previous !== reached.hash;
  }

  async saveIfDue(): Promise<void> {
    if (!this.isSaved && this.site.ports.clock.monotonicMs() >= this.saveDueMs) await this.save();
  }

  async save(isFinished = false): Promise<LogState[]> {
    const { layout, rounds, ports } = this.site;
    const owner = { clusterId: rounds.repository.clusterId, nodeId: layout.nodeId, directories: directoriesOf(layout) };
    const state = { version: 1, ...owner, reached: this.reached, isFinished } as const;
    // Other logs are written meanwhile, and must not start a second save.
    [this.saveDueMs, this.isSaved] = [Number.POSITIVE_INFINITY, true];
    const saved = await this.node.sync((logs) =>
      this.disk.writeFileAtomicallySync(
        standbyFileOf(layout.logDirs[0]),
        seal({ ...state, logs } satisfies SavedState),
      ),
    );
    this.saveDueMs = ports.clock.monotonicMs() + SAVE_MS;
    return saved;
  }

  /** Turns the logs into a node of the cluster that an end mark names. */
  async promote(
    mark: EndMark,
    initialVoters: InitialVoters | null,
    users: readonly MetadataRecord[] = [],
  ): Promise<void> {
    const { rounds, layout, restrict } = this.site;
    const promoted = await rounds.promoted(mark);
    const moment = await this.advance({ ...promoted, restoredClusterId: mark.restoredClusterId });
    const accepted = clusterOf(this.site, moment.image, initialVoters).acceptedLosses;
    const records = [...restoredRecords(moment.image), ...lastReportOf(promoted), ...users];
    await this.node.finish(moment, records, initialVoters, { accepted });
    await publish(this.disk, layout, await this.save(true), restrict);
  }
}

/** The last complete moment is the new cluster's last backup, so the alert follows unless a new one is started. */
export function lastReportOf({ takenAt, flaw, chain, intervalMs }: Round): MetadataRecord[] {
  const timeMs = flaw === null ? takenAt : (chain.spans.findLast(({ isComplete }) => isComplete)?.to ?? NO_MOMENT);
  return Object.entries({ [BACKUP_TIME]: timeMs, [BACKUP_INTERVAL]: intervalMs }).map(([name, value]) => ({
    kind: "ConfigRecord",
    version: 0,
    value: { resourceType: ConfigResource.broker, resourceName: "", name, value: String(value) },
  }));
}
