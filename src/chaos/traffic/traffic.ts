import { isRequestFor } from "../../cluster/in-process/requests.ts";
import type { ClientRequest } from "../../cluster/requests/client-request.ts";
import type { RequestWatcher } from "../../cluster/requests/request-tap.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { ObservedSettings } from "../../core/server/clients/observed-settings.ts";
import type { Request } from "../../core/server/front/request.ts";
import { PARTITIONS } from "../inputs/templates.ts";
import { type Input, placeOf } from "../ledger.ts";
import type { ChaosFramework } from "../options.ts";
import { type AcknowledgeResponse, contains, finishedIn, isStored, type OffsetRun } from "./acknowledgements.ts";
import { Connections } from "./connections.ts";
import { frameworkIn } from "./frameworks.ts";
import { type Library, libraryOf } from "./libraries.ts";
import { Memberships, subscriptionOf } from "./memberships.ts";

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
  readonly memberships = new Memberships();
  library: Library | null = null;
  framework: ChaosFramework | null = null;
  hasConnected = false;
  hasTriedLogin = false;
  /** Whether the program first asked only for the end of the input, as auto.offset.reset=latest does. */
  startsAtLatest = false;
  /** Whether the program reads the input in a share group, where it acknowledges records instead of committing. */
  isShareConsumer = false;
  /** Number of transactions that the program has aborted. */
  aborts = 0;
  readonly groups = new Set<string>();
  /** Number of groups that the program used in the baseline. */
  baselineGroups = Number.POSITIVE_INFINITY;
  /** The group that last subscribed to each topic. */
  readonly subscriptions = new Map<string, string>();
  readonly topicsRead = new Set<string>();
  readonly topicsWritten = new Set<string>();
  readonly connections = new Connections();
  /** The committed offset of each input partition, by the partition's name. */
  readonly committed = new Map<string, number>();
  /** Member ids that coordinators have handed out, by group. They include members that have not joined yet. */
  readonly memberIds = new Map<string, Set<string>>();
  private readonly inputs: readonly string[];
  private readonly output: string | null;
  private readonly fetched = new Set<string>();
  /** The records of the input that a share consumer has accepted or rejected. */
  private readonly finished: OffsetRun[] = [];
  private readonly askedTimestamps = new Set<number>();
  /** Produce requests for the output that have no response yet. */
  private readonly pending = new Set<ClientRequest>();
  /** Offsets that take effect when their transaction commits, by transactional id. */
  private readonly uncommitted = new Map<string | null, ClientRequest[]>();

  constructor(inputs: readonly string[], output: string | null) {
    this.inputs = inputs;
    this.output = output;
  }

  /** Whether the current instance of the program has fetched from all input partitions. */
  get isReading(): boolean {
    return this.fetched.size === PARTITIONS * this.inputs.length;
  }

  /** Whether a later instance has used a group id that the baseline did not. */
  get hasNewGroups(): boolean {
    return this.groups.size > this.baselineGroups;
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
    this.connections.onInstanceStarted();
  }

  get hasCommitted(): boolean {
    return this.committed.size + this.finished.length > 0;
  }

  /** Returns whether the program's group will not deliver the record again. */
  isCommitted(input: Input): boolean {
    return input.offset < (this.committed.get(placeOf(input)) ?? 0) || contains(this.finished, input);
  }

  /** Returns whether a commit or acknowledgement includes the record. */
  covers(summary: ClientRequest, request: Request, input: Input): boolean {
    if (contains(finishedIn(summary, request, this.inputs), input)) return true;
    return summary.partitions.some((each) => placeOf(each) === placeOf(input) && input.offset < (each.offset ?? 0));
  }

  /** Returns whether a request would move the offset of an input partition forward, or finish one of its records. */
  advances(summary: ClientRequest, request: Request): boolean {
    if (finishedIn(summary, request, this.inputs).length > 0) return true;
    return summary.partitions.some(
      (each) => this.inputs.includes(each.topic) && (each.offset ?? 0) > (this.committed.get(placeOf(each)) ?? 0),
    );
  }

  onRequest(summary: ClientRequest, request: Request): Request {
    const { api, partitions, transactionalId } = summary;
    const ofInput = partitions.filter(({ topic }) => this.inputs.includes(topic));
    const isOutput = api === "Produce" && partitions.some(({ topic }) => topic === this.output);
    this.hasConnected = true;
    this.connections.onRequest(summary);
    if (api !== "ApiVersions") this.library = libraryOf(request, this.library);
    this.framework ??= frameworkIn(summary.clientId);
    if (isOutput || ofInput.length > 0 || (JOINING_APIS.includes(api) && this.onJoining(summary, request))) {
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
          if (!response?.memberId) return;
          this.memberIds.set(group, new Set(this.memberIds.get(group)).add(response.memberId));
          if (this.groups.has(group)) this.memberships.onJoined(response.memberId);
        });
      case "LeaveGroup":
        this.memberships.onRequest(request);
        return request;
      case "Heartbeat":
        return this.watchMember(summary, request);
      case "OffsetCommit":
        return onSuccess(this.watchMember(summary, request), () => this.commit(summary));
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
    this.connections.open.delete(connection);
    for (const each of this.pending) if (each.connection === connection) this.pending.delete(each);
  }

  /** Notes a member's subscription. Returns whether its group may read an input. */
  private onJoining({ api, group }: ClientRequest, request: Request): boolean {
    const topics = subscriptionOf(request);
    for (const topic of topics ?? []) this.subscriptions.set(topic, group ?? "");
    const isOfInput = topics?.some((topic) => this.inputs.includes(topic)) ?? this.inputs.length > 0;
    if (isOfInput && api !== "ShareGroupHeartbeat") this.memberships.onRequest(request);
    return isOfInput;
  }

  private watchMember({ memberId }: ClientRequest, request: Request): Request {
    return onCompletion(request, (response) => {
      if (response !== null && errorsOf(response).includes(ErrorCode.UNKNOWN_MEMBER_ID))
        this.memberships.onUnknown(memberId ?? "");
    });
  }

  private onFetch({ partitions, connection }: ClientRequest): void {
    for (const { topic, partition } of partitions) {
      this.topicsRead.add(topic);
      if (!this.inputs.includes(topic) || !this.connections.isNew(connection)) continue;
      this.fetched.add(placeOf({ topic, partition }));
      this.connections.hasNewReader = true;
    }
  }

  private watchAcknowledgements(summary: ClientRequest, request: Request): Request {
    const runs = finishedIn(summary, request, this.inputs);
    if (runs.length === 0) return request;
    return onCompletion(request, (response) => {
      this.finished.push(...runs.filter((run) => response !== null && isStored(run, response)));
    });
  }

  private commit({ partitions }: ClientRequest): void {
    for (const each of partitions) {
      if (!this.inputs.includes(each.topic) || each.offset === null) continue;
      if (each.offset > (this.committed.get(placeOf(each)) ?? 0)) this.memberships.overruns = 0;
      this.committed.set(placeOf(each), each.offset);
    }
  }
}

function errorsOf(response: Response): number[] {
  const parts = [response, ...(response.topics ?? []).flatMap(({ partitions = [] }) => partitions)];
  return parts.flatMap(({ errorCode }) => errorCode || []);
}

function onSuccess(request: Request, hook: () => void): Request {
  return onCompletion(request, (response) => {
    if (response !== null && errorsOf(response).length === 0) hook();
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
