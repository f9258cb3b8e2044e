import type { RecordPorts } from "../admin/client/client-runtime.ts";
import { type ClientRequest, partitionsOf } from "../cluster/requests/client-request.ts";
import type { HoldRule, RequestTap } from "../cluster/requests/request-tap.ts";
import type { WaitingRequest } from "../cluster/requests/tapped-connection.ts";
import type { TopicsImage } from "../core/metadata/image.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { batchBytes, batchFlaw } from "../core/protocol/records/batch.ts";
import { RecordCursor } from "../core/protocol/records/cursor.ts";
import type { Request } from "../core/server/front/request.ts";
import { topicTest } from "../core/server/front/topic-faults.ts";
import { WAIT_TIMEOUT_MS } from "./default-timeout.ts";
import { HoldfastError } from "./error.ts";
import { type ApiName, checkErrorName, checkRequestMatch, type ErrorName, listApis } from "./faults.ts";
import { checkOptionNames, invalidValue } from "./options.ts";
import { notePlacement } from "./placement/placement-note.ts";
import { type TopicRecord, topicRecord } from "./records.ts";
import { Deadline } from "./waiting/deadline.ts";
import { faultLines } from "./waiting/explanation.ts";
import { describeHold, type FaultHistory } from "./waiting/fault-history.ts";

/** Selects the requests to hold. Requests of other brokers and of the embedded API itself are never held. */
export interface HoldSpec {
  readonly api: ApiName | readonly ApiName[];
  /** Client id. Default: all clients. */
  readonly clientId?: string;
  /** Id of the broker. Default: all brokers. */
  readonly broker?: number;
  /** Topic that the request must name, for the same APIs as in `RequestMatch`. Default: all topics. */
  readonly topic?: string;
  /** Number of requests to hold, counted across all brokers and APIs. Default: all, until the hold ends. */
  readonly times?: number;
  /** Returns whether to hold a request that matches the other fields. It must not be async. */
  readonly where?: (request: InspectedRequest) => boolean;
}

/** A request with the records that it carries. */
export interface InspectedRequest extends ClientRequest {
  /** The records of a Produce request. Their `offset` is −1, because they are not appended yet. */
  readonly records: readonly TopicRecord[];
}

/**
 * A request that its broker has received but not handled. Only the first decision counts, and takes
 * effect once the earlier requests on the same connection are decided.
 */
export interface HeldRequest extends InspectedRequest {
  /** State of the request. It becomes "dropped" by itself if its connection closes first. */
  readonly state: "held" | "released" | "failed" | "dropped";
  /** Lets the broker handle the request. */
  release(): Promise<void>;
  /** Responds with an error instead. If the hold has a `topic`, only that topic's part fails. */
  fail(error: ErrorName): Promise<void>;
  /** Closes the client's connection without handling the request or those behind it. */
  drop(): Promise<void>;
}

/** An active hold, created by `Holdfast.hold`. */
export interface Hold extends AsyncDisposable {
  /**
   * Returns the held requests in order of arrival, each of them once. Rejects with the code TIMEOUT
   * if none arrives within `timeoutMs`, whose default is that of `Holdfast.waitFor`.
   */
  next(timeoutMs?: number): Promise<HeldRequest>;
  /** Stops holding, and releases the requests that are still held. Further calls do nothing. */
  end(): Promise<void>;
}

/** Throws a `HoldfastError` if `spec` is invalid. */
export function checkHold(spec: HoldSpec, brokers: readonly number[]): void {
  checkOptionNames(spec, "api", "clientId", "broker", "topic", "times", "where");
  checkRequestMatch("The hold's", spec, brokers);
  if (spec.where !== undefined && typeof spec.where !== "function")
    throw invalidValue("The hold's `where`", spec.where, "a function", "INVALID_ARGUMENT");
}

/** The cluster of a hold. */
interface HoldOwner {
  /** The holds that have not ended. */
  readonly active: Set<Hold>;
  readonly history: FaultHistory;
  readonly placement: number | null;
}

interface Waiter {
  resolve(request: HeldRequest): void;
  reject(error: unknown): void;
}

export class RequestHold implements Hold {
  readonly #spec: HoldSpec;
  readonly #tap: RequestTap;
  readonly #rule: HoldRule;
  readonly #cursor: RecordCursor;
  readonly #owner: HoldOwner;
  readonly #noteEnd: () => void;
  readonly #undecided = new Set<WaitingRequest>();
  /** Requests that `next` has not returned yet. */
  readonly #unread: HeldRequest[] = [];
  readonly #waiters = new Set<Waiter>();
  #count = 0;
  /** The reason why no more requests will arrive; null while the hold is active. */
  #closed: { readonly error: unknown } | null = null;

  /** Starts holding. */
  constructor(spec: HoldSpec, tap: RequestTap, ports: RecordPorts, owner: HoldOwner) {
    const { broker, clientId, topic } = spec;
    this.#spec = spec;
    this.#tap = tap;
    this.#owner = owner;
    this.#noteEnd = owner.history.begin(describeHold(spec));
    this.#cursor = new RecordCursor(ports.compression);
    owner.active.add(this);
    this.#rule = {
      ...{ apis: listApis(spec), broker, clientId, topic },
      where: (summary, request, topics) => this.#accepts(summary, request, topics),
      onHeld: (waiting, topics) => this.#onHeld(waiting, topics),
    };
    tap.rules.add(this.#rule);
  }

  async next(timeoutMs = WAIT_TIMEOUT_MS): Promise<HeldRequest> {
    const deadline = new Deadline(timeoutMs);
    const unread = this.#unread.shift();
    if (unread !== undefined) return unread;
    if (this.#closed !== null) throw this.#closed.error;
    let waiter: Waiter;
    const arrival = new Promise<HeldRequest>((resolve, reject) => this.#waiters.add((waiter = { resolve, reject })));
    return (await deadline.limit(arrival, 0, () => this.#waiters.delete(waiter))) ?? this.#timeOut(deadline);
  }

  #timeOut({ within, overrunLines }: Deadline): never {
    const { history, placement } = this.#owner;
    const summary = `No matching ${this.#rule.apis.join(" or ")} request arrived ${within}.`;
    const lines = faultLines(history, { topic: this.#spec.topic });
    throw notePlacement(new HoldfastError("TIMEOUT", [summary, ...lines, ...overrunLines].join("\n")), placement);
  }

  async end(): Promise<void> {
    this.#close(new HoldfastError("STOPPED", "The hold has ended."));
    this.#owner.active.delete(this);
    this.#noteEnd();
    for (const waiting of this.#undecided) waiting.release();
    this.#undecided.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.end();
  }

  #close(error: unknown): void {
    this.#tap.rules.delete(this.#rule);
    this.#closed ??= { error };
    for (const waiter of this.#waiters) waiter.reject(this.#closed.error);
    this.#waiters.clear();
  }

  #accepts(summary: ClientRequest, request: Request, topics: TopicsImage): boolean {
    const { where } = this.#spec;
    if (where === undefined) return true;
    // This code runs within a broker, which an exception would kill.
    try {
      const isMatch: unknown = where({ ...summary, records: recordsIn(request, topics, this.#cursor) });
      if (!(isMatch instanceof Promise)) return Boolean(isMatch);
      throw new HoldfastError("INVALID_ARGUMENT", "The hold's `where` returned a promise, but must not be async.");
    } catch (error) {
      this.#close(error);
      return false;
    }
  }

  #onHeld(waiting: WaitingRequest, topics: TopicsImage): void {
    const { topic, times } = this.#spec;
    const decide = async (decision: () => void): Promise<void> => {
      decision();
      this.#undecided.delete(waiting);
    };
    const held: HeldRequest = {
      ...waiting.summary,
      records: recordsIn(waiting.request, topics, this.#cursor),
      get state() {
        return waiting.state;
      },
      release: () => decide(() => waiting.release()),
      fail: (error) =>
        decide(() => {
          checkErrorName("The error", error);
          waiting.fail(ErrorCode[error], topic === undefined ? null : topicTest(topic, topics));
        }),
      drop: () => decide(() => waiting.drop()),
    };
    this.#undecided.add(waiting);
    const [waiter] = this.#waiters;
    if (this.#waiters.delete(waiter)) waiter.resolve(held);
    else this.#unread.push(held);
    if (++this.#count === times)
      this.#close(
        new HoldfastError("STOPPED", `The hold has returned all its requests, because \`times\` is ${times}.`),
      );
  }
}

/** Returns copies of the records, up to the first damage in each partition's batches. */
export function recordsIn(request: Request, topics: TopicsImage, cursor: RecordCursor): TopicRecord[] {
  const found: TopicRecord[] = [];
  for (const { topic, partition, records } of partitionsOf(request, topics)) {
    for (
      let at = 0;
      records !== null && batchFlaw(records, at, records.length) === null;
      at += batchBytes(records, at)
    ) {
      for (cursor.reset(records, at); cursor.next();) {
        const { timestamp, exactTimestamp, key, value, headers } = cursor;
        found.push(topicRecord({ topic, partition, offset: -1, timestamp, exactTimestamp, key, value, headers }));
      }
    }
  }
  return found;
}
