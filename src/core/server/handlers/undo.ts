import type { Task } from "../../base/tasks.ts";
import { internalTopicSpec } from "../../metadata/coordinator-types.ts";
import { notesIn } from "../../metadata/undo-notes.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { elementSchema } from "../../protocol/schema.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { isSetAside } from "../../storage/retained/retained-copy.ts";
import { type Entry, missingOf, shapeOf } from "../../undo/catalogue.ts";
import { UndoError } from "../../undo/errors.ts";
import { survey } from "../../undo/survey.ts";
import { callerText, isAuthorized } from "../front/access.ts";
import type { Audit, BrokerCall, PrivateResponse } from "../front/private-call.ts";
import { Slices } from "../front/sliced-response.ts";
import { restoreRefusal } from "./new-readers.ts";

const ENTRY = elementSchema(Apis.DescribeCluster.response, "undo", "entries");
const COPY = elementSchema(Apis.DescribeCluster.response, "kept", "copies");
const RULES = API_RULES.DescribeCluster;

/** Returns the name of the topic whose kept data is meant. Throws UndoError. */
export function sourceOf({ order, scope }: BrokerCall<"undo">): string {
  const topic = shapeOf(scope.image, order.topicId)?.topic;
  if (topic === undefined) throw new UndoError("nothing is kept of this topic", ErrorCode.UNKNOWN_TOPIC_ID);
  return topic;
}

export function* list({ request, scope }: BrokerCall<"undo">): Task<PrivateResponse> {
  const { entries, missingBrokers } = yield* survey(scope.undo.context);
  const { topics } = scope.image;
  const { windowMs } = scope.undo.rules;
  const mayDescribe = (topic: string): boolean => isAuthorized(request, scope, RULES.undoable, topic);
  const [restoring, restored] = (["restoring", "restored"] as const).map((kind) => {
    const names = new Map<string, string>();
    for (const [topicId, { id }] of notesIn(scope.image, kind)) {
      const name = topics.byId.get(topicId)?.name;
      if (name !== undefined && mayDescribe(name)) names.set(id, name);
    }
    return names;
  });
  const listed = yield* scope.undo.context.inSlices(entries, (some) =>
    some
      .filter(({ topic }) => mayDescribe(topic))
      .map((entry) => ({
        ...entry,
        missing: missingOf(entry),
        untilMs: entry.timeMs + windowMs,
        bytes: entry.partitions.reduce((sum, { bytes }) => sum + bytes, 0),
        isNameTaken: topics.byName.has(entry.topic) && restoring.get(entry.id) !== entry.topic,
        restoringAs: restoring.get(entry.id) ?? null,
        restoredAs: restored.get(entry.id) ?? null,
      })),
  );
  const encoded = yield* new Slices(scope.ports.timers, request.version).encodeTagged(ENTRY, listed);
  return { undo: { windowMs, missingBrokers, entries: encoded } };
}

/** Starts a restore, or responds with its progress. Throws UndoError. */
export function restore(call: BrokerCall<"undo">, audit: Audit): void {
  const { request, order, scope } = call;
  if (internalTopicSpec(order.name, scope.config) !== null)
    throw new UndoError(`${order.name} is the name of an internal topic`, ErrorCode.INVALID_TOPIC_EXCEPTION);
  const listener = {
    // A restore may change the cluster although this broker dies before its end.
    onStarted: () => audit(ErrorCode.NONE, "begin to "),
    onEnded: (error: UndoError | null) => audit(error?.code ?? ErrorCode.NONE),
  };
  const refusalOf = (entry: Entry): string | null => restoreRefusal(call, entry);
  const job = scope.undo.restore(order.attempt, { ...order, by: callerText(request), refusalOf }, listener);
  const { step, done, total, partitions, undecidedTransactions, missing } = job;
  const groups = [...job.groups].filter((group) => isAuthorized(request, scope, RULES.restoredGroups, group)).sort();
  request.respond({ undo: { step, done, total, partitions, groups, undecidedTransactions, missing } });
}

export function* purge({ order, scope }: BrokerCall<"undo">): Task<PrivateResponse> {
  return { undo: { missingBrokers: yield* scope.undo.purge(order.topicId) } };
}

/** The copies of an undo go only by a purge, because a restore must know what they had. Throws UndoError. */
export function eraseCopy({ request, order, scope }: BrokerCall<"eraseCopy">, audit: Audit): void {
  const { retained } = scope.replicas.options.logs.context;
  const copy = retained.list().find(({ topic, path }) => topic === order.topic && path === order.path);
  const isErased = copy !== undefined && isSetAside(copy) && retained.erase(copy.path);
  audit(isErased ? ErrorCode.NONE : ErrorCode.INVALID_REQUEST);
  if (!isErased) throw new UndoError("the broker has no such copy that can be erased", ErrorCode.INVALID_REQUEST);
  request.respond({ isErased });
}

export function rejectAction(): never {
  throw new UndoError('the action must be "list", "restore" or "purge"', ErrorCode.INVALID_REQUEST);
}

export function* listKept({ request, order, scope }: BrokerCall<"listKept">): Task<PrivateResponse> {
  const kept = yield* scope.undo.report(order.topicId);
  const copies = yield* new Slices(scope.ports.timers, request.version).encodeTagged(COPY, kept.copies);
  return { kept: { ...kept, copies } };
}

export function* readKept({ order, scope }: BrokerCall<"readKept">): Task<PrivateResponse> {
  return { keptRecords: yield* scope.undo.reader.read(order, order.kind, order.offset) };
}

export function copyKept({ request, order, scope }: BrokerCall<"copyKept">): void {
  request.respond({ copied: scope.undo.copy(order.topicId, order.partition, order.to, order.sources) });
}

export function* restorePositions({ order, scope }: BrokerCall<"restorePositions">): Task<PrivateResponse> {
  return { positions: { groups: yield* scope.undo.restorePositions(order.topicId, order.partition) } };
}
