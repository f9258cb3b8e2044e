import { isRequestFor } from "../../cluster/in-process/requests.js";
import type { ClientRequest } from "../../cluster/requests/client-request.js";
import type { RequestWatcher } from "../../cluster/requests/request-tap.js";
import { Apis } from "../../core/protocol/apis.js";
import { ObservedSettings } from "../../core/server/clients/observed-settings.js";
import type { Request } from "../../core/server/front/request.js";
import { PARTITIONS } from "../inputs/templates.js";
import type { Input } from "../ledger.js";
import { type AcknowledgeResponse, contains, finishedIn, isStored, type OffsetRun } from "./acknowledgements.js";
import { type Library, libraryOf } from "./libraries.js";

/** The fields of the responses that `Traffic` reads. */
interface Response extends AcknowledgeResponse {
  readonly errorCode?: number;
  readonly memberId?: string;
  readonly topics?: readonly { readonly partitions?: readonly { readonly errorCode?: number }[] }[];
}

/** The timestamps with which ListOffsets asks for the ends of a log. */
const [LATEST, EARLIEST] = [-1, -2];
const JOINING_APIS: readonly string[] = [
  "JoinGroup",
  "ConsumerGroupHeartbeat",
  "StreamsGroupHeartbeat",
  "ShareGroupHeartbeat",
];

/** Follows the requests of the program under test. */
export class Traffic implements RequestWatcher {
  /** Settings of the clients that read the input and write the output. */
  readonly settings = new ObservedSettings();
  library: Library | null = null;
  hasConnected = false;
  hasTriedLogin = false;
  /** Whether the program first asked only for the end of the input, as auto.offset.reset=latest does. */
  startsAtLatest = false;
  /** Whether the program reads the input in a share group, where it acknowledges records instead of committing. */
  isShareConsumer = false;
  /** Number of transactions that the program has aborted. */
  aborts = 0;
  readonly groups = new Set<string>();
  readonly topicsRead = new Set<string>();
  readonly topicsWritten = new Set<string>();
  readonly openConnections = new Set<number>();
  /** The committed offset of each input partition. */
  readonly committed = new Map<number, number>();
  /** Member ids that coordinators have handed out, by group. They include members that have not joined yet. */
  readonly memberIds = new Map<string, Set<string>>();
  private readonly input: string | undefined;
  private readonly output: string | null;
  private readonly fetched = new Set<number>();
  /** The records of the input that a share consumer has accepted or rejected. */
  private readonly finished: OffsetRun[] = [];
  private readonly askedTimestamps = new Set<number>();
  /** Produce requests for the output that have no response yet. */
  private readonly pending = new Set<ClientRequest>();
  /** Offsets that take effect when their transaction commits, by transactional id. */
  private readonly uncommitted = new Map<string | null, ClientRequest[]>();

  constructor(input: string | undefined, output: string | null) {
    this.input = input;
    this.output = output;
  }

  /** Whether the current instance of the program has fetched from all input partitions. */
  get isReading(): boolean {
    return this.fetched.size === PARTITIONS;
  }

  /** Whether the program reads a topic that it writes, such as a repartition or retry topic. */
  get hasStages(): boolean {
    return [...this.topicsWritten].some((topic) => topic !== this.output && this.topicsRead.has(topic));
  }

  get hasPendingSends(): boolean {
    return this.pending.size > 0;
  }

  onInstanceStarted(): void {
    this.fetched.clear();
  }

  get hasCommitted(): boolean {
    return this.committed.size + this.finished.length > 0;
  }

  /** Returns whether the program's group will not deliver the record again. */
  isCommitted(input: Input): boolean {
    return input.offset < (this.committed.get(input.partition) ?? 0) || contains(this.finished, input);
  }

  /** Returns whether a commit or acknowledgement includes the record. */
  covers(summary: ClientRequest, request: Request, input: Input): boolean {
    if (contains(finishedIn(summary, request, this.input), input)) return true;
    return summary.partitions.some(
      ({ partition, offset }) => partition === input.partition && input.offset < (offset ?? 0),
    );
  }

  /** Returns whether a request would move the offset of an input partition forward, or finish one of its records. */
  advances(summary: ClientRequest, request: Request): boolean {
    if (finishedIn(summary, request, this.input).length > 0) return true;
    return summary.partitions.some(
      ({ topic, partition, offset }) => topic === this.input && (offset ?? 0) > (this.committed.get(partition) ?? 0),
    );
  }

  onRequest(summary: ClientRequest, request: Request): Request {
    const { api, partitions, transactionalId } = summary;
    const ofInput = partitions.filter(({ topic }) => topic === this.input);
    const isOutput = api === "Produce" && partitions.some(({ topic }) => topic === this.output);
    this.hasConnected = true;
    this.openConnections.add(summary.connection);
    if (api !== "ApiVersions") this.library = libraryOf(request, this.library);
    if (isOutput || ofInput.length > 0 || JOINING_APIS.includes(api)) {
      this.settings.update(request);
      if (this.settings.groupId !== "") this.groups.add(this.settings.groupId);
    }
    switch (api) {
      case "SaslHandshake":
        this.hasTriedLogin = true;
        return request;
      case "ListOffsets":
        if (ofInput.length > 0 && isRequestFor(Apis.ListOffsets, request))
          for (const { timestamp } of request.body.topics.flatMap((topic) => topic.partitions))
            this.askedTimestamps.add(timestamp);
        return request;
      case "Fetch":
        if (ofInput.length > 0 && !this.topicsRead.has(ofInput[0].topic))
          this.startsAtLatest = this.askedTimestamps.has(LATEST) && !this.askedTimestamps.has(EARLIEST);
        this.onFetch(summary);
        return request;
      case "ShareFetch":
        this.isShareConsumer ||= ofInput.length > 0;
        this.onFetch(summary);
        return this.watchAcknowledgements(summary, request);
      case "ShareAcknowledge":
        return this.watchAcknowledgements(summary, request);
      case "Produce":
        for (const { topic } of partitions) this.topicsWritten.add(topic);
        if (!isOutput) return request;
        this.pending.add(summary);
        return onCompletion(request, () => this.pending.delete(summary));
      case "JoinGroup":
        return onCompletion(request, (response) => {
          const group = summary.group ?? "";
          if (response?.memberId) this.memberIds.set(group, new Set(this.memberIds.get(group)).add(response.memberId));
        });
      case "OffsetCommit":
        return onSuccess(request, () => this.commit(summary));
      case "TxnOffsetCommit":
        return onSuccess(request, () =>
          this.uncommitted.set(transactionalId, [...(this.uncommitted.get(transactionalId) ?? []), summary]),
        );
      case "InitProducerId":
        return onSuccess(request, () => this.uncommitted.delete(transactionalId));
      case "EndTxn":
        return onSuccess(request, () => {
          if (isRequestFor(Apis.EndTxn, request) && request.body.committed)
            for (const commit of this.uncommitted.get(transactionalId) ?? []) this.commit(commit);
          else this.aborts++;
          this.uncommitted.delete(transactionalId);
        });
      default:
        return request;
    }
  }

  onConnectionClosed(connection: number): void {
    this.openConnections.delete(connection);
    for (const each of this.pending) if (each.connection === connection) this.pending.delete(each);
  }

  private onFetch({ partitions }: ClientRequest): void {
    for (const { topic, partition } of partitions) {
      this.topicsRead.add(topic);
      if (topic === this.input) this.fetched.add(partition);
    }
  }

  private watchAcknowledgements(summary: ClientRequest, request: Request): Request {
    const runs = finishedIn(summary, request, this.input);
    if (runs.length === 0) return request;
    return onCompletion(request, (response) => {
      this.finished.push(...runs.filter((run) => response !== null && isStored(run, response)));
    });
  }

  private commit({ partitions }: ClientRequest): void {
    for (const { topic, partition, offset } of partitions)
      if (topic === this.input && offset !== null) this.committed.set(partition, offset);
  }
}

function onSuccess(request: Request, hook: () => void): Request {
  return onCompletion(request, (response) => {
    const parts = [response, ...(response?.topics ?? []).flatMap(({ partitions = [] }) => partitions)];
    if (parts.every((part) => part !== null && !part.errorCode)) hook();
  });
}

/** Returns a copy of the request that calls `hook` with its response, or with null if it gets none. */
function onCompletion(request: Request, hook: (response: Response | null) => void): Request {
  return request.withResponder({
    respond(copy, response) {
      hook(response as Response);
      request.loans = copy.loans;
      request.throttle(copy.throttleMs);
      request.respond(response as object);
    },
    finish() {
      hook(null);
      request.finish();
    },
    abort(_copy, reason) {
      hook(null);
      request.abort(reason);
    },
    onThrown: (_copy, error) => request.fail(error),
  });
}
