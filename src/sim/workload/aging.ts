import { ConfigResource } from "../../core/metadata/image.ts";
import { Apis } from "../../core/protocol/apis.ts";
import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { type ClusterClient, clientFor } from "./client.ts";
import { NO_PRODUCER, writeBatch } from "./records.ts";

const AGING = "aging";
/** In a run with tiers, this topic is tiered and the other is not, because a full disk spares tiered logs. */
const AGING_TIERED = "aging-tiered";
const INTERVAL_US = 400_000;
const VALUE_BYTES = 1500;

/** The limits between which the topics change. */
const LIMITS = {
  short: { "retention.ms": "5000", "retention.bytes": "-1" },
  small: { "retention.ms": "-1", "retention.bytes": "20000" },
  unlimited: { "retention.ms": "-1", "retention.bytes": "-1" },
} as const;

export type AgingLimits = keyof typeof LIMITS;

/** Writes to topics whose records expire during the run, and changes their retention. `RetentionChecker` judges. */
export class AgingWorkload {
  /** The limits that the topics get next. */
  wanted: AgingLimits = "short";
  private readonly world: CheckedCluster;
  private readonly topics: readonly string[];

  constructor(world: CheckedCluster) {
    this.world = world;
    this.topics = world.scenario.tiers === undefined ? [AGING] : [AGING, AGING_TIERED];
  }

  start(): void {
    const { world, topics } = this;
    const { simulation, scenario } = world;
    const process = simulation.startProcess(world.clientMachines[0], "aging");
    const client = clientFor(world, process, "aging", topics);
    const tick = (): void => {
      world.later(INTERVAL_US, tick);
      const isHealed = simulation.nowUs >= scenario.chaosToMs * 1000;
      if (isHealed) this.wanted = "short";
      simulation.runAs(process, () => {
        for (const topic of topics) {
          if (world.checker.committed?.topics.byName.has(topic) !== true) this.create(client, topic);
          else {
            this.configure(client, topic);
            if (!isHealed) this.write(client, topic);
          }
        }
      });
    };
    tick();
  }

  /** Checks that agreement does not keep expired records for ever (invariant 60). */
  finish(): void {
    const { checker } = this.world;
    for (const { node, tracked } of checker.states) {
      for (const { partition, log, checker: truth } of tracked) {
        if (partition.topic !== AGING || log === null || log.logStartOffset >= log.appendEndOffset) continue;
        truth.fail(60, `after healing, node ${node.id} keeps the expired offset ${log.logStartOffset}`);
      }
    }
  }

  private get configs(): { name: string; value: string }[] {
    return Object.entries(LIMITS[this.wanted]).map(([name, value]) => ({ name, value }));
  }

  private create(client: ClusterClient, name: string): void {
    const tiered = [
      { name: "remote.storage.enable", value: "true" },
      { name: "local.retention.ms", value: "1500" },
      { name: "local.retention.bytes", value: "8192" },
    ];
    const configs = [...this.configs, ...(name === AGING_TIERED ? tiered : [])];
    const topics = [{ name, numPartitions: 1, replicationFactor: this.world.replicationFactor, configs }];
    client.anyLink().send(Apis.CreateTopics, 7, { timeoutMs: 1000, topics }, 2000, ignore, ignore);
  }

  private configure(client: ClusterClient, topic: string): void {
    const committed = this.world.checker.committed?.configs.of(ConfigResource.topic, topic);
    if (this.configs.every(({ name, value }) => committed?.get(name) === value)) return;
    const configs = this.configs.map((config) => ({ ...config, configOperation: 0 }));
    const resources = [{ resourceType: ConfigResource.topic, resourceName: topic, configs }];
    client.anyLink().send(Apis.IncrementalAlterConfigs, 1, { resources }, 2000, ignore, ignore);
  }

  private write(client: ClusterClient, name: string): void {
    const link = client.link(client.partitionInfo(name, 0)?.leader ?? -1);
    const timestamp = client.ports.clock.wallMs();
    const records = writeBatch({
      ...NO_PRODUCER,
      timestamp,
      values: [`${name} ${timestamp}`.padEnd(VALUE_BYTES, ".")],
    });
    const body = { acks: -1, timeoutMs: 1000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
    const refresh = (): void => client.refresh();
    if (link === null) refresh();
    else
      link.send(
        Apis.Produce,
        9,
        body,
        2000,
        ({ responses }) => {
          const [{ errorCode, baseOffset }] = responses[0].partitionResponses;
          if (errorCode === 0) readFromAnyReplica(client, name, baseOffset);
          else refresh();
        },
        refresh,
      );
  }
}

/** The response shows the judge that replica's log start offset, while the records below it may not have expired yet. */
function readFromAnyReplica(client: ClusterClient, topic: string, fetchOffset: number): void {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }] }];
  client.anyLink().send(Apis.Fetch, 12, { topics, maxWaitMs: 0 }, 2000, ignore, ignore);
}

function ignore(): void {}
