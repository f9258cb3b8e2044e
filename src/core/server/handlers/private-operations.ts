// Holdfast's own operations. Each is a tagged field of DescribeCluster, which Apache Kafka ignores.

import type { Task } from "../../base/tasks.ts";
import { CLUSTER_NAME } from "../../metadata/acls.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { API_RULES, type Rule } from "../../security/authorizer-rules.ts";
import { configuredAccess } from "../../security/configured-access.ts";
import { UndoError } from "../../undo/errors.ts";
import type { Change } from "../audit/changes.ts";
import { beginRestore, finishRestore, noteOutcome, purgeKept } from "../controller/undo-decisions.ts";
import { authorize } from "../front/access.ts";
import type {
  Audit,
  BrokerCall,
  PrivateCall,
  PrivateField,
  PrivateRequest,
  PrivateResponse,
} from "../front/private-call.ts";
import type { BrokerScope, ControllerScope, ServerScope } from "../front/scope.ts";
import { respondWithApplications, respondWithBounds } from "./applications.ts";
import { respondToBackup } from "./backup-state.ts";
import { respondWithClients } from "./connected-clients.ts";
import { respondWithHiddenOffsets } from "./hidden-offsets.ts";
import { respondWithHttpPort } from "./http-port.ts";
import { listIdleGroups, listIdleTransactions, pruneTransactions } from "./idle-state.ts";
import { respondWithNewReader } from "./new-readers.ts";
import { respondWithRetained, respondWithRetention } from "./retention-preview.ts";
import {
  copyKept,
  eraseCopy,
  list,
  listKept,
  purge,
  readKept,
  rejectAction,
  restore,
  restorePositions,
  sourceOf,
} from "./undo.ts";

const RULES = API_RULES.DescribeCluster;
/** A client may send a name that would not fit into an error message. */
const MAX_NAME_CHARS = 249;

/** Its functions may throw UndoError, which becomes the response. */
interface Declaration<S, F extends PrivateField> {
  readonly field: F;
  /** Value that `undo.action` must have. */
  readonly action?: string;
  /** A rule for the cluster, or a function that returns rules with the resource of each. The client must meet all. */
  readonly needs: Rule | ((call: PrivateCall<S, F>) => readonly (readonly [Rule, string])[]);
  /** Describes the change for the audit log. A step between nodes is audited by the broker that the client called. */
  readonly audit?: (call: PrivateCall<S, F>) => Omit<Change, "errorCode">;
  readonly handle: (call: PrivateCall<S, F>, audit: Audit) => void;
}

export type Operation<S> = { [F in PrivateField]: Declaration<S, F> }[PrivateField];

const PROBE_DISKS: Operation<ServerScope> = {
  field: "probeDisks",
  needs: RULES.disks,
  handle: ({ request, scope }) =>
    scope.diskWatch.measure(request.wrapCallback((diskLatencyMs) => request.respond({ diskLatencyMs }))),
};

/** The operations by the role of the listener. A request gets the first one that it selects. */
export const PRIVATE_OPERATIONS: {
  readonly broker: readonly Operation<BrokerScope>[];
  readonly controller: readonly Operation<ControllerScope>[];
} = {
  broker: [
    { field: "includeClients", needs: RULES.clients, handle: respondWithClients },
    { field: "includeRetention", needs: RULES.retention, handle: respondWithRetention },
    {
      field: "retainedWith",
      needs: ({ order }) => order.topics.map(({ topic }) => [RULES.retained, topic]),
      handle: respondWithRetained,
    },
    {
      field: "includeAccess",
      needs: RULES.access,
      handle: ({ request, scope }) => request.respond({ access: configuredAccess(scope.config) }),
    },
    {
      field: "newReaderOf",
      needs: ({ order }) => [
        [RULES.compared, order.source],
        [RULES.compared, order.copy],
      ],
      handle: respondWithNewReader,
    },
    {
      field: "hiddenOffsetsOf",
      needs: ({ order }) => [[RULES.exported, order.groupId]],
      handle: respondWithHiddenOffsets,
    },
    { field: "backup", needs: RULES.backup, handle: respondToBackup },
    { field: "listIdleGroups", needs: RULES.idle, handle: listIdleGroups },
    { field: "listIdleTransactions", needs: RULES.idle, handle: listIdleTransactions },
    {
      field: "pruneTransactions",
      needs: RULES.prune,
      audit: ({ order: { prefix, idleMs } }) => ({
        type: "transactional-id",
        resource: `${prefix}*`,
        detail: `ids that were idle for ${idleMs} ms`,
      }),
      handle: pruneTransactions,
    },
    // The list omits the topics that the client may not describe.
    { field: "undo", action: "list", needs: () => [], handle: asTask(list) },
    {
      field: "undo",
      action: "restore",
      needs: (call) => [
        [RULES.restoreFrom, sourceOf(call)],
        // Otherwise a reader could see what an administrator has removed.
        [RULES.purge, sourceOf(call)],
        [RULES.restoreAs, call.order.name],
        ...(call.order.replaces ? [[RULES.purge, call.order.name] as const] : []),
        ...(call.order.allowsNewReaders ? [[RULES.newReaders, CLUSTER_NAME] as const] : []),
      ],
      audit: (call) => {
        const { id, name, replaces, allowsNewReaders } = call.order;
        const detail = `restore ${id} of ${sourceOf(call)}${replaces ? ", replacing a topic with this name" : ""}`;
        return { type: "topic", resource: name, detail: allowsNewReaders ? `${detail}, allowing new readers` : detail };
      },
      handle: restore,
    },
    {
      field: "undo",
      action: "purge",
      needs: (call) => [[RULES.purge, sourceOf(call)]],
      audit: (call) => ({ type: "topic", resource: sourceOf(call), detail: "purge kept data" }),
      handle: asTask(purge),
    },
    { field: "undo", needs: () => [], handle: rejectAction },
    {
      field: "eraseCopy",
      needs: ({ order }) => [[RULES.purge, order.topic]],
      audit: ({ order }) => ({ type: "topic", resource: order.topic, detail: `erase the copy ${order.path}` }),
      handle: eraseCopy,
    },
    { field: "readKept", needs: RULES.kept, handle: asTask(readKept) },
    { field: "copyKept", needs: RULES.kept, handle: copyKept },
    { field: "restorePositions", needs: RULES.kept, handle: asTask(restorePositions) },
    { field: "listKept", needs: RULES.kept, handle: asTask(listKept) },
    { field: "includeApplications", needs: () => [], handle: respondWithApplications },
    { field: "includeBriefFailures", needs: () => [], handle: respondWithApplications },
    { field: "boundsOf", needs: RULES.bounds, handle: respondWithBounds },
    { field: "includeHttpPort", needs: () => [], handle: respondWithHttpPort },
    PROBE_DISKS,
  ],
  controller: [
    { field: "beginRestore", needs: RULES.kept, handle: beginRestore },
    { field: "purgeKept", needs: RULES.kept, handle: purgeKept },
    { field: "noteOutcome", needs: RULES.kept, handle: noteOutcome },
    { field: "finishRestore", needs: RULES.kept, handle: finishRestore },
    PROBE_DISKS,
  ],
};

/** Authorizes and starts the operation that the request selects. Returns false if it selects none. */
export function servePrivately<S extends ServerScope>(
  operations: readonly Operation<S>[],
  request: PrivateRequest,
  scope: S,
): boolean {
  const { api, caller, body } = request;
  const found = operations.find(
    ({ field, action }) => body[field] && (action === undefined || action === body.undo?.action),
  );
  if (found === undefined) return false;
  const { field, needs, audit, handle } = found as Declaration<S, PrivateField>;
  if (typeof needs !== "function" && !authorize(request, scope, needs, CLUSTER_NAME)) {
    request.respond({ errorCode: needs.errorCode });
    return true;
  }
  const call = { request, order: body[field], scope } as PrivateCall<S, PrivateField>;
  try {
    if (typeof needs === "function") for (const [rule, topic] of needs(call)) demand(call, rule, topic);
    const change = audit?.(call);
    handle(call, (errorCode, prefix = "") => {
      if (change !== undefined)
        scope.services.audit?.change({ api, caller }, { ...change, detail: prefix + change.detail, errorCode });
    });
  } catch (error) {
    if (!(error instanceof UndoError)) throw error;
    request.respond(responseTo(error));
  }
  return true;
}

function demand({ request, scope }: PrivateCall<ServerScope, PrivateField>, rule: Rule, topic: string): void {
  if (authorize(request, scope, rule, topic)) return;
  const [operation, type] = rule.rights[rule.rights.length - 1].name.split(" ");
  const resource = type === "Cluster" ? "cluster" : `${type.toLowerCase()} ${topic.slice(0, MAX_NAME_CHARS)}`;
  throw new UndoError(`this needs the right ${operation} on the ${resource}`, rule.errorCode);
}

/** Returns a handler that audits the result of a task, and responds with it. */
function asTask<F extends PrivateField>(
  work: (call: BrokerCall<F>) => Task<PrivateResponse>,
): Declaration<BrokerScope, F>["handle"] {
  return (call, audit) => {
    const { request, scope } = call;
    const respond = request.wrapCallback((response: PrivateResponse) => request.respond(response));
    scope.undo.context.tasks.run(work(call), (result) => {
      const response = result instanceof UndoError ? responseTo(result) : result;
      audit(response.errorCode ?? ErrorCode.NONE);
      respond(response);
    });
  };
}

function responseTo({ code, message }: UndoError): PrivateResponse {
  return { errorCode: code, errorMessage: message };
}
