import { clientText } from "../../base/text.ts";
import type { BrokerOverrides, Overrides } from "../../config/settings.ts";
import { isListenerTlsStore } from "../../config/synonyms.ts";
import { validateThreadCounts } from "../../config/thread-counts.ts";
import { incrementalAlterConfigs as decide, alterConfigs as decideLegacy } from "../../metadata/controller/configs.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { type Api, Apis, type RequestOf, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../../protocol/errors.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { principalText } from "../../security/principal.ts";
import { controllerApi, handleLocally } from "../controller/controller-decision.ts";
import { authorize } from "../front/access.ts";
import { type ForwardedCall, forwardAs } from "../front/forwarding.ts";
import { handler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { ControllerScope, ServerScope } from "../front/scope.ts";
import { configRule } from "./describe-configs.ts";
import { nodeIdError } from "./node-resource.ts";

type LegacyApi = typeof Apis.AlterConfigs;
type IncrementalApi = typeof Apis.IncrementalAlterConfigs;
type Response = ResponseOf<IncrementalApi>;
type Resource = Request<LegacyApi>["body"]["resources"][number] | Request<IncrementalApi>["body"]["resources"][number];

interface Outcome {
  readonly code: number;
  readonly message: string | null;
}

const { topic, broker, brokerLogger, clientMetrics, group } = ConfigResource;
const PERSISTENT: ReadonlySet<number> = new Set([topic, broker, clientMetrics, group]);
const DELETE = 1;
const SUBTRACT = 3;
const CORDONED_LOG_DIRS = "cordoned.log.dirs";
const SUCCESS: Outcome = { code: ErrorCode.NONE, message: null };

const LEGACY = controllerApi({ api: Apis.AlterConfigs, decide: decideLegacy, isSplittable: true });
const INCREMENTAL = controllerApi({ api: Apis.IncrementalAlterConfigs, decide, isSplittable: true });

export const alterConfigs = handler({ api: Apis.AlterConfigs, onBroker, onController });
export const incrementalAlterConfigs = handler({ api: Apis.IncrementalAlterConfigs, onBroker, onController });

function onBroker(request: Request<LegacyApi> | Request<IncrementalApi>, scope: ServerScope): void {
  changeConfigs(request, scope, (untyped, body, merger) => {
    if (scope.events.active && !body.validateOnly) emitRequested(untyped, body.resources, scope);
    forwardAs(untyped, body as RequestOf<Api>, scope, merger as unknown as ForwardedCall);
  });
}

function onController(request: Request<LegacyApi> | Request<IncrementalApi>, scope: ControllerScope): void {
  changeConfigs(request, scope, (untyped, body, merger) => {
    const decided = request.api.key === LEGACY.api.key ? LEGACY : INCREMENTAL;
    const isWhole = body.resources.length === request.body.resources.length;
    handleLocally(decided, untyped, body, scope, (response) => {
      if (isWhole) untyped.respond(response);
      else merger.onForwarded(response as unknown as Response);
    });
  });
}

/**
 * Handles AlterConfigs and IncrementalAlterConfigs (Kafka: ConfigAdminManager). This node validates
 * the configs that only it can check, and changes its own log levels. The controller decides on all
 * other changes. The response lists the resources in request order.
 */
function changeConfigs(
  request: Request<LegacyApi> | Request<IncrementalApi>,
  scope: ServerScope,
  passToController: (
    request: Request,
    body: { resources: Resource[]; validateOnly: boolean },
    merger: ResultMerger,
  ) => void,
): void {
  const isController = request.connection.listener.kind === "controller";
  const { resources, validateOnly } = request.body;
  const outcomes = localOutcomes(request, isController, scope);
  const rest = (resources as Resource[]).filter((_resource, i) => outcomes[i] === null);
  const untyped = request as unknown as Request;
  const responses = (resources as Resource[]).filter((_resource, i) => outcomes[i] === SUCCESS);
  scope.services.audit?.changes(untyped, request.body, { responses });
  const merger = new ResultMerger(untyped, resources, outcomes);
  if (rest.length === 0) merger.onForwarded({ throttleTimeMs: 0, responses: [] });
  else passToController(untyped, { resources: rest, validateOnly }, merger);
}

/**
 * Emits an event that names the client that requested the change. All brokers report the change
 * when it takes effect, but only this broker knows the client.
 */
function emitRequested(request: Request, resources: readonly Resource[], scope: ServerScope): void {
  const { host } = request.caller;
  const principal = principalText(request.caller.principal);
  const client = request.clientId ?? "";
  const cause = `${clientText(client)}, ${principal} at ${host}, requested it`;
  for (const { resourceType: type, resourceName: name, configs } of resources) {
    const names = configs.map((config) => config.name).join(", ");
    const topicField = type === topic ? { topic: name } : {};
    const detail = { type, name, names, proposed: true, client, principal, host };
    scope.events.emit({ kind: "config", ...topicField, cause, detail });
  }
}

/** Returns each resource's result, or null for a resource that is left to the controller. */
function localOutcomes(
  request: Request<LegacyApi> | Request<IncrementalApi>,
  isController: boolean,
  scope: ServerScope,
): (Outcome | null)[] {
  const { resources, validateOnly } = request.body;
  const counts = new Map<string, number>();
  for (const { resourceType, resourceName } of resources) {
    const key = `${resourceType}:${resourceName}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  return (resources as Resource[]).map((resource) => {
    // Authorization comes first, because a client without permission must not learn anything about
    // this node's state.
    const denial = deniedOutcome(resource, request, isController, scope);
    if (denial !== null) return denial;
    // The forwarding broker has already checked these resources, and a controller may change the
    // configs of any broker.
    if (isController && resource.resourceType !== brokerLogger)
      return request.isForwarded ? null : uncheckedCordonError(resource, scope);
    const isDuplicate = (counts.get(`${resource.resourceType}:${resource.resourceName}`) as number) > 1;
    if (isDuplicate) return invalid("Each resource must appear at most once.");
    return processResourceLocally(resource, request.api.key !== LEGACY.api.key, validateOnly, scope);
  });
}

function deniedOutcome(
  { resourceType, resourceName }: Resource,
  request: Request<LegacyApi> | Request<IncrementalApi>,
  isController: boolean,
  scope: ServerScope,
): Outcome | null {
  // This broker forwards the other resources to the controller, which authorizes them.
  if (!isController && resourceType !== broker && resourceType !== brokerLogger) return null;
  const rules = API_RULES.IncrementalAlterConfigs;
  const isControllersLogger = isController && resourceType === brokerLogger;
  const rule = isControllersLogger ? rules.logger : configRule(rules, resourceType);
  if (authorize(request as unknown as Request, scope, rule, resourceName)) return null;
  return { code: rule.errorCode, message: errorMessage(rule.errorCode) };
}

function processResourceLocally(
  resource: Resource,
  isIncremental: boolean,
  validateOnly: boolean,
  scope: ServerScope,
): Outcome | null {
  const { resourceType: type, resourceName: name, configs } = resource;
  if (new Set(configs.map((config) => config.name)).size < configs.length) {
    return invalid("Error due to duplicate config keys");
  }
  const nulls = configs.filter((config) => config.value === null && operationOf(config) !== DELETE);
  if (nulls.length > 0)
    return invalid(`Null value not supported for : ${nulls.map((config) => config.name).join(", ")}`);
  if (type === brokerLogger && isIncremental) {
    const reason = nodeIdError(name, scope.config.nodeId);
    if (reason !== null) return invalid(reason);
    const changes = configs.map((config) => ({
      name: config.name,
      operation: operationOf(config) as number,
      value: config.value,
    }));
    return scope.services.loggers.change(changes, validateOnly) ?? SUCCESS;
  }
  if (!PERSISTENT.has(type)) return invalid(`Unknown resource type ${type}`);
  if (type !== broker) return null;
  const before = currentOverrides(scope);
  const layer = name === "" ? "cluster" : "broker";
  const after = { ...before, [layer]: changedOverrides(before[layer], configs, isIncremental) };
  const reason =
    (name === ""
      ? null
      : (nodeIdError(name, scope.config.nodeId) ??
        cordonError(configs, scope.config.logDirs) ??
        tlsStoreError(configs, after.broker, scope))) ?? validateThreadCounts(before, after, scope.config);
  return reason === null ? null : invalid(reason);
}

function currentOverrides({ image, config }: ServerScope): BrokerOverrides {
  return { cluster: image.configs.of(broker, ""), broker: image.configs.of(broker, String(config.nodeId)) };
}

function changedOverrides(before: Overrides, configs: Resource["configs"], isIncremental: boolean): Overrides {
  const overrides = new Map(isIncremental ? before : []);
  for (const config of configs) {
    if (config.value === null || operationOf(config) === DELETE) overrides.delete(config.name);
    else overrides.set(config.name, config.value);
  }
  return overrides;
}

/**
 * Returns why this broker cannot use the new key and trust stores, or null if it can. Only the
 * broker itself has these files.
 */
function tlsStoreError(configs: Resource["configs"], after: Overrides, { tlsStores }: ServerScope): string | null {
  if (tlsStores === null || !configs.some((config) => isListenerTlsStore(config.name))) return null;
  return tlsStores.check(after);
}

/**
 * Returns why directories cannot be cordoned, or null if they can. Only the broker itself knows its
 * directories.
 */
function cordonError(configs: Resource["configs"], logDirs: readonly string[]): string | null {
  for (const config of configs) {
    if (config.name !== CORDONED_LOG_DIRS || config.value === null || operationOf(config) === DELETE) continue;
    const unknown = itemsOf(config.value).find((item) => item !== "*" && !logDirs.includes(item));
    if (unknown === undefined) continue;
    return `Invalid value ${config.value} for configuration ${config.name}: ${unknown} is not one of this broker's log directories (${logDirs.join(", ")}).`;
  }
  return null;
}

/** Returns an error if a request that bypassed the broker cordons a further directory, or else null. */
function uncheckedCordonError({ resourceType, resourceName, configs }: Resource, scope: ServerScope): Outcome | null {
  if (resourceType !== broker) return null;
  const current = itemsOf(scope.image.configs.of(broker, resourceName).get(CORDONED_LOG_DIRS) ?? "");
  for (const config of configs) {
    const operation = operationOf(config);
    if (config.name !== CORDONED_LOG_DIRS || operation === DELETE || operation === SUBTRACT) continue;
    const added = itemsOf(config.value ?? "").find((item) => !current.includes(item));
    if (added === undefined) continue;
    const message = `When updating ${CORDONED_LOG_DIRS} via controllers, entries can only be removed, because a controller cannot check paths. To add ${added}, send the request to the broker.`;
    return { code: ErrorCode.INVALID_CONFIG, message };
  }
  return null;
}

function itemsOf(list: string): string[] {
  return list.split(",").flatMap((item) => item.trim() || []);
}

/**
 * Returns the operation to apply to a config, or null for the legacy API, which can only set
 * values.
 */
function operationOf(config: Resource["configs"][number]): number | null {
  return "configOperation" in config ? config.configOperation : null;
}

function invalid(message: string): Outcome {
  return { code: ErrorCode.INVALID_REQUEST, message };
}

/** Merges this node's results with those of the controller. */
class ResultMerger implements ForwardedCall<IncrementalApi> {
  private readonly request: Request;
  private readonly resources: readonly Resource[];
  private readonly outcomes: readonly (Outcome | null)[];

  constructor(request: Request, resources: readonly Resource[], outcomes: readonly (Outcome | null)[]) {
    this.request = request;
    this.resources = resources;
    this.outcomes = outcomes;
  }

  onForwarded(response: Response): void {
    const decided = new Map<string, Outcome>();
    for (const { resourceType, resourceName, errorCode, errorMessage: message } of response.responses) {
      decided.set(`${resourceType}:${resourceName}`, { code: errorCode, message });
    }
    this.respond((resource) => decided.get(`${resource.resourceType}:${resource.resourceName}`));
  }

  onNotForwarded(errorCode: number): void {
    if (errorCode === ErrorCode.UNSUPPORTED_VERSION) {
      this.request.abort("the controller does not support this version");
      return;
    }
    const outcome = { code: errorCode, message: errorMessage(errorCode) };
    this.respond(() => outcome);
  }

  private respond(controllerOutcomeOf: (resource: Resource) => Outcome | undefined): void {
    this.request.run(() => this.respondWith(controllerOutcomeOf));
  }

  private respondWith(controllerOutcomeOf: (resource: Resource) => Outcome | undefined): void {
    const responses = this.resources.map((resource, i) => {
      const { resourceType, resourceName } = resource;
      const { code, message } = this.outcomes[i] ?? controllerOutcomeOf(resource) ?? missingOutcome();
      return { errorCode: code, errorMessage: message, resourceType, resourceName };
    });
    this.request.respond({ responses } as never);
  }
}

/** Returns the result for a resource that is missing from the controller's response. */
function missingOutcome(): Outcome {
  return { code: ErrorCode.UNKNOWN_SERVER_ERROR, message: errorMessage(ErrorCode.UNKNOWN_SERVER_ERROR) };
}
