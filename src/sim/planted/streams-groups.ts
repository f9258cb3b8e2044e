import { StreamsGroup } from "../../core/groups/streams/group.ts";
import { StreamsGroups } from "../../core/groups/streams/streams-groups.ts";
import type { StreamsGroupHeartbeatRequest } from "../../core/protocol/messages/88-streams-group-heartbeat.ts";
import type { MemberFault } from "../scenario.ts";
import { again, type Focus, fault } from "./focus.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

/** Returns the same fault of the first member at every multiple of `everyMs`. */
function repeatedly(kind: MemberFault["kind"], everyMs: number, count: number): MemberFault[] {
  return Array.from({ length: count }, (_, i) => ({ atMs: 5000 + everyMs * i, kind, member: 0, durationMs: 1000 }));
}

const memberComesAndGoes: Focus = again(4000, () => [], {
  streamsGroup: { members: 3, faults: repeatedly("leave", 3000, 10) },
});

export const TASK_NOT_RELEASED: PlantedBug = {
  name: "task-not-released",
  what: "a streams group assigns a task before its previous owner has revoked it",
  invariants: [39],
  within: 3,
  focus: memberComesAndGoes,
  plant: () => replaceMethod(StreamsGroup, "isFree", () => () => true),
};

export const NULL_TASKS_CONFIRM: PlantedBug = {
  name: "null-tasks-confirm",
  what: "a heartbeat that does not list a stream thread's tasks confirms their revocation",
  invariants: [39],
  within: 3,
  focus: memberComesAndGoes,
  plant: () =>
    replaceMethod(StreamsGroups, "heartbeat", (original) => {
      return function heartbeat(this: unknown, client: never, request: StreamsGroupHeartbeatRequest): unknown {
        return original.call(this, client, { ...request, activeTasks: request.activeTasks ?? [] } as never);
      };
    }),
};

export const DEAD_THREAD_KEEPS_TASKS: PlantedBug = {
  name: "dead-thread-keeps-tasks",
  what: "a new coordinator starts no session timeouts for the members of streams groups",
  invariants: [40],
  within: 3,
  focus: again(4000, (atMs, index) => [fault(atMs, "crash", { target: "node", node: index % 3 })], {
    streamsGroup: { members: 3, faults: repeatedly("crash", 2000, 15) },
  }),
  plant: () => replaceMethod(StreamsGroups, "onLoaded", () => () => {}),
};
