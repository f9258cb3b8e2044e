// The controller's handlers for the notes of `holdfast undo`. A repeated request changes nothing more.

import { ZERO_UUID } from "../../base/uuid.ts";
import type { ControllerHandler, DecisionSteps, HandlerScope } from "../../metadata/controller/handler.ts";
import { createTopics, deleteTopics } from "../../metadata/controller/topics.ts";
import type { Controller } from "../../metadata/controller.ts";
import { noteRecords, outcomeSubject, readNote } from "../../metadata/undo-notes.ts";
import { expiryRecords, purgeRecords } from "../../metadata/undo-records.ts";
import type { Clock } from "../../ports/index.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import type { ControllerCall } from "../front/private-call.ts";

type Begin = ControllerCall<"beginRestore">["order"];
type Result = { readonly errorCode?: number; readonly errorMessage?: string | null; readonly topicId?: string };

const COMMIT_TIMEOUT_MS = 5000;
const EXPIRY_CHECK_MS = 2000;
/** A check visits every resource that has configs or is a note, so with many of them it waits this long for each. */
const CHECK_MS_PER_RESOURCE = 2;
/** Time that a broker gets after its return to catch up, and to erase what was purged. */
const RETURN_MS = 3_600_000;

export function beginRestore(call: ControllerCall<"beginRestore">): void {
  const { order } = call;
  const { controller, config } = call.scope;
  let refusal: Result | null = null;
  if (order.replacedId !== ZERO_UUID) {
    // The controller decides the two in a row, so no client can auto-create the topic in between.
    const decide = function* (scope: HandlerScope): DecisionSteps {
      const { records, error } = yield* replace(scope, order, config.boolean("delete.topic.enable"));
      refusal = error;
      return { records, response: {} };
    };
    submit(controller, decide, () => {}, order.by);
  }
  decideAndRespond(call, function* (scope: HandlerScope): DecisionSteps {
    return refusal === null ? yield* begin(scope, order) : { records: [], response: refusal };
  });
}

export function finishRestore(call: ControllerCall<"finishRestore">): void {
  const { topicId } = call.order;
  write(call, (scope) => {
    const { configs } = scope.state;
    const plan = readNote(configs, "restoring", topicId);
    if (plan === null) return [];
    return [
      ...noteRecords(configs, "restoring", topicId, null),
      ...noteRecords(configs, "restored", topicId, { ...plan, timeMs: timeOf(scope) }),
    ];
  });
}

export function purgeKept(call: ControllerCall<"purgeKept">): void {
  write(call, (scope) => purgeRecords(scope, call.order.topicId));
}

export function noteOutcome(call: ControllerCall<"noteOutcome">): void {
  const { topicId, producerId, ...outcome } = call.order;
  const subject = outcomeSubject(topicId, producerId);
  write(call, (scope) => {
    const { configs } = scope.state;
    if (readNote(configs, "outcome", subject) !== null || readNote(configs, "deleted", topicId) === null) return [];
    return noteRecords(configs, "outcome", subject, { ...outcome, timeMs: timeOf(scope) });
  });
}

function write(call: ControllerCall, recordsFor: (scope: HandlerScope) => MetadataRecord[]): void {
  decideAndRespond(call, (scope) => ({ records: recordsFor(scope), response: {} }));
}

function decideAndRespond(
  { request, scope: { controller } }: ControllerCall,
  decide: ControllerHandler["decide"],
): void {
  const reply = ({ errorCode = ErrorCode.NONE, errorMessage: message, topicId }: Result): void =>
    request.respond({ errorCode, errorMessage: message, noted: { topicId, metadataOffset: controller.stateOffset } });
  submit(controller, decide, request.wrapCallback(reply));
}

function submit(
  controller: Controller,
  decide: ControllerHandler["decide"],
  reply: (result: Result) => void,
  by?: string,
): void {
  const handler = { api: Apis.DescribeCluster, decide };
  controller.handle({ handler, version: 2, body: {}, timeoutMs: COMMIT_TIMEOUT_MS, by }, (result) =>
    reply(result as Result),
  );
}

/** Deletes the topic that has the restore's name, unless the new one could not be created. */
function* replace(
  scope: HandlerScope,
  request: Begin,
  mayDelete: boolean,
): Generator<void, { records: readonly MetadataRecord[]; error: Result | null }, void> {
  if (scope.state.topics.get(request.replacedId)?.name !== request.name) return { records: [], error: null };
  if (!mayDelete) return { records: [], error: { errorCode: ErrorCode.TOPIC_DELETION_DISABLED } };
  const { result } = yield* create(scope, { ...request, name: request.replacedId.replace(/^[-_]*/, "undo") });
  if (result.errorCode !== ErrorCode.NONE) return { records: [], error: result };
  const topics = [{ name: null, topicId: request.replacedId }];
  const { records, response } = deleteTopics(scope, 6, { topics, topicNames: [], timeoutMs: 0 });
  return { records, error: records.length > 0 ? null : (response as { responses: Result[] }).responses[0] };
}

function* create(
  scope: HandlerScope,
  { name, ranges, replicationFactor, configs }: Begin,
): Generator<void, { records: readonly MetadataRecord[]; result: Result }, void> {
  const topics = [{ name, numPartitions: ranges.length, replicationFactor, assignments: [], configs }];
  const { records, response } = yield* createTopics(scope, 7, { topics, timeoutMs: 0, validateOnly: false });
  const [{ errorCode = ErrorCode.NONE, errorMessage: text, topicId }] = (response as { topics: Result[] }).topics;
  return { records, result: { errorCode, errorMessage: text ?? errorMessage(errorCode), topicId } };
}

function* begin(scope: HandlerScope, request: Begin): DecisionSteps {
  const { configs, topicsByName } = scope.state;
  const { id, sourceId, kind } = request;
  const existing = topicsByName.get(request.name)?.id;
  if (existing !== undefined && readNote(configs, "restoring", existing)?.id === id)
    return { records: [], response: { topicId: existing } };
  const { records, result } = yield* create(scope, request);
  if (result.errorCode !== ErrorCode.NONE || result.topicId === undefined) return { records: [], response: result };
  const ranges = request.ranges.map(({ from, to }) => [from, to] as const);
  const plan = { timeMs: timeOf(scope), id, sourceId, kind, ranges };
  // A retention that was lowered before the deletion comes back with the topic, so what it removes must be kept again.
  const limits = kind === "deleted" ? readNote(configs, "limits", sourceId) : null;
  const notes = [
    ...noteRecords(configs, "restoring", result.topicId, plan),
    ...noteRecords(configs, "limits", result.topicId, limits),
  ];
  return { records: [...notes, ...records], response: result };
}

function timeOf({ options, ports }: HandlerScope): number {
  return options.undo?.timeMs() ?? ports.clock.wallMs();
}

/** Lets the active controller remove the notes whose window has ended. The brokers then erase what they kept. */
export class UndoExpiry {
  /** Whether the metadata may have notes. Without any, no check is due. */
  mayHaveNotes = true;
  private readonly clock: Clock;
  private readonly controller: Controller;
  /** Returns the time by a majority of the clocks, or null if too few are known. */
  private readonly agreedTimeMs: () => number | null;
  private nextCheckMs = 0;
  private awaitedUntilMs = 0;

  constructor(clock: Clock, controller: Controller, agreedTimeMs: () => number | null) {
    this.clock = clock;
    this.controller = controller;
    this.agreedTimeMs = agreedTimeMs;
  }

  checkIfDue(): void {
    if (!this.mayHaveNotes || this.clock.monotonicMs() < this.nextCheckMs) return;
    this.nextCheckMs = this.clock.monotonicMs() + EXPIRY_CHECK_MS;
    this.controller.maintain((scope) => {
      const nowMs = this.clock.monotonicMs();
      if ([...scope.state.brokers.values()].some(({ fenced }) => fenced)) this.awaitedUntilMs = nowMs + RETURN_MS;
      const awaitsBroker = nowMs < this.awaitedUntilMs;
      const records = expiryRecords(scope, this.agreedTimeMs() ?? Number.NEGATIVE_INFINITY, awaitsBroker);
      this.mayHaveNotes = records !== null;
      if (records?.length === 0)
        this.nextCheckMs = Math.max(this.nextCheckMs, nowMs + CHECK_MS_PER_RESOURCE * scope.state.configs.size);
      return records ?? [];
    });
  }
}
