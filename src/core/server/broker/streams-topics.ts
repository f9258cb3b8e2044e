import type { ControllerChannel } from "../../client/controller-channel.js";
import type { InternalTopic } from "../../groups/streams/topology.js";
import type { Clock } from "../../ports/index.js";
import { Apis, type ResponseOf } from "../../protocol/apis.js";
import { ErrorCode, errorMessage } from "../../protocol/errors.js";
import { forwardOnBehalf } from "../front/forwarding.js";
import type { Request } from "../front/request.js";
import type { ServerMetrics } from "../front/server-metrics.js";

const UNSET = -1;
const TIMEOUT_MS = 30_000;

/** Creates the repartition and changelog topics of streams groups, and remembers why that has failed. */
export class StreamsTopics {
  private readonly clock: Clock;
  private readonly channel: ControllerChannel;
  private readonly metrics: ServerMetrics;
  private readonly pending = new Set<string>();
  /** Recent failures by topic name. A topic is not created again before `retryAtMs`, a monotonic time. */
  private readonly failures = new Map<string, { readonly reason: string; readonly retryAtMs: number }>();

  constructor(clock: Clock, channel: ControllerChannel, metrics: ServerMetrics) {
    this.clock = clock;
    this.channel = channel;
    this.metrics = metrics;
  }

  /** Starts creating topics on behalf of a client. Returns "TOPIC (REASON)" for each whose last attempt has failed. */
  create(topics: readonly InternalTopic[], request: Request, backoffMs: number): string[] {
    const { pending, failures, clock } = this;
    const failed = topics.flatMap(({ name }) => (failures.has(name) ? `${name} (${failures.get(name)?.reason})` : []));
    for (const [name, { retryAtMs }] of failures) if (retryAtMs <= clock.monotonicMs()) failures.delete(name);
    const due = topics.filter(({ name }) => !pending.has(name) && !failures.has(name));
    if (due.length === 0) return failed;
    for (const { name } of due) pending.add(name);
    const onEnded = (results: ResponseOf<typeof Apis.CreateTopics>["topics"]) => {
      for (const { name } of due) pending.delete(name);
      for (const result of results) {
        if (result.errorCode === ErrorCode.NONE || result.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
        const reason = result.errorMessage || errorMessage(result.errorCode);
        failures.set(result.name, { reason, retryAtMs: clock.monotonicMs() + backoffMs });
      }
    };
    const creatable = due.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
      name,
      numPartitions: partitions,
      replicationFactor: replicationFactor || UNSET,
      configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
    }));
    const body = { topics: creatable, timeoutMs: TIMEOUT_MS };
    forwardOnBehalf(request, Apis.CreateTopics, body, this.channel, this.metrics, {
      onForwarded: (response) => onEnded(response.topics),
      onNotForwarded: () => onEnded([]),
    });
    return failed;
  }
}
