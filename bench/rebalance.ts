import { randomUUID } from "node:crypto";
import { BrokerLink, type ResponseOf } from "../src/admin/client/broker-link.ts";
import { alterConfigs } from "../src/admin/configs.ts";
import { coordinatorOf } from "../src/admin/groups/groups.ts";
import { pause } from "../src/admin/readiness.ts";
import type { LocalCluster } from "../src/cluster/local-cluster.ts";
import { Apis } from "../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../src/core/protocol/errors.ts";
import { until, withAdmin } from "../test/support/cluster.ts";
import { median } from "../test/support/statistics.ts";
import { makeTopic } from "./instruments.ts";

const TOPIC = "shared";
const MEMBERS = 100;
const PARTITIONS = 1000;
/** Number of members that leave, one after the other. */
const LEAVING_MEMBERS = 5;
/**
 * Pause between two members leaving, in ms. It exceeds the coordinator's minimum time between
 * assignments, so the next assignment is not delayed.
 */
const PAUSE_MS = 1500;
const SHORT_HEARTBEAT_MS = 100;
const REQUEST_TIMEOUT_MS = 30_000;

type Heartbeat = ResponseOf<typeof Apis.ConsumerGroupHeartbeat>;

/** Allows groups to have short heartbeat intervals. */
export const REBALANCE_PROPERTIES = { "group.consumer.min.heartbeat.interval.ms": String(SHORT_HEARTBEAT_MS) };

export async function rebalanceFigures(cluster: LocalCluster): Promise<Record<string, number>> {
  await makeTopic(cluster, TOPIC, PARTITIONS);
  await withAdmin(cluster, (admin) =>
    alterConfigs(admin, { type: "group", name: "quick" }, [
      { name: "consumer.heartbeat.interval.ms", value: String(SHORT_HEARTBEAT_MS) },
    ]),
  );
  return {
    "100 members, one leaves: all 1,000 partitions are owned again": await reassignedMs(cluster, "usual"),
    "the same with heartbeats every 100 ms": await reassignedMs(cluster, "quick"),
  };
}

/**
 * Returns the median time from a member leaving until the remaining members own all partitions, in
 * ms.
 */
async function reassignedMs(cluster: LocalCluster, name: string): Promise<number> {
  const group = new Group(name);
  try {
    // The first join creates `__consumer_offsets`, which takes a while on a busy machine.
    await until(`group ${name} has a member`, 120_000, async () => {
      const address = await withAdmin(cluster, async (admin) => (await coordinatorOf(admin, name)).link.address);
      await group.join(address, 0);
      return true;
    });
    const [{ address }] = group.members;
    const others = Array.from({ length: MEMBERS - 1 }, (_, index) => (index + 1) / MEMBERS);
    await Promise.all(others.map((phase) => group.join(address, phase)));
    await group.untilOwned();
    const durationsMs: number[] = [];
    for (let i = 0; i < LEAVING_MEMBERS; i++) {
      await pause(PAUSE_MS);
      const beganMs = performance.now();
      await group.members[0].leave();
      await group.untilOwned();
      durationsMs.push(performance.now() - beganMs);
    }
    return median(durationsMs);
  } finally {
    group.close();
  }
}

/** The members of one group. Each has its own connection and only sends heartbeats. */
class Group {
  readonly name: string;
  members: readonly Member[] = [];
  private onOwned: (() => void) | null = null;
  private onFailed: ((error: unknown) => void) | null = null;
  /** Error of the first heartbeat that failed; null if there was none. */
  private failure: unknown = null;

  constructor(name: string) {
    this.name = name;
  }

  /**
   * Adds a member. `phase` (from 0 to 1) is the point in each heartbeat interval at which the
   * member sends its heartbeat.
   */
  async join(address: BrokerLink["address"], phase: number): Promise<void> {
    const member = new Member(this, await BrokerLink.open(address, REQUEST_TIMEOUT_MS), phase);
    try {
      await member.join();
    } catch (error) {
      member.close();
      throw error;
    }
    this.members = [...this.members, member];
    member.run().catch((error) => {
      this.failure ??= error;
      this.onFailed?.(error);
    });
  }

  /**
   * Resolves when each partition has an owner. The coordinator never assigns a partition to two
   * members.
   */
  untilOwned(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.onOwned = resolve;
      this.onFailed = reject;
      if (this.failure === null) this.onChanged();
      else reject(this.failure);
    });
  }

  onChanged(): void {
    if (this.members.reduce((sum, { owned }) => sum + owned, 0) === PARTITIONS) this.onOwned?.();
  }

  close(): void {
    for (const member of this.members) member.close();
  }
}

class Member {
  /** Number of partitions that the member owns. */
  owned = 0;
  private readonly group: Group;
  private readonly link: BrokerLink;
  private readonly phase: number;
  private readonly id = randomUUID();
  private epoch = 0;
  private latest: Heartbeat | null = null;
  private hasLeft = false;

  constructor(group: Group, link: BrokerLink, phase: number) {
    this.group = group;
    this.link = link;
    this.phase = phase;
  }

  get address(): BrokerLink["address"] {
    return this.link.address;
  }

  join(): Promise<void> {
    return this.heartbeat({
      rebalanceTimeoutMs: REQUEST_TIMEOUT_MS,
      subscribedTopicNames: [TOPIC],
      topicPartitions: [],
    });
  }

  /**
   * Sends heartbeats at the interval that the coordinator requests, and confirms each new
   * assignment immediately.
   */
  async run(): Promise<void> {
    while (!this.hasLeft && this.latest !== null) {
      const { assignment, heartbeatIntervalMs } = this.latest;
      if (assignment === null) {
        const sinceMs = performance.now() + (1 - this.phase) * heartbeatIntervalMs;
        await pause(heartbeatIntervalMs - (sinceMs % heartbeatIntervalMs));
      } else {
        this.owned = assignment.topicPartitions.reduce((sum, { partitions }) => sum + partitions.length, 0);
        this.group.onChanged();
      }
      if (!this.hasLeft) await this.heartbeat(assignment ?? {});
    }
  }

  async leave(): Promise<void> {
    this.hasLeft = true;
    this.group.members = this.group.members.filter((member) => member !== this);
    this.epoch = -1;
    await this.heartbeat({});
    this.close();
  }

  close(): void {
    this.hasLeft = true;
    this.link.close();
  }

  private async heartbeat(changes: object): Promise<void> {
    const request = { groupId: this.group.name, memberId: this.id, memberEpoch: this.epoch, ...changes };
    const response = await this.link.call(Apis.ConsumerGroupHeartbeat, request, REQUEST_TIMEOUT_MS);
    if (response.errorCode !== ErrorCode.NONE) throw new Error(`a heartbeat failed: ${errorName(response.errorCode)}`);
    if (!this.hasLeft) this.epoch = response.memberEpoch;
    this.latest = response;
  }
}
