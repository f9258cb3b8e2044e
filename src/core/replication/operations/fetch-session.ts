import type { Ports } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { FetchRequest } from "../../protocol/messages/01-fetch.ts";
import { FetchPart } from "./fetch-part.ts";
import { WatchedParts } from "./watched-parts.ts";

/** Session epochs that start and end a fetch session (KIP-227). */
const INITIAL_EPOCH = 0;
const FINAL_EPOCH = -1;
/**
 * Idle time after which a session can be evicted by another session with the same privilege, in ms.
 */
const EVICTION_MS = 120000;
/**
 * Approximate memory of a topic or a partition in a session. Consumers can name any partition, whether or not it exists.
 */
const ENTRY_BYTES = 550;

type RequestTopic = FetchRequest["topics"][number];
type RequestPartition = RequestTopic["partitions"][number];

/**
 * The partitions that a client fetches repeatedly, so that it need not send them every time
 * (KIP-227).
 */
export class FetchSession {
  readonly id: number;
  /** Whether this is a follower's session, which may evict a consumer's. */
  readonly isPrivileged: boolean;
  readonly usesTopicIds: boolean;
  /** Expected epoch of the next request. */
  epoch = 1;
  lastUsedMs: number;
  createdMs: number;
  /** Whether a request in this session is in progress. */
  isBusy = false;
  readonly watched: WatchedParts;
  /** Approximate memory of the session's topics and partitions. */
  bytes = 0;
  /** Called when the session ends for any reason. */
  onEnded: () => void;
  /** Partitions by topic id or name, then by index. */
  private readonly topics = new Map<string, Map<number, FetchPart>>();

  constructor(id: number, isPrivileged: boolean, usesTopicIds: boolean, nowMs: number) {
    this.id = id;
    this.isPrivileged = isPrivileged;
    this.usesTopicIds = usesTopicIds;
    this.lastUsedMs = nowMs;
    this.createdMs = nowMs;
    this.watched = new WatchedParts(isPrivileged);
    this.onEnded = () => {};
  }

  get size(): number {
    return this.watched.all.size;
  }

  get isEmpty(): boolean {
    return this.topics.size === 0;
  }

  /** The partitions that a fetch must check, in the order in which they are read. */
  get parts(): readonly FetchPart[] {
    return this.watched.due;
  }

  update(request: FetchRequest): void {
    this.addPartitions(request);
    this.forget(request);
  }

  /**
   * Adds or updates the partitions listed in the request. If a partition is listed twice, the last
   * entry wins.
   */
  addPartitions(request: FetchRequest): void {
    for (const topic of request.topics) {
      const key = this.usesTopicIds ? topic.topicId : topic.topic;
      let parts = this.topics.get(key);
      if (parts === undefined) {
        parts = new Map();
        this.topics.set(key, parts);
        this.bytes += ENTRY_BYTES + 2 * key.length;
      }
      for (const data of topic.partitions) {
        let part = parts.get(data.partition);
        if (part === undefined) {
          part = newPart(topic, data.partition, this.usesTopicIds);
          parts.set(data.partition, part);
          this.bytes += ENTRY_BYTES;
          this.watched.add(part);
        }
        setRequestFields(part, data);
        part.markStale();
      }
    }
  }

  /**
   * Takes a follower's word that more of the records which it has fetched ahead are durable. A notice without
   * partitions ends the current fetch instead.
   */
  onNotice({ topics, replicaState }: FetchRequest): void {
    if (topics.length === 0) this.watched.operation?.completeNow();
    for (const { topicId, partitions } of topics) {
      for (const { partition, durableOffset } of partitions)
        this.topics.get(topicId)?.get(partition)?.onDurable(durableOffset, replicaState);
    }
  }

  private forget(request: FetchRequest): void {
    const forgotten: FetchPart[] = [];
    for (const topic of request.forgottenTopicsData) {
      const key = this.usesTopicIds ? topic.topicId : topic.topic;
      const parts = this.topics.get(key);
      if (parts === undefined) continue;
      for (const index of topic.partitions) {
        const part = parts.get(index);
        if (part === undefined) continue;
        parts.delete(index);
        this.bytes -= ENTRY_BYTES;
        forgotten.push(part);
      }
      if (parts.size > 0) continue;
      this.topics.delete(key);
      this.bytes -= ENTRY_BYTES + 2 * key.length;
    }
    this.watched.remove(forgotten);
  }
}

function newPart(topic: { topic: string; topicId: string }, index: number, byId: boolean): FetchPart {
  return new FetchPart(byId ? "" : topic.topic, byId ? topic.topicId : "", index);
}

function setRequestFields(part: FetchPart, data: RequestPartition): void {
  // A client that has changed its leader epoch may have discarded the high watermark that it
  // received.
  if (part.currentLeaderEpoch !== data.currentLeaderEpoch) part.sentHighWatermark = -1;
  part.fetchOffset = data.fetchOffset;
  part.durableOffset = data.durableOffset;
  part.matchedEpoch = -1;
  part.partitionMaxBytes = data.partitionMaxBytes;
  part.currentLeaderEpoch = data.currentLeaderEpoch;
  part.lastFetchedEpoch = data.lastFetchedEpoch;
  part.followerLogStart = data.logStartOffset;
  part.cleaning = data.cleaning;
  part.isWitness = data.highWatermark === data.fetchOffset;
}

/**
 * The session and partitions of a fetch request (Kafka: FetchContext). One object is reused for all
 * requests.
 */
export class FetchContext {
  errorCode = ErrorCode.NONE as number;
  /** Session of the request. If null, the response contains all requested partitions. */
  session: FetchSession | null = null;
  /** Session id for the response; 0 if there is no session. */
  sessionId = 0;
  isIncremental = false;
  parts: readonly FetchPart[] = NO_PARTS;
}

/**
 * The cache of a broker's fetch sessions, limited to `max.incremental.fetch.session.cache.slots`
 * (KIP-227; Kafka: FetchSessionCache).
 */
export class FetchSessions {
  private readonly ports: Ports;
  private readonly slots: number;
  /** Limit of `consumerBytes`. A consumer that gets no session sends full requests. */
  private readonly maxConsumerBytes: number;
  private readonly sessions = new Map<number, FetchSession>();
  private readonly context = new FetchContext();
  /** Sum of the consumers' `FetchSession.bytes`. */
  private consumerBytes = 0;

  constructor(ports: Ports, slots: number, maxConsumerBytes: number) {
    this.ports = ports;
    this.slots = slots;
    this.maxConsumerBytes = maxConsumerBytes;
  }

  get size(): number {
    return this.sessions.size;
  }

  /**
   * Returns the session and partitions to read for this request. The caller must set
   * `session.isBusy` while the request is in progress.
   */
  contextFor(request: FetchRequest, version: number, isFollower: boolean): FetchContext {
    const { context } = this;
    const byId = version >= 13;
    context.errorCode = ErrorCode.NONE;
    context.session = null;
    context.sessionId = 0;
    context.isIncremental = false;
    context.parts = NO_PARTS;
    const { sessionId, sessionEpoch } = request;
    if (sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH) {
      this.removeSession(sessionId);
      if (sessionEpoch === INITIAL_EPOCH && version >= 7) {
        const session = this.create(request, byId, isFollower);
        if (session !== null) {
          context.session = session;
          context.sessionId = session.id;
          context.parts = session.parts;
          return context;
        }
      }
      const temporary = new FetchSession(0, false, byId, 0);
      temporary.addPartitions(request);
      context.parts = temporary.parts;
      temporary.watched.close();
      return context;
    }
    const session = this.sessions.get(sessionId);
    if (session === undefined || session.isBusy) {
      this.removeSession(sessionId);
      context.errorCode = ErrorCode.FETCH_SESSION_ID_NOT_FOUND;
    } else if (session.usesTopicIds !== byId) {
      this.removeSession(sessionId);
      context.errorCode = ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR;
    } else if (session.epoch !== sessionEpoch) {
      context.errorCode = ErrorCode.INVALID_FETCH_SESSION_EPOCH;
    } else if (!this.update(session, request)) {
      this.removeSession(sessionId);
      context.errorCode = ErrorCode.FETCH_SESSION_ID_NOT_FOUND;
    } else {
      session.epoch = sessionEpoch === 2147483647 ? 1 : sessionEpoch + 1;
      session.lastUsedMs = this.ports.clock.monotonicMs();
      context.session = session;
      context.isIncremental = true;
      context.parts = session.parts;
      // Close the session if it has no partitions left.
      if (session.isEmpty) this.removeSession(sessionId);
      else {
        // The map is ordered by last use, so the session moves to the end.
        this.sessions.delete(sessionId);
        this.sessions.set(sessionId, session);
        context.sessionId = sessionId;
      }
    }
    return context;
  }

  onNotice(notice: FetchRequest): void {
    this.sessions.get(notice.sessionId)?.onNotice(notice);
  }

  /** Applies a request to its session. Returns false if the session has grown too large to keep. */
  private update(session: FetchSession, request: FetchRequest): boolean {
    const before = session.bytes;
    session.update(request);
    if (session.isPrivileged) return true;
    this.consumerBytes += session.bytes - before;
    return this.consumerBytes <= this.maxConsumerBytes;
  }

  /** Removes the session of a client that has disconnected, perhaps during a read. */
  end(session: FetchSession): void {
    if (this.sessions.get(session.id) === session) this.removeSession(session.id);
  }

  private removeSession(id: number): void {
    const session = this.sessions.get(id);
    if (session === undefined) return;
    this.sessions.delete(id);
    if (!session.isPrivileged) this.consumerBytes -= session.bytes;
    session.watched.close();
    session.onEnded();
  }

  private create(request: FetchRequest, byId: boolean, isPrivileged: boolean): FetchSession | null {
    const now = this.ports.clock.monotonicMs();
    if (request.topics.length === 0 || !this.makeRoom(isPrivileged, now)) return null;
    let id = 0;
    do id = 1 + this.ports.random.below(2147483646);
    while (this.sessions.has(id));
    const session = new FetchSession(id, isPrivileged, byId, now);
    session.addPartitions(request);
    if (!isPrivileged) {
      if (!this.makeRoomFor(session.bytes, now)) return null;
      this.consumerBytes += session.bytes;
    }
    this.sessions.set(id, session);
    return session;
  }

  /** Evicts idle sessions of consumers until another `bytes` fit. Returns whether they do. */
  private makeRoomFor(bytes: number, nowMs: number): boolean {
    for (const session of this.sessions.values()) {
      if (this.consumerBytes + bytes <= this.maxConsumerBytes) break;
      if (!session.isPrivileged && nowMs - session.lastUsedMs > EVICTION_MS) this.removeSession(session.id);
    }
    return this.consumerBytes + bytes <= this.maxConsumerBytes;
  }

  /**
   * Evicts the least recently used session if it has been idle for long enough, or a consumer's
   * session if a follower needs the slot. Returns whether there is room.
   */
  private makeRoom(isPrivileged: boolean, nowMs: number): boolean {
    if (this.sessions.size < this.slots) return true;
    for (const session of this.sessions.values()) {
      const isIdle = nowMs - session.lastUsedMs > EVICTION_MS && (isPrivileged || !session.isPrivileged);
      if (isIdle || (isPrivileged && !session.isPrivileged)) {
        this.removeSession(session.id);
        return true;
      }
    }
    return false;
  }
}

const NO_PARTS: readonly FetchPart[] = [];
