import { type Task, TaskRunner } from "../../../core/base/tasks.ts";
import { Apis } from "../../../core/protocol/apis.ts";
import { ErrorCode } from "../../../core/protocol/errors.ts";
import { Violation } from "../../checkers/violation.ts";
import type { ScenarioCluster } from "../../scenario-cluster.ts";
import { type BrokerLink, clientFor } from "../client.ts";
import { TaskClient } from "../task-client.ts";

const PAUSE_MS = 1500;
const SCRAM_SHA_256 = 1;
const CLIENT_METRICS = 16;
const GROUP = 32;

/** A change of a resource that no other change touches. Both tasks return false if they get no response. */
interface Change {
  readonly what: string;
  /** Returns whether the change was acknowledged. */
  make(client: TaskClient, link: BrokerLink, name: string): Task<boolean>;
  isVisible(client: TaskClient, link: BrokerLink, name: string): Task<boolean>;
}

const CHANGES: readonly Change[] = [
  {
    what: "user",
    *make(client, link, name) {
      const secret = { iterations: 4096, salt: new Uint8Array(16), saltedPassword: new Uint8Array(32) };
      const upsertions = [{ name, mechanism: SCRAM_SHA_256, ...secret }];
      return succeeded((yield* client.call(link, Apis.AlterUserScramCredentials, 0, { upsertions }))?.results);
    },
    *isVisible(client, link, name) {
      const response = yield* client.call(link, Apis.DescribeUserScramCredentials, 0, { users: [{ name }] });
      return succeeded(response?.results);
    },
  },
  {
    what: "added partition",
    *make(client, link, name) {
      const created = [{ name, numPartitions: 1, replicationFactor: -1 }];
      yield* client.call(link, Apis.CreateTopics, 7, { topics: created, timeoutMs: 1000 });
      const topics = [{ name, count: 2, assignments: null }];
      return succeeded((yield* client.call(link, Apis.CreatePartitions, 3, { topics, timeoutMs: 1000 }))?.results);
    },
    *isVisible(client, link, name) {
      const response = yield* client.call(link, Apis.DescribeTopicPartitions, 0, { topics: [{ name }] });
      return response?.topics[0].partitions.length === 2;
    },
  },
  configChange("group config", GROUP, "consumer.session.timeout.ms", "50000"),
  configChange("metrics subscription", CLIENT_METRICS, "interval.ms", "50000"),
];

function configChange(what: string, resourceType: number, name: string, value: string): Change {
  return {
    what,
    *make(client, link, resourceName) {
      const resources = [{ resourceType, resourceName, configs: [{ name, value }] }];
      return succeeded((yield* client.call(link, Apis.AlterConfigs, 2, { resources }))?.responses);
    },
    *isVisible(client, link, resourceName) {
      const resources = [{ resourceType, resourceName, configurationKeys: [name] }];
      const response = yield* client.call(link, Apis.DescribeConfigs, 4, { resources });
      return response?.results[0].configs[0]?.value === value;
    },
  };
}

function succeeded(results: readonly { errorCode: number }[] = []): boolean {
  return results[0]?.errorCode === ErrorCode.NONE;
}

/** Adds users, partitions and configs while faults happen. After healing, a client must see each acknowledged one. */
export class MetadataChanges {
  private readonly world: ScenarioCluster;
  private readonly tasks = new TaskRunner(null);
  /** The acknowledged changes that have not been seen since healing, by the name of their resource. */
  private readonly unseen = new Map<string, Change>();

  constructor(world: ScenarioCluster) {
    this.world = world;
  }

  get isBusy(): boolean {
    return this.unseen.size > 0;
  }

  start(): void {
    const { world } = this;
    const process = world.simulation.startProcess(world.clientMachines[0], "metadata-admin");
    const client = new TaskClient(clientFor(world, process, "metadata-admin", []));
    world.simulation.runAs(process, () => this.tasks.run(this.run(client), () => {}));
  }

  private *run(admin: TaskClient): Task {
    const { world } = this;
    const { client } = admin;
    for (let number = 0; world.simulation.nowUs < world.scenario.chaosToMs * 1000; number++) {
      const [name, change] = [`added-${number}`, CHANGES[client.ports.random.below(CHANGES.length)]];
      if (yield* change.make(admin, client.anyLink(), name)) this.unseen.set(name, change);
      yield* admin.pause(client.ports.random.below(3 * PAUSE_MS));
    }
    yield* admin.pause(PAUSE_MS);
    for (const [name, change] of this.unseen) {
      yield* admin.until(() => change.isVisible(admin, client.anyLink(), name));
      this.unseen.delete(name);
      world.count(`${change.what} survived`);
    }
  }

  finish(): void {
    for (const [name, { what }] of this.unseen)
      throw new Violation(28, `the ${what} of ${name} was acknowledged, but clients do not see it after healing`);
  }
}
