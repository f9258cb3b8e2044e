import type { Task } from "../../base/tasks.js";
import { CLUSTER_NAME } from "../../metadata/acls.js";
import { internalTopicSpec } from "../../metadata/coordinator-types.js";
import { readNotes } from "../../metadata/undo-notes.js";
import type { Apis } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import type { Input } from "../../protocol/schema.js";
import { API_RULES, type Rule } from "../../security/authorizer-rules.js";
import { shapeOf } from "../../undo/catalogue.js";
import { UndoError } from "../../undo/errors.js";
import { survey } from "../../undo/survey.js";
import { authorize, callerText, isAuthorized } from "../front/access.js";
import type { Request } from "../front/request.js";
import type { BrokerScope } from "../front/scope.js";

type UndoRequest = Request<typeof Apis.DescribeCluster>;
type Order = NonNullable<UndoRequest["body"]["undo"]>;
type Response = Input<typeof Apis.DescribeCluster.response>;

const RULES = API_RULES.DescribeCluster;

export function isForUndo({ undo, listKept, readKept, copyKept, restorePositions }: UndoRequest["body"]): boolean {
  return (undo ?? listKept ?? readKept ?? copyKept ?? restorePositions) !== null;
}

/** Responds to a DescribeCluster request of `holdfast undo`, or of a broker that works for it. */
export function respondToUndo(request: UndoRequest, scope: BrokerScope): void {
  const { undo } = request.body;
  if (undo === null && !authorize(request, scope, RULES.kept, CLUSTER_NAME)) {
    request.respond({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED });
    return;
  }
  const reply = (result: Response | UndoError): void =>
    request.respond(result instanceof UndoError ? { errorCode: result.code, errorMessage: result.message } : result);
  const task = undo === null ? serveBroker(request, scope) : serveClient(request, undo, scope);
  scope.undo.context.tasks.run(task, request.wrapCallback(reply));
}

function* serveBroker({ body }: UndoRequest, { undo }: BrokerScope): Task<Response> {
  const { listKept, readKept, copyKept, restorePositions } = body;
  if (readKept !== null) return { keptRecords: yield* undo.reader.read(readKept, readKept.kind, readKept.offset) };
  if (copyKept !== null)
    return { copied: undo.copy(copyKept.topicId, copyKept.partition, copyKept.to, copyKept.sources) };
  if (restorePositions !== null)
    return {
      positions: { groups: yield* undo.restorePositions(restorePositions.topicId, restorePositions.partition) },
    };
  return { kept: yield* undo.report(listKept?.topicId ?? "") };
}

function* serveClient(request: UndoRequest, order: Order, scope: BrokerScope): Task<Response> {
  if (order.action === "list") return yield* list(request, scope);
  const topic = shapeOf(scope.image, order.topicId)?.topic;
  if (topic === undefined) throw new UndoError("nothing is kept of this topic", ErrorCode.UNKNOWN_TOPIC_ID);
  if (order.action === "restore") return restore(request, order, topic, scope);
  if (order.action !== "purge")
    throw new UndoError('the action must be "list", "restore" or "purge"', ErrorCode.INVALID_REQUEST);
  demand(request, scope, RULES.purge, topic);
  const audit = (detail: string, errorCode: number): void =>
    scope.services.audit?.change(request, { type: "topic", resource: topic, detail, errorCode });
  try {
    const missingBrokers = yield* scope.undo.purge(order.topicId);
    audit("purge kept data", ErrorCode.NONE);
    return { undo: { missingBrokers } };
  } catch (error) {
    if (error instanceof UndoError) audit("purge kept data", error.code);
    throw error;
  }
}

function* list(request: UndoRequest, scope: BrokerScope): Task<Response> {
  const { entries, missingBrokers } = yield* survey(scope.undo.context);
  const { topics, configs } = scope.image;
  const { windowMs } = scope.undo.rules;
  const mayDescribe = (topic: string): boolean => isAuthorized(request, scope, RULES.undoable, topic);
  const [restoring, restored] = (["restoring", "restored"] as const).map((kind) => {
    const names = new Map<string, string>();
    for (const [topicId, { id }] of readNotes(configs.byResource, kind)) {
      const name = topics.byId.get(topicId)?.name;
      if (name !== undefined && mayDescribe(name)) names.set(id, name);
    }
    return names;
  });
  const listed = entries
    .filter(({ topic }) => mayDescribe(topic))
    .map((entry) => ({
      ...entry,
      untilMs: entry.timeMs + windowMs,
      bytes: entry.partitions.reduce((sum, { bytes }) => sum + bytes, 0),
      isNameTaken: topics.byName.has(entry.topic) && restoring.get(entry.id) !== entry.topic,
      restoringAs: restoring.get(entry.id) ?? null,
      restoredAs: restored.get(entry.id) ?? null,
    }));
  return { undo: { windowMs, missingBrokers, entries: listed } };
}

function restore(request: UndoRequest, order: Order, topic: string, scope: BrokerScope): Response {
  const { name, replaces } = order;
  demand(request, scope, RULES.restoreFrom, topic);
  demand(request, scope, RULES.restoreAs, name);
  if (replaces) demand(request, scope, RULES.purge, name);
  if (internalTopicSpec(name, scope.config) !== null)
    throw new UndoError(`${name} is the name of an internal topic`, ErrorCode.INVALID_TOPIC_EXCEPTION);
  const { api, caller } = request;
  const detail = `restore ${order.id} of ${topic}${replaces ? ", replacing a topic with this name" : ""}`;
  const audit = (step: string, errorCode: number): void =>
    scope.services.audit?.change({ api, caller }, { type: "topic", resource: name, detail: step + detail, errorCode });
  const listener = {
    // A restore may change the cluster although this broker dies before its end.
    onStarted: () => audit("begin to ", ErrorCode.NONE),
    onEnded: (error: UndoError | null) => audit("", error?.code ?? ErrorCode.NONE),
  };
  const job = scope.undo.restore(order.attempt, { ...order, by: callerText(request) }, listener);
  const { step, done, total, partitions, undecidedTransactions } = job;
  const groups = [...job.groups].filter((group) => isAuthorized(request, scope, RULES.restoredGroups, group)).sort();
  return { undo: { step, done, total, partitions, groups, undecidedTransactions } };
}

function demand(request: UndoRequest, scope: BrokerScope, rule: Rule, name: string): void {
  if (authorize(request, scope, rule, name)) return;
  const [operation] = rule.rights[rule.rights.length - 1].name.split(" ");
  throw new UndoError(`this needs the right ${operation} on the topic ${name}`, rule.errorCode);
}
