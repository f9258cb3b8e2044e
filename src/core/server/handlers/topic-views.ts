import { concatBytes } from "../../base/bytes.ts";
import type { TopicImage } from "../../metadata/image.ts";
import type { Apis } from "../../protocol/apis.ts";
import { EncodedElements } from "../../protocol/wire.ts";
import type { Request } from "../front/request.ts";
import type { BrokerScope } from "../front/scope.ts";
import { type MetadataTopic, TopicView } from "./topic-view.ts";

/** Minimum number of partitions for which a response uses the shared cache of encoded topics. */
const MANY_PARTITIONS = 1000;

/**
 * Describes topics for one request. Topics on which the client has the same permissions share a
 * `TopicView`, so that their encoding can be reused for other clients.
 */
export class TopicViews {
  private readonly request: Request<typeof Apis.Metadata>;
  private readonly scope: BrokerScope;
  private readonly operationsOf: (topic: string) => number;
  /** Views, keyed by the operations that the client may perform on the topic. */
  private readonly views = new Map<number, TopicView>();

  constructor(request: Request<typeof Apis.Metadata>, scope: BrokerScope, operationsOf: (topic: string) => number) {
    this.request = request;
    this.scope = scope;
    this.operationsOf = operationsOf;
  }

  viewFor(topic: string): TopicView {
    const operations = this.operationsOf(topic);
    let view = this.views.get(operations);
    if (view === undefined) {
      const { image, replicas } = this.scope;
      view = new TopicView(image, replicas, this.request.version, this.request.caller.listener, operations);
      this.views.set(operations, view);
    }
    return view;
  }

  describe(
    found: readonly TopicImage[],
    errors: readonly MetadataTopic[] = [],
  ): readonly MetadataTopic[] | EncodedElements {
    let partitions = 0;
    for (const topic of found) partitions += topic.partitions.length;
    if (partitions < MANY_PARTITIONS)
      return [...found.map((topic) => this.viewFor(topic.name).describeTopic(topic)), ...errors];
    const byView = new Map<TopicView, (TopicImage | MetadataTopic)[]>();
    for (const topic of found) {
      const view = this.viewFor(topic.name);
      const topics = byView.get(view);
      if (topics === undefined) byView.set(view, [topic]);
      else topics.push(topic);
    }
    const last = [...byView.values()].at(-1);
    for (const error of errors) last?.push(error);
    const { encodedTopics } = this.scope.services;
    return joinElements(Array.from(byView, ([view, topics]) => encodedTopics.encodeSome(view, topics)));
  }
}

function joinElements(parts: readonly EncodedElements[]): EncodedElements {
  if (parts.length === 1) return parts[0];
  const count = parts.reduce((sum, part) => sum + part.count, 0);
  return new EncodedElements(count, concatBytes(parts.map(({ bytes }) => bytes)));
}
