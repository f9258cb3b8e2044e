import { ConfigResource } from "../../core/metadata/image.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { MOVE_RATE_CONFIG } from "../../core/replication/throttles/replication-throttles.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import { DATA_DIRECTORIES } from "../data-directories.ts";
import type { Scenario } from "../scenario.ts";
import { AdminWorkload } from "./admin/admin-changes.ts";
import type { ClusterClient } from "./client.ts";

const TIMEOUT_MS = 2000;
/** Throttles to choose from, in bytes per second; null is none. */
const RATES = [null, null, 0, 10_000, 100_000];

/** Returns the scenario with two log directories on each node, between which replicas move. */
export function withDirectoryMoves(scenario: Scenario): Scenario {
  return { ...scenario, restore: undefined, logDirectories: 2, hasDirectoryMoves: true };
}

/** Starts, cancels and throttles moves between log directories until the faults end. */
export class DirectoryMoveWorkload extends AdminWorkload {
  constructor(world: CheckedCluster) {
    super(world, "directory-admin");
  }

  protected get endMs(): number {
    return this.world.scenario.endMs;
  }

  protected change(client: ClusterClient, onDone: () => void): void {
    const { random } = client.ports;
    // A broker may resend an earlier request late, so the throttle is removed repeatedly.
    if (this.world.simulation.nowUs > this.world.scenario.chaosToMs * 1000) this.throttle(client, null, onDone);
    else if (random.below(8) === 0) this.throttle(client, RATES[random.below(RATES.length)], onDone);
    else this.move(client, onDone);
  }

  private throttle(client: ClusterClient, rate: number | null, onDone: () => void): void {
    const configs = [
      { name: MOVE_RATE_CONFIG, value: rate?.toString() ?? null, configOperation: rate === null ? 1 : 0 },
    ];
    const resources = [{ resourceType: ConfigResource.broker, resourceName: "", configs }];
    client
      .anyLink()
      .send(Apis.IncrementalAlterConfigs, 1, { resources, validateOnly: false }, TIMEOUT_MS, onDone, onDone);
  }

  /** Requests one directory for about half of a broker's partitions, including those of internal topics. */
  private move(client: ClusterClient, onDone: () => void): void {
    const { random } = client.ports;
    const topics = [...(this.world.checker.committed?.topics.byId.values() ?? [])].map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ index }) => index).filter(() => random.below(2) === 0),
    }));
    const dirs = [{ path: DATA_DIRECTORIES[random.below(DATA_DIRECTORIES.length)], topics }];
    const { nodes } = this.world;
    (client.link(nodes[random.below(nodes.length)].id) ?? client.anyLink()).send(
      Apis.AlterReplicaLogDirs,
      2,
      { dirs },
      TIMEOUT_MS,
      ({ results }) => {
        onDone();
        if (results.some(({ partitions }) => partitions.some(({ errorCode }) => errorCode === ErrorCode.NONE)))
          this.world.count("log directory requested");
      },
      onDone,
    );
  }

  /** Checks that every move has finished. */
  finish(): void {
    for (const { id, disk, running } of this.world.nodes) {
      const names = DATA_DIRECTORIES.flatMap((path) => (disk.find(path)?.isDirectory ? disk.list(path) : []));
      const future = names.find(({ name }) => name.endsWith("-future"));
      if (running && future !== undefined) throw new Violation(46, `node ${id} still has ${future.name} after healing`);
    }
  }
}
