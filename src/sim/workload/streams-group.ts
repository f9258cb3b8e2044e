import type { CheckedCluster } from "../checkers/cluster-checker.ts";
import { StreamsChecker } from "../checkers/streams-checker.ts";
import type { MembersPlan } from "../scenario.ts";
import { MemberSlots } from "./member-slots.ts";
import { type StreamsApplication, StreamsMember } from "./streams-member.ts";

const STATEFUL_TASKS = ["1_0", "1_1", "1_2"];

/** Runs a streams group that repartitions the first topic and keeps state. Two members share each process id. */
export class StreamsWorkload implements StreamsApplication {
  readonly world: CheckedCluster;
  readonly groupId = "app0";
  readonly checker: StreamsChecker;
  readonly topology: StreamsApplication["topology"];
  private readonly slots: MemberSlots;

  constructor(world: CheckedCluster, plan: MembersPlan) {
    this.world = world;
    this.checker = new StreamsChecker(world, this.groupId);
    const repartition = { name: "app0-repartition", partitions: STATEFUL_TASKS.length };
    this.topology = {
      subtopologies: [
        {
          subtopologyId: "0",
          sourceTopics: [world.scenario.topics[0].name],
          repartitionSinkTopics: [repartition.name],
        },
        {
          subtopologyId: "1",
          repartitionSourceTopics: [repartition],
          stateChangelogTopics: [{ name: "app0-changelog" }],
        },
      ],
    };
    this.slots = new MemberSlots(
      world,
      this.groupId,
      plan,
      (process, memberId, index) => new StreamsMember(this, process, memberId, `process-${index >> 1}`),
    );
  }

  start(): void {
    this.slots.scheduleFaults();
    this.slots.startMembers();
  }

  finish(): void {
    const stateless = Array.from({ length: this.world.scenario.topics[0].partitions }, (_, index) => `0_${index}`);
    this.checker.finish([...stateless, ...STATEFUL_TASKS], STATEFUL_TASKS);
  }
}
