import type { InternalTopic } from "../../groups/streams/topology.ts";
import type { Clock } from "../../ports/index.ts";
import type { Request } from "../front/request.ts";
import type { TopicCreation } from "./topic-creation.ts";

const UNSET = -1;

/** Creates the repartition and changelog topics of streams groups, and remembers why that has failed. */
export class StreamsTopics {
  private readonly clock: Clock;
  private readonly creation: TopicCreation;
  /** Recent failures by topic name. A topic is not created again before `retryAtMs`, a monotonic time. */
  private readonly failures = new Map<string, { readonly reason: string; readonly retryAtMs: number }>();

  constructor(clock: Clock, creation: TopicCreation) {
    this.clock = clock;
    this.creation = creation;
  }

  /** Starts creating topics on behalf of a client. Returns "TOPIC (REASON)" for each whose last attempt has failed. */
  create(topics: readonly InternalTopic[], request: Request, backoffMs: number): string[] {
    const { failures, clock } = this;
    const failed = topics.flatMap(({ name }) => (failures.has(name) ? `${name} (${failures.get(name)?.reason})` : []));
    for (const [name, { retryAtMs }] of failures) if (retryAtMs <= clock.monotonicMs()) failures.delete(name);
    const due = topics.filter(({ name }) => !failures.has(name));
    const creatable = due.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
      name,
      numPartitions: partitions,
      replicationFactor: replicationFactor || UNSET,
      configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
    }));
    this.creation.createAsSpecified(creatable, request, (name, reason) =>
      failures.set(name, { reason, retryAtMs: clock.monotonicMs() + backoffMs }),
    );
    return failed;
  }
}
