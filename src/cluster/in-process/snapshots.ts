import { pause } from "../../admin/readiness.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import { MetadataFloors } from "../../core/metadata/restored-metadata.ts";
import { electPreferredLeaders } from "../../core/server/test-hooks.ts";
import { adoptCopy } from "../../core/storage/directories/previous-run.ts";
import type { MemoryDisk } from "../../runtime/disk/memory-disk.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { setImmediate } from "../../runtime/time/real-time.ts";
import { placementOf } from "../placement.ts";
import { requireSnapshotProtection } from "../security/copied-security.ts";
import { type ClusterSnapshot, memoryDirectoryOf, restoredDisks } from "../snapshots/cluster-snapshot.ts";
import type { ClusterParts } from "./cluster-parts.ts";
import {
  groupMembers,
  hasDisplacedLeaders,
  hasOutOfSyncReplicas,
  latestImage,
  removeAllMembers,
} from "./restored-brokers.ts";
import { POLL_MS, pollWhile, withTimeout } from "./work-limit.ts";

/** Returns a point-in-time snapshot of all brokers, without stopping them. */
export async function takeSnapshot(parts: ClusterParts): Promise<ClusterSnapshot> {
  const { plan, disks, shared, brokers } = parts;
  const { clusterId, properties, security = null } = plan;
  parts.powerLosses.requireAllStarted();
  if (disks === null) {
    const { snapshotFromFiles } = await import("../snapshots/stored-cluster.ts");
    parts.requireNotStopped();
    // All files are read within one task of the event loop, so the brokers cannot acknowledge
    // anything in the meantime.
    const directories = plan.brokers.map(({ dataDir }) => dataDir);
    const { clock } = shared;
    const time = { takenAt: clock.wallMs(), skips: clock.skips };
    const stored = snapshotFromFiles({ ...time, clusterId, properties, directories });
    return { ...stored, security };
  }
  // Checkpoint first, because each restore must verify all records after the last checkpoint. The
  // first round saves the logs' indexes and epochs, and the second round records that they have
  // been saved.
  for (let round = 0; round < 2; round++) {
    for (const broker of brokers) broker.checkpointNow();
    await pause(POLL_MS);
    await new Promise((resolve) => setImmediate(resolve));
  }
  parts.requireNotStopped();
  const image = latestImage(brokers);
  if (image === null) throw new Failure("No broker has run yet.", "Start one.", ExitCode.notReady);
  return {
    clusterId,
    properties,
    security,
    takenAt: shared.clock.wallMs(),
    skips: shared.clock.skips,
    disks: disks.map((disk) => disk.snapshot()),
    brokerIds: plan.brokers.map(({ id }) => id),
    image: parts.clients.topics.withoutProvisional(image),
  };
}

/** Restores snapshots, and remembers what must outlast a restore. */
export class Restorer {
  private readonly parts: ClusterParts;
  private readonly waitUntilReady: () => Promise<void>;
  private readonly floors = new MetadataFloors();
  /** SCRAM credentials before the last restore; null if the cluster had no metadata yet. */
  private credentials: MetadataImage["scram"] | null = null;

  constructor(parts: ClusterParts, waitUntilReady: () => Promise<void>) {
    this.parts = parts;
    this.waitUntilReady = waitUntilReady;
  }

  /**
   * Resets all data and the brokers' clocks to a snapshot, without changing the snapshot. Restarts
   * all brokers. Resolves when they are ready, with all replicas in sync. Faults are suspended until
   * then, because the brokers could otherwise not become ready.
   */
  async restore(snapshot: ClusterSnapshot): Promise<void> {
    const { brokers, changes, clients, disks, faults, plan, readyTimeoutMs } = this.parts;
    this.parts.requireNotStopped();
    if (disks === null) {
      throw new Failure(
        "Only in-memory clusters can be restored.",
        "Start the cluster without `dataDir`.",
        ExitCode.usage,
      );
    }
    if (snapshot.clusterId !== plan.clusterId || snapshot.disks.length !== brokers.length) {
      throw new Failure(
        `The snapshot belongs to cluster ${snapshot.clusterId} with ${snapshot.disks.length} brokers, not to this cluster, ${plan.clusterId} with ${brokers.length}.`,
        "Start another cluster with the `from` option.",
        ExitCode.usage,
      );
    }
    requireSnapshotProtection(plan, snapshot);
    const restore = async (): Promise<void> => {
      await this.restartFrom(snapshot, disks);
      await withTimeout(readyTimeoutMs, "The restored cluster was not ready", (check) => this.prepareForClients(check));
    };
    const withIssuerUp = (): Promise<void> => plan.issuer?.suspendDuring(restore) ?? restore();
    await changes.run(() => clients.holdDuring(() => faults.suspendDuring(withIssuerUp)));
  }

  private async restartFrom(snapshot: ClusterSnapshot, disks: readonly MemoryDisk[]): Promise<void> {
    const { brokers, clients, plan, powerCuts, powerLosses, shared } = this.parts;
    await powerCuts;
    const before = latestImage(brokers);
    this.credentials = before?.scram ?? this.credentials;
    clients.members.onRemoved([...groupMembers(brokers).values()].flat());
    // A restart that was in progress may start its broker again, which must not run while its disk is replaced.
    do {
      for (const broker of brokers) {
        if (broker.image !== null) this.floors.raiseTo(broker.image);
        broker.kill();
        broker.forgetImage();
      }
      // The brokers' listeners do not release their ports until the current task ends.
      await new Promise((resolve) => setImmediate(resolve));
    } while (brokers.some(({ isUp }) => isUp));
    clients.schemas.onRestored();
    clients.topics.onRestored(snapshot.image, before?.topics.byName.keys() ?? []);
    this.parts.requireNotStopped();
    shared.clock.skips = snapshot.skips;
    powerLosses.clear();
    // A snapshot file contains no users, so the cluster keeps its own.
    const scram = snapshot.security === null && plan.security ? this.credentials : null;
    const image = { ...snapshot.image, scram: scram ?? snapshot.image.scram };
    restoredDisks({ ...snapshot, image }, this.floors, shared).forEach((tree, index) => {
      disks[index].restore(tree);
      adoptCopy(disks[index], memoryDirectoryOf(index + 1));
    });
    for (const broker of brokers) broker.start();
  }

  /** Waits for the restored brokers, and prepares them for the clients that stayed connected. */
  private async prepareForClients(check: () => void): Promise<void> {
    const { brokers, clients, plan } = this.parts;
    await this.waitUntilReady();
    while (hasOutOfSyncReplicas(brokers)) {
      check();
      this.parts.requireNotStopped();
      await pause(POLL_MS);
    }
    // The first broker to start was elected for all its partitions.
    if (placementOf(plan) !== null) {
      await pollWhile(() => {
        check();
        this.parts.requireNotStopped();
        for (const { node } of brokers) if (node !== null) electPreferredLeaders(node);
        return hasDisplacedLeaders(brokers);
      });
    }
    check();
    clients.mayHaveLostGroups = true;
    clients.producers.onRestored(brokers.flatMap(({ node }) => node?.replicas?.partitions() ?? []));
    // Even connected members must rejoin. They would otherwise keep their positions, and skip the
    // new records at the offsets that they had read before.
    await removeAllMembers(this.parts, brokers, "the cluster was restored", check);
  }
}
