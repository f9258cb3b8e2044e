import { type Uuid, uuidToBytes } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { BrokerRegistrationRequest } from "../../protocol/messages/62-broker-registration.ts";
import type { ControllerRegistrationRequest } from "../../protocol/messages/70-controller-registration.ts";
import type { UnregisterControllerRequest } from "../../protocol/messages/94-unregister-controller.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import {
  KRAFT_VERSION,
  METADATA_VERSION,
  registerBrokerRecordVersion,
  supportsControllerRegistration,
  supportsControllerUnregistration,
  supportsDirectories,
} from "../feature-levels.ts";
import type { BrokerRegistration } from "../image.ts";
import { fenceBrokers } from "./brokers.ts";
import { updateLeadersAndIsrs } from "./elections.ts";
import type { HandlerScope } from "./handler.ts";
import type { ControllerDecision } from "./options.ts";
import type { PartitionKey } from "./partition-index.ts";

/**
 * First request version that includes the broker's previous epoch, which shows whether the broker
 * shut down cleanly (KIP-966).
 */
const PREVIOUS_EPOCH_MIN_VERSION = 3;

/**
 * Handles BrokerRegistration, which registers a broker or updates its registration. A new
 * incarnation gets a new epoch and starts out fenced and outside every ISR. It also leaves every
 * ELR, unless its previous epoch proves that it has lost no records.
 */
export function registerBroker(
  scope: HandlerScope,
  version: number,
  request: BrokerRegistrationRequest,
): ControllerDecision {
  const { state } = scope;
  const existing = state.brokers.get(request.brokerId);
  const error = registrationError(scope, request, existing);
  if (error !== null) {
    scope.ports.logger.warn("Rejected a broker registration.", { broker: request.brokerId, reason: error.reason });
    return { records: [], response: { errorCode: error.code } };
  }
  const isAmendment = existing !== undefined && existing.incarnationId === request.incarnationId;
  const records: MetadataRecord[] = [];
  if (!isAmendment) {
    const postponed = fenceRestartedTogether(scope, request.brokerId);
    if (postponed !== null) return postponed;
    const isClean = version >= PREVIOUS_EPOCH_MIN_VERSION && existing?.epoch === request.previousBrokerEpoch;
    removeIncarnation(scope, request.brokerId, isClean, records);
    state.evidence.expect(request.brokerId);
    scope.sessions.onRegistered(request.brokerId);
  }
  const epoch = isAmendment ? existing.epoch : scope.nextOffset();
  records.push({
    kind: "RegisterBrokerRecord",
    version: registerBrokerRecordVersion(state.metadataVersion),
    value: {
      brokerId: request.brokerId,
      isMigratingZkBroker: false,
      incarnationId: request.incarnationId,
      brokerEpoch: epoch,
      endPoints: request.listeners.map(({ name, host, port, securityProtocol }) => ({
        name,
        host,
        port,
        securityProtocol,
      })),
      features: request.features.map(({ name, minSupportedVersion, maxSupportedVersion }) => ({
        name,
        minSupportedVersion,
        maxSupportedVersion,
      })),
      rack: request.rack,
      fenced: isAmendment ? existing.fenced : true,
      inControlledShutdown: isAmendment ? existing.inControlledShutdown : false,
      logDirs: supportsDirectories(state.metadataVersion) ? request.logDirs.slice() : [],
      cordonedLogDirs: null,
    },
  });
  return { records, response: { errorCode: ErrorCode.NONE, brokerEpoch: epoch } };
}

/**
 * After an outage, the first broker to register would leave full ISRs, and so not be eligible. Its partitions would
 * then need both other replicas, of which one may never return. Brokers that are fenced in one step all stay eligible.
 * Returns the decision that makes the broker retry, or null if it can register now.
 */
function fenceRestartedTogether(scope: HandlerScope, brokerId: number): ControllerDecision | null {
  const { state, sessions } = scope;
  const hasSpare = ({ topicId, partition }: PartitionKey): boolean =>
    (state.partition(topicId, partition)?.isr.length ?? 0) > 2;
  if (!state.isElrEnabled || !state.inIsr.of(brokerId).some(hasSpare)) return null;
  const restarted = sessions.gatherRestarted(brokerId);
  if (restarted !== null && restarted.length < 2) return null;
  for (const id of restarted ?? []) sessions.end(id);
  const records = restarted === null ? [] : fenceBrokers(scope, restarted, "it has restarted");
  return { records, response: { errorCode: ErrorCode.DUPLICATE_BROKER_REGISTRATION } };
}

interface RegistrationError {
  readonly code: ErrorCode;
  readonly reason: string;
}

function registrationError(
  scope: HandlerScope,
  request: BrokerRegistrationRequest,
  existing: BrokerRegistration | undefined,
): RegistrationError | null {
  const { state, options, sessions } = scope;
  if (request.clusterId !== options.clusterId) {
    const reason = `Expected cluster ID ${options.clusterId}, but got cluster ID ${request.clusterId}`;
    return { code: ErrorCode.INCONSISTENT_CLUSTER_ID, reason };
  }
  if (
    existing !== undefined &&
    existing.incarnationId !== request.incarnationId &&
    sessions.hasValidSession(existing.id, existing.epoch) &&
    !sessions.mayReplace(existing.id, sameDirectories(existing.directories, request.logDirs))
  ) {
    const reason = "another broker with that id has a live session";
    return { code: ErrorCode.DUPLICATE_BROKER_REGISTRATION, reason };
  }
  if (request.isMigratingZkBroker) {
    return { code: ErrorCode.BROKER_ID_NOT_REGISTERED, reason: "brokers of a ZooKeeper cluster are not supported" };
  }
  if (supportsDirectories(state.metadataVersion)) {
    const reason = directoriesError(scope, request.brokerId, request.logDirs);
    if (reason !== null) return { code: ErrorCode.INVALID_REGISTRATION, reason };
  }
  return featuresError(scope, request);
}

function sameDirectories(a: readonly Uuid[], b: readonly Uuid[]): boolean {
  return a.length > 0 && a.length === b.length && b.every((id) => a.includes(id));
}

function directoriesError(scope: HandlerScope, brokerId: number, directories: readonly Uuid[]): string | null {
  if (directories.length === 0) return "No directories specified in request";
  if (directories.some(isReservedUuid)) return "Reserved directory ID in request";
  if (new Set(directories).size !== directories.length) return "Duplicate directory ID in request";
  for (const id of directories) {
    const owner = scope.state.directoryOwners.get(id);
    if (owner !== undefined && owner !== brokerId) return `Broker ${owner} is already registered with directory ${id}`;
  }
  return null;
}

/** Returns whether the id is one of the 100 reserved UUIDs. */
function isReservedUuid(id: Uuid): boolean {
  const bytes = new Uint8Array(16);
  uuidToBytes(id, bytes, 0);
  return bytes[15] < 100 && bytes.every((byte, i) => byte === 0 || i === 15);
}

function featuresError(scope: HandlerScope, request: BrokerRegistrationRequest): RegistrationError | null {
  const { state, options } = scope;
  const finalized = new Map(state.features);
  finalized.set(METADATA_VERSION, state.metadataVersion);
  finalized.set(KRAFT_VERSION, options.kraftVersion());
  const declared = new Map(request.features.map((feature) => [feature.name, feature]));
  if (!declared.has(METADATA_VERSION)) {
    return { code: ErrorCode.INVALID_REGISTRATION, reason: `Request features do not contain '${METADATA_VERSION}'` };
  }
  for (const name of new Set([...finalized.keys(), ...declared.keys()])) {
    const level = finalized.get(name) ?? 0;
    const min = declared.get(name)?.minSupportedVersion ?? 0;
    const max = declared.get(name)?.maxSupportedVersion ?? 0;
    if (level >= min && level <= max) continue;
    const reason =
      `Unable to register because the broker does not support finalized version ${level} of ${name}. The broker ` +
      `wants a version between ${min} and ${max}, inclusive.`;
    return { code: ErrorCode.UNSUPPORTED_VERSION, reason };
  }
  return null;
}

/**
 * Removes a broker's old incarnation as leader and from all ISRs. After an unclean shutdown, also
 * removes it from all ELRs.
 */
function removeIncarnation(scope: HandlerScope, brokerId: number, isClean: boolean, records: MetadataRecord[]): void {
  const { state } = scope;
  if (state.isElrEnabled && !isClean) {
    updateLeadersAndIsrs(scope, { uncleanShutdown: brokerId }, state.inIsr.of(brokerId), records);
    updateLeadersAndIsrs(scope, { uncleanShutdown: brokerId }, state.inElr.of(brokerId), records);
  } else {
    updateLeadersAndIsrs(scope, { remove: [brokerId] }, state.inIsr.of(brokerId), records);
  }
}

export function registerController(
  scope: HandlerScope,
  _version: number,
  request: ControllerRegistrationRequest,
): ControllerDecision {
  if (!supportsControllerRegistration(scope.state.metadataVersion)) {
    const errorMessage = "The current MetadataVersion is too old to support controller registrations.";
    return { records: [], response: { errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage } };
  }
  const record: MetadataRecord = {
    kind: "RegisterControllerRecord",
    version: 0,
    value: {
      controllerId: request.controllerId,
      incarnationId: request.incarnationId,
      zkMigrationReady: false,
      endPoints: request.listeners.map(({ name, host, port, securityProtocol }) => ({
        name,
        host,
        port,
        securityProtocol,
      })),
      features: request.features.map(({ name, minSupportedVersion, maxSupportedVersion }) => ({
        name,
        minSupportedVersion,
        maxSupportedVersion,
      })),
    },
  };
  return { records: [record], response: { errorCode: ErrorCode.NONE, errorMessage: null } };
}

/** Removes the registration of a retired controller, whose features would otherwise limit every upgrade. */
export function unregisterController(
  { state, options }: HandlerScope,
  _version: number,
  { controllerId }: UnregisterControllerRequest,
): ControllerDecision {
  const reject = (errorCode: number, errorMessage: string) => ({ records: [], response: { errorCode, errorMessage } });
  if (controllerId === options.nodeId)
    return reject(ErrorCode.INVALID_REQUEST, "Controller cannot unregister itself while it is active.");
  if (!supportsControllerUnregistration(state.metadataVersion)) {
    const message = "The current MetadataVersion is too old to support controller unregistration.";
    return reject(ErrorCode.UNSUPPORTED_VERSION, `${message} Upgrade it to 4.4-IV2.`);
  }
  // A voter that is only stopped will return, so its features must still limit an upgrade (KAFKA-20865).
  if (options.voterIds().includes(controllerId))
    return reject(ErrorCode.INVALID_REQUEST, `Controller ${controllerId} is a voter. Remove it from the quorum first.`);
  if (!state.controllers.has(controllerId))
    return reject(ErrorCode.CONTROLLER_ID_NOT_REGISTERED, `Controller ID ${controllerId} is not currently registered.`);
  const record: MetadataRecord = { kind: "UnregisterControllerRecord", version: 0, value: { controllerId } };
  return { records: [record], response: { errorCode: ErrorCode.NONE, errorMessage: null } };
}
