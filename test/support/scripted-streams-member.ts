import type { Admin } from "../../src/admin/admin.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { Apis, type RequestOf } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { until } from "./cluster.ts";

type Heartbeat = RequestOf<typeof Apis.StreamsGroupHeartbeat>;

/** Members keep their tasks between a test's heartbeats, and get new ones without delay. */
export const STREAMS_PROPERTIES: Readonly<Record<string, string>> = {
  "group.streams.max.session.timeout.ms": "3600000",
  "group.streams.session.timeout.ms": "3600000",
  "group.streams.assignment.interval.ms": "0",
};

/** A stream thread with its own process, which sends each heartbeat when the test says so. It has one stateful subtopology. */
export class ScriptedStreamsMember {
  epoch = 0;
  /** The connection to use, which a test replaces after a restart. */
  admin: Admin;
  private readonly ids: { readonly groupId: string; readonly memberId: string };
  private readonly topic: string;
  private tasks: Pick<Heartbeat, "activeTasks" | "standbyTasks"> = { activeTasks: [], standbyTasks: [] };

  constructor(admin: Admin, groupId: string, topic: string, memberId: string) {
    this.admin = admin;
    this.ids = { groupId, memberId };
    this.topic = topic;
  }

  /** Returns the member's tasks, such as "active 0,1 standby 2", or the name of an error, after which it rejoins. */
  async heartbeat(memberEpoch = this.epoch): Promise<string> {
    const { groupId, memberId } = this.ids;
    const changelog = { name: `${groupId}-store-changelog` };
    const subtopologies = [{ subtopologyId: "0", sourceTopics: [this.topic], stateChangelogTopics: [changelog] }];
    const joining = { topology: { subtopologies }, processId: memberId, rebalanceTimeoutMs: 3_600_000 };
    const request = { ...this.ids, memberEpoch, ...this.tasks, warmupTasks: [], ...(memberEpoch === 0 ? joining : {}) };
    const response = await callCoordinator(this.admin, groupId, async (link) => {
      const result = await link.call(Apis.StreamsGroupHeartbeat, request);
      const isFenced = /^(UNKNOWN_MEMBER_ID|FENCED_MEMBER_EPOCH)$/.test(errorName(result.errorCode));
      return { errorCode: isFenced ? 0 : result.errorCode, result };
    });
    const { errorCode, activeTasks, standbyTasks } = response;
    this.epoch = response.memberEpoch;
    if (errorCode !== 0 || memberEpoch < 0) this.tasks = { activeTasks: [], standbyTasks: [] };
    else if (activeTasks !== null) this.tasks = { activeTasks, standbyTasks };
    const [active, standby] = Object.values(this.tasks).map(
      (tasks) => tasks?.[0]?.partitions?.toSorted().join() ?? "-",
    );
    return errorCode === 0 ? `active ${active} standby ${standby}` : errorName(errorCode);
  }

  /** Sends heartbeats until the member has these tasks. */
  untilAssigned(tasks: string): Promise<void> {
    return until(`${this.ids.memberId} has ${tasks}`, 60_000, async () => (await this.heartbeat()) === tasks);
  }

  /** Commits an offset of partition 0, and returns the name of the error code. */
  commit(committedOffset: number, generationIdOrMemberEpoch = this.epoch): Promise<string> {
    const topics = [{ name: this.topic, partitions: [{ partitionIndex: 0, committedOffset }] }];
    return callCoordinator(this.admin, this.ids.groupId, async (link) => {
      const [{ topicId }] = (await this.admin.metadata([this.topic])).topics;
      const request = { ...this.ids, generationIdOrMemberEpoch, topics: [{ ...topics[0], topicId }] };
      const response = await link.call(Apis.OffsetCommit, request);
      return { errorCode: 0, result: errorName(response.topics[0].partitions[0].errorCode) };
    });
  }
}
