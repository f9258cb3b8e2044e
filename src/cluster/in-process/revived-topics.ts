import { MetadataDelta } from "../../core/metadata/delta.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import type { Timers } from "../../core/ports/index.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { isOwnRequest } from "../../core/server/clients/own-requests.ts";
import type { Request } from "../../core/server/front/request.ts";
import { servedMs } from "../../runtime/time/served-time.ts";
import type { ClientConnections } from "./client-connections.ts";
import { isRequestFor, RETRY_MS, withResponseHandler, withResponseHook } from "./requests.ts";

/** Longest time for which a topic's creation keeps Metadata requests waiting, in ms. Its broker may have died. */
const CREATION_LIMIT_MS = 10_000;
/** Longest time for which the creator of a topic waits until a leftover client knows its partitions, in ms. */
const REFRESH_LIMIT_MS = 2_000;

type Creation = Request & Request<typeof Apis.CreateTopics>;
type Proceed = (request: Request) => void;

/** The part of a cluster that `RevivedTopics` uses. */
export interface TopicAccess {
  exists(topic: string): boolean;
  /** Returns whether a topic is known to have never had a record. */
  isEmpty(topic: string): boolean;
  /** Deletes a topic. Resolves without a change if that is not possible. */
  tryDelete(topic: string): Promise<void>;
}

/**
 * Keeps leftover clients from undoing a cleanup, which is a restore or a deletion by Holdfast's own tools. Even an idle
 * client asks for the topics that it has used, and so creates them again. That request must succeed, because a client
 * with records to send looks the same. Instead, the revived topic is provisional until it gets a record or another
 * client asks for it: lists and snapshots omit it, and an explicit creation replaces it.
 */
export class RevivedTopics {
  private readonly access: TopicAccess;
  private readonly connections: ClientConnections;
  /** Ids of the clients that were connected when a cleanup removed a topic, by topic. */
  private readonly leftovers = new Map<string, Set<string>>();
  /** The topics that a cleanup has removed, and that only leftover clients have asked for since. */
  private removed = new Set<string>();
  /** Ids of the clients that have asked for each revived topic. The first one has revived it. */
  private readonly revived = new Map<string, Set<string>>();
  /** Time until which each topic's explicit creation goes ahead of Metadata requests, in served ms. */
  private readonly creating = new Map<string, number>();
  /** Ids of the clients that have not seen a replaced topic yet, by topic. */
  private readonly outdated = new Map<string, Set<string>>();

  constructor(access: TopicAccess, connections: ClientConnections) {
    this.access = access;
    this.connections = connections;
  }

  /** Returns the metadata without the provisional topics, for a snapshot. */
  withoutProvisional(image: MetadataImage): MetadataImage {
    const topics = [...this.provisional().keys()].flatMap((topic) => image.topics.byName.get(topic) ?? []);
    if (topics.length === 0) return image;
    const delta = new MetadataDelta(image);
    for (const { id } of topics) delta.replay({ kind: "RemoveTopicRecord", version: 0, value: { topicId: id } });
    return delta.apply(image.offset, image.epoch);
  }

  /** Must be called while the brokers are down. `before` names the topics that they had. */
  onRestored({ topics: { byName } }: MetadataImage, before: Iterable<string>): void {
    this.onRemoved([...before].filter((topic) => !byName.has(topic)));
    this.removed = new Set(this.leftovers.keys().filter((topic) => !byName.has(topic)));
    for (const state of [this.revived, this.creating, this.outdated]) state.clear();
  }

  /** Returns whether a request could create a topic ahead of its explicit creation. */
  mustWait(request: Request): boolean {
    return this.creating.size > 0 && autoCreated(request).some((topic) => servedMs() < (this.creating.get(topic) ?? 0));
  }

  /** Calls `proceed`, now or later, with the request to handle. `timers` are those of the request's broker. */
  admit(request: Request, proceed: Proceed, timers: Timers): void {
    if (isRequestFor(Apis.CreateTopics, request) && request.body.topics.some(({ name }) => this.removed.has(name))) {
      this.create(request, proceed, timers);
      return;
    }
    if (isRequestFor(Apis.DeleteTopics, request) && isOwnRequest(request))
      this.onRemoved([...request.body.topicNames, ...request.body.topics.flatMap(({ name }) => name ?? [])]);
    else if (isRequestFor(Apis.Metadata, request)) {
      for (const topic of autoCreated(request)) this.onAutoCreation(topic, request.clientId ?? "");
      const listsAll = request.body.topics === null || request.version === 0;
      if (listsAll && this.revived.size > 0) request.unlistedTopics = new Set(this.provisional().keys());
    }
    proceed(request);
  }

  private onRemoved(topics: readonly string[]): void {
    const clientIds = this.connections.clientIds();
    for (const topic of topics) {
      const all = clientIds.union(this.leftovers.get(topic) ?? new Set<string>());
      if (all.size === 0) continue;
      this.leftovers.set(topic, all);
      this.removed.add(topic);
    }
  }

  private onAutoCreation(topic: string, clientId: string): void {
    this.outdated.get(topic)?.delete(clientId);
    if (!this.removed.has(topic)) return;
    if (!this.leftovers.get(topic)?.has(clientId)) this.settle(topic);
    else if (this.revived.has(topic)) this.revived.get(topic)?.add(clientId);
    else if (!this.access.exists(topic)) this.revived.set(topic, new Set([clientId]));
  }

  /** Returns the entries of `revived` whose topics are still provisional. */
  private provisional(): Map<string, Set<string>> {
    return new Map([...this.revived].filter(([topic]) => this.access.isEmpty(topic)));
  }

  /** Makes a topic an ordinary one. */
  private settle(topic: string): void {
    this.removed.delete(topic);
    this.revived.delete(topic);
  }

  private create(request: Creation, proceed: Proceed, timers: Timers): void {
    const names = request.body.topics.map(({ name }) => name).filter((name) => this.removed.has(name));
    const replaced = new Map([...this.provisional()].filter(([topic]) => names.includes(topic)));
    for (const topic of names) this.creating.set(topic, servedMs() + CREATION_LIMIT_MS);
    const explained = withResponseHook(this.withRefresh(request, replaced, timers), ({ topics = [], ...rest }) => {
      for (const topic of names) this.creating.delete(topic);
      for (const { name = "", errorCode = ErrorCode.NONE } of topics)
        if (errorCode === ErrorCode.NONE && !request.body.validateOnly) this.settle(name);
      return { ...rest, topics: topics.map((topic) => ({ ...topic, ...this.explanation(topic) })) };
    });
    // Later requests of the connection may depend on the topic.
    request.connection.holdRequests();
    const deleting = Promise.all(replaced.keys().map((topic) => this.access.tryDelete(topic)));
    void deleting.then(() => timers.schedule(0, { onTimer: () => proceed(explained) }));
  }

  private explanation({ name = "", errorCode }: { name?: string; errorCode?: number }): { errorMessage?: string } {
    const [clientId] = this.revived.get(name) ?? [];
    if (errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS || clientId === undefined) return {};
    return {
      errorMessage: `Topic '${name}' already exists. A restore or reset had removed it, but the client "${clientId}" was still connected and has created it again. Close that client at the end of its test.`,
    };
  }

  /**
   * Delays the response until the clients that know the `replaced` topics have asked for them again. Otherwise they
   * would spread their next records over the partitions of the provisional topics.
   */
  private withRefresh(request: Creation, replaced: ReadonlyMap<string, ReadonlySet<string>>, timers: Timers): Creation {
    return withResponseHandler(request, (response) => {
      for (const [topic, clientIds] of replaced) {
        const closed = [...clientIds].filter((id) => this.connections.closeIdle(id, `topic ${topic} was replaced`));
        this.outdated.set(topic, new Set(closed));
      }
      const deadline = servedMs() + REFRESH_LIMIT_MS;
      const poll = (): void => {
        if (servedMs() >= deadline || !replaced.keys().some((topic) => this.outdated.get(topic)?.size))
          request.respond(response);
        else timers.schedule(RETRY_MS, { onTimer: poll });
      };
      poll();
    }) as Creation;
  }
}

/** Returns the topics that a request creates if they are missing. */
function autoCreated(request: Request): string[] {
  if (!isRequestFor(Apis.Metadata, request) || !request.body.allowAutoTopicCreation) return [];
  return request.body.topics?.flatMap(({ name }) => name ?? []) ?? [];
}
