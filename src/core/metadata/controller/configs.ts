import { ErrorCode } from "../../protocol/errors.ts";
import type { AlterConfigsRequest, AlterConfigsResponse } from "../../protocol/messages/33-alter-configs.ts";
import type { IncrementalAlterConfigsRequest } from "../../protocol/messages/44-incremental-alter-configs.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { supportsCordonedDirectories } from "../feature-levels.ts";
import { ConfigResource, configKey, parseConfigKey } from "../image.ts";
import { indexConfigError } from "../remote-index-guards.ts";
import { topicNameError } from "../topic-names.ts";
import type { HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import { type ApiError, type ControllerDecision, NO_ERROR } from "./options.ts";
import { forgetHolders } from "./partition-change.ts";
import { ProtectedConfigs } from "./protected-configs.ts";

/** Ids of Kafka's AlterConfigOp.OpType. */
export const SET = 0;
export const DELETE = 1;
const APPEND = 2;
const SUBTRACT = 3;

const MIN_ISR = "min.insync.replicas";
const CORDONED_LOG_DIRS = "cordoned.log.dirs";
const MAX_VALUE = 32767;

export interface ConfigChange {
  readonly name: string;
  /** Id of the operation: SET, DELETE, APPEND or SUBTRACT. */
  readonly operation: number;
  readonly value: string | null;
}

type ResourceResult = NonNullable<Input<AlterConfigsResponse>["responses"]>[number];

export function incrementalAlterConfigs(
  scope: HandlerScope,
  _version: number,
  request: IncrementalAlterConfigsRequest,
): ControllerDecision {
  return alterResources(scope, request.resources, request.validateOnly, (type, name, configs, records) =>
    applyOverrides(
      scope,
      type,
      name,
      configs.map((config) => ({ name: config.name, operation: config.configOperation, value: config.value })),
      false,
      records,
    ),
  );
}

/** Handles the deprecated AlterConfigs, which resets every config that the request omits. */
export function alterConfigs(scope: HandlerScope, _version: number, request: AlterConfigsRequest): ControllerDecision {
  return alterResources(scope, request.resources, request.validateOnly, (type, name, configs, records) => {
    const withoutValue = configs.filter((config) => config.value === null).map((config) => config.name);
    if (withoutValue.length > 0) {
      const message = `Null value not supported for configs: ${withoutValue.join(",")}`;
      return { code: ErrorCode.INVALID_REQUEST, message };
    }
    const named = new Set(configs.map((config) => config.name));
    const changes: ConfigChange[] = configs.map((config) => ({
      name: config.name,
      operation: SET,
      value: config.value,
    }));
    for (const key of scope.state.configsOf(type, name).keys()) {
      if (!named.has(key)) changes.push({ name: key, operation: DELETE, value: null });
    }
    return applyOverrides(scope, type, name, changes, false, records);
  });
}

interface Resource<C> {
  readonly resourceType: number;
  readonly resourceName: string;
  readonly configs: readonly C[];
}

function alterResources<C>(
  scope: HandlerScope,
  resources: readonly Resource<C>[],
  validateOnly: boolean,
  alter: (type: number, name: string, configs: readonly C[], records: MetadataRecord[]) => ApiError | null,
): ControllerDecision {
  const counts = new Map<string, number>();
  for (const { resourceType, resourceName } of resources) {
    const key = configKey(resourceType, resourceName);
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const records: MetadataRecord[] = [];
  const responses: ResourceResult[] = [];
  const addResult = (resourceType: number, resourceName: string, error: ApiError) =>
    responses.push({ errorCode: error.code, errorMessage: error.message, resourceType, resourceName });
  for (const [key, count] of counts) {
    if (count === 1) continue;
    const { type, name } = parseConfigKey(key);
    addResult(type, name, { code: ErrorCode.INVALID_REQUEST, message: "Duplicate resource." });
  }
  const protection = new ProtectedConfigs(scope);
  for (const { resourceType: type, resourceName: name, configs } of resources) {
    if ((counts.get(configKey(type, name)) as number) > 1) continue;
    const changed: MetadataRecord[] = [];
    const error =
      resourceError(scope, type, name) ?? alter(type, name, configs, changed) ?? protection.admit(type, name, changed);
    if (error === null) for (const record of changed) records.push(record);
    addResult(type, name, error ?? NO_ERROR);
  }
  return { records: validateOnly ? [] : [...outdatedHolders(scope, records), ...records], response: { responses } };
}

/**
 * Yields the changes of partitions that must precede a new `min.insync.replicas` in `records`. Apache Kafka clears
 * every ELR instead (KIP-966), even where it is all that is known about who has the committed records.
 */
function* outdatedHolders({ state }: HandlerScope, records: readonly MetadataRecord[]): Iterable<MetadataRecord> {
  const changed = new Map<string, string | null>();
  for (const { kind, value } of records)
    if (kind === "ConfigRecord" && value.name === MIN_ISR)
      changed.set(configKey(value.resourceType, value.resourceName), value.value);
  if (changed.size === 0 || !state.isElrEnabled) return;
  const nextValue = (type: number, name: string): string | null | undefined => {
    const key = configKey(type, name);
    return changed.has(key) ? changed.get(key) : state.configsOf(type, name).get(MIN_ISR);
  };
  for (const { id, name, partitions } of state.topics.values()) {
    const minIsr = Number(nextValue(ConfigResource.topic, name) ?? nextValue(ConfigResource.broker, "") ?? 1);
    for (const partition of partitions) {
      const record = forgetHolders(state, id, partition, minIsr);
      if (record !== null) yield record;
    }
  }
}

function resourceError(scope: HandlerScope, type: number, name: string): ApiError | null {
  const invalid = (message: string): ApiError => ({ code: ErrorCode.INVALID_REQUEST, message });
  switch (type) {
    case ConfigResource.topic: {
      if (name === "") return invalid("Default topic resources are not allowed.");
      const reason = topicNameError(name);
      if (reason !== null) return { code: ErrorCode.INVALID_TOPIC_EXCEPTION, message: reason };
      if (scope.state.topicsByName.has(name)) return null;
      return { code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message: `The topic '${name}' does not exist.` };
    }
    case ConfigResource.broker: {
      if (name === "") return null;
      if (!/^[+-]?\d{1,10}$/.test(name)) return invalid("Unable to parse broker name as a base 10 number.");
      const id = Number(name);
      if (id < 0) return invalid("Invalid negative broker ID.");
      if (scope.state.brokers.has(id) || scope.state.controllers.has(id) || id === scope.options.nodeId) return null;
      const message = `No node with id ${id} found.`;
      return { code: ErrorCode.BROKER_ID_NOT_REGISTERED, message };
    }
    case ConfigResource.clientMetrics:
      return name === "" ? invalid("Default client metrics resources are not allowed.") : null;
    case ConfigResource.group:
      return name === "" ? invalid("Default group resources are not allowed.") : null;
    case ConfigResource.brokerLogger:
      return invalid("Only the broker itself can change its log levels. Send the request to that broker.");
    default:
      return { code: ErrorCode.UNSUPPORTED_VERSION, message: `Unknown resource type ${type}.` };
  }
}

/**
 * Appends to `records` the records for a resource's changes. If the changes are invalid, appends
 * nothing and returns the error.
 */
export function applyOverrides(
  scope: HandlerScope,
  type: number,
  name: string,
  changes: readonly ConfigChange[],
  isNewTopic: boolean,
  records: MetadataRecord[],
): ApiError | null {
  const current = scope.state.configsOf(type, name);
  const overrides = new Map(current);
  const changed: MetadataRecord[] = [];
  for (const change of changes) {
    const value = newValue(scope, type, change, overrides.get(change.name) ?? null);
    if (value !== null && typeof value === "object") return value;
    const error = restrictionError(scope, type, name, change.name, value);
    if (error !== null) return error;
    // Write a record for each change to a broker's own configs, even if the value stays the same,
    // because the broker then rereads files such as key stores.
    if (value === (current.get(change.name) ?? null) && type !== ConfigResource.broker) continue;
    const indexError = type === ConfigResource.topic && !isNewTopic ? indexConfigError(name, change.name, value) : null;
    if (indexError !== null) return indexError;
    if (value === null) overrides.delete(change.name);
    else overrides.set(change.name, value);
    changed.push({
      kind: "ConfigRecord",
      version: 0,
      value: { resourceType: type, resourceName: name, name: change.name, value },
    });
  }
  const error = scope.options.configs.validate(type, name, overrides, current);
  if (error !== null) return error;
  for (const record of changed) records.push(record);
  return null;
}

function newValue(
  scope: HandlerScope,
  type: number,
  change: ConfigChange,
  current: string | null,
): string | null | ApiError {
  const { name, operation, value } = change;
  const invalid = (message: string): ApiError => ({ code: ErrorCode.INVALID_CONFIG, message });
  switch (operation) {
    case SET:
      return value ?? { code: ErrorCode.INVALID_REQUEST, message: `Null value not supported for : ${name}` };
    case DELETE:
      return null;
    case APPEND:
    case SUBTRACT: {
      const operationName = operation === APPEND ? "APPEND" : "SUBTRACT";
      if (!scope.options.configs.isList(type, name)) {
        return invalid(`Can't ${operationName} to key ${name} because its type is not LIST.`);
      }
      if (value === null) {
        return { code: ErrorCode.INVALID_REQUEST, message: `Null value not supported for : ${name}` };
      }
      let items = (current ?? scope.options.configs.defaultValue(type, name) ?? "").split(",");
      items = items.filter((item) => item !== "");
      for (const item of value.split(",")) {
        if (operation === SUBTRACT) items = items.filter((other) => other !== item);
        else if (!items.includes(item)) items.push(item);
      }
      return items.join(",");
    }
    default:
      return { code: ErrorCode.INVALID_REQUEST, message: `Unknown operation ${operation} for the key ${name}.` };
  }
}

function restrictionError(
  scope: HandlerScope,
  type: number,
  resource: string,
  key: string,
  value: string | null,
): ApiError | null {
  const invalid = (message: string): ApiError => ({ code: ErrorCode.INVALID_CONFIG, message });
  if (value !== null && value.length > MAX_VALUE) {
    return invalid(
      `The configuration value cannot be added because it exceeds the maximum value size of ${MAX_VALUE} bytes.`,
    );
  }
  if (type !== ConfigResource.broker) return null;
  if (key === MIN_ISR && scope.state.isElrEnabled) {
    if (resource !== "") return invalid(`Broker-level ${MIN_ISR} cannot be altered while ELR is enabled.`);
    if (value === null) return invalid(`Cluster-level ${MIN_ISR} cannot be removed while ELR is enabled.`);
  }
  if (key === CORDONED_LOG_DIRS && !supportsCordonedDirectories(scope.state.metadataVersion)) {
    return invalid(
      `The ${CORDONED_LOG_DIRS} configuration value cannot be set because it requires metadata.version >= 30`,
    );
  }
  return null;
}
