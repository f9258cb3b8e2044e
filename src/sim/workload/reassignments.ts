import { ConfigResource, type PartitionImage } from "../../core/metadata/image.ts";
import { isReassigning } from "../../core/metadata/partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { THROTTLE_CONFIGS, THROTTLE_SIDES } from "../../core/replication/throttles/replication-throttles.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { Violation } from "../checkers/violation.ts";
import { mayShrink } from "../promise/fault-model.ts";
import { AdminWorkload } from "./admin/admin-changes.ts";
import type { ClusterClient } from "./client.ts";

const TIMEOUT_MS = 4000;
/** Throttles to choose from, in bytes per second; null is none. The producers write about 3,000. */
const RATES = [null, 0, 1000, 10_000, 50_000];

/** Reassigns partitions, cancels reassignments and changes replication throttles until the faults end. */
export class MoveWorkload extends AdminWorkload {
  constructor(world: CheckedCluster) {
    super(world, "move-admin");
  }

  protected get endMs(): number {
    return this.world.scenario.endMs;
  }

  protected change(client: ClusterClient, onDone: () => void): void {
    const { random } = client.ports;
    // A broker may resend an earlier request late, so the throttles are removed repeatedly.
    if (this.world.simulation.nowUs > this.world.scenario.chaosToMs * 1000) this.throttle(client, () => null, onDone);
    else if (random.below(4) === 0) this.throttle(client, () => RATES[random.below(RATES.length)], onDone);
    else this.reassign(client, onDone);
  }

  private throttle(client: ClusterClient, drawRate: () => number | null, onDone: () => void): void {
    const config = (name: string, value: string | null) => ({ name, value, configOperation: value === null ? 1 : 0 });
    const rates = THROTTLE_SIDES.map((side) => config(THROTTLE_CONFIGS[side].rate, drawRate()?.toString() ?? null));
    const drawList = (): string => (client.ports.random.below(2) === 0 ? "*" : "0:1,0:2,1:2,1:3,2:3");
    const resources = [
      { resourceType: ConfigResource.broker, resourceName: "", configs: rates },
      ...this.world.scenario.topics.map(({ name }) => ({
        resourceType: ConfigResource.topic,
        resourceName: name,
        configs: THROTTLE_SIDES.map((side) => config(THROTTLE_CONFIGS[side].replicas, drawList())),
      })),
    ];
    client.anyLink().send(
      Apis.IncrementalAlterConfigs,
      1,
      { resources, validateOnly: false },
      TIMEOUT_MS,
      ({ responses }) => {
        onDone();
        const isSet = responses.every(({ errorCode }) => errorCode === ErrorCode.NONE);
        if (isSet && rates.some(({ value }) => value !== null)) this.world.count("replication throttled");
      },
      onDone,
    );
  }

  private reassign(client: ClusterClient, onDone: () => void): void {
    const { random } = client.ports;
    const { scenario, nodes, requested } = this.world;
    const { name, partitions, replicationFactor } = scenario.topics[random.below(scenario.topics.length)];
    const ids = nodes.map(({ id }) => id);
    // A partition with a replica on every broker can only move by shrinking and growing again.
    const shrinks = replicationFactor === ids.length && random.below(2) === 1 && mayShrink(this.world);
    const count = shrinks ? replicationFactor - 1 : replicationFactor;
    const chosen = Array.from({ length: count }, () => ids.splice(random.below(ids.length), 1)[0]);
    const replicas = random.below(5) === 0 ? null : chosen;
    const partitionIndex = random.below(partitions);
    const topics = [{ name, partitions: [{ partitionIndex, replicas }] }];
    if (shrinks && replicas !== null) requested.shrunkPartitions.add(`${name}-${partitionIndex}`);
    client.anyLink().send(
      Apis.AlterPartitionReassignments,
      0,
      { topics, timeoutMs: TIMEOUT_MS },
      TIMEOUT_MS,
      ({ responses }) => {
        onDone();
        if (responses[0]?.partitions[0]?.errorCode !== ErrorCode.NONE) return;
        if (!shrinks && replicas !== null) requested.shrunkPartitions.delete(`${name}-${partitionIndex}`);
        this.world.count(replicas === null ? "reassignment cancelled" : "partition reassigned");
      },
      onDone,
    );
  }

  /** Checks that every move has finished, unless it waits for a dead node. */
  finish(): void {
    const isAlive = (id: number): boolean => !this.world.nodes[id - 1].isDead;
    const canFinish = ({ replicas, removingReplicas }: PartitionImage): boolean =>
      replicas.every((id) => isAlive(id) || removingReplicas.includes(id));
    for (const { name, partitions } of this.world.checker.committed?.topics.byId.values() ?? []) {
      const open = partitions.filter(isReassigning).find(canFinish);
      if (open !== undefined) throw new Violation(31, `${name}-${open.index} is still being moved after healing`);
    }
  }
}
