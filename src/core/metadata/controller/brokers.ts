import { ErrorCode } from "../../protocol/errors.ts";
import type { BrokerHeartbeatRequest } from "../../protocol/messages/63-broker-heartbeat.ts";
import type { UnregisterBrokerRequest } from "../../protocol/messages/64-unregister-broker.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { supportsCordonedDirectories } from "../feature-levels.ts";
import type { BrokerRegistration } from "../image.ts";
import { FENCE, IN_CONTROLLED_SHUTDOWN, UNFENCE } from "../registration.ts";
import { registrationChange } from "./broker-registration.ts";
import { handleOfflineDirectories } from "./directories.ts";
import { electReportedLeaders, updateLeadersAndIsrs } from "./elections.ts";
import type { HandlerDecision, HandlerScope } from "./handler.ts";
import type { ControllerDecision } from "./options.ts";

/**
 * A broker's next state after a heartbeat (Kafka: BrokerHeartbeatManager.calculateNextBrokerState).
 *
 * | state               | the broker wants to          | next state                                                 |
 * |---------------------|------------------------------|------------------------------------------------------------|
 * | fenced              | shut down                    | shutdown now                                               |
 * | fenced              | be unfenced                  | unfenced, once it has applied its registration and fencing |
 * | fenced              | stay fenced                  | fenced                                                     |
 * | fenced or unfenced  | be unfenced, but is isolated | fenced                                                     |
 * | unfenced            | be fenced                    | fenced, or shutdown now if it also wants to shut down      |
 * | unfenced            | shut down                    | controlled shutdown if it is a leader, else shutdown now   |
 * | unfenced            | stay unfenced                | unfenced                                                   |
 * | controlled shutdown | (any)                        | shutdown now, once all brokers know that it leads nothing  |
 */
type BrokerControlState = "fenced" | "unfenced" | "controlled-shutdown" | "shutdown-now";

function nextControlState(
  scope: HandlerScope,
  broker: BrokerRegistration,
  request: BrokerHeartbeatRequest,
): BrokerControlState {
  const { state, sessions } = scope;
  const leads = state.leads.has(broker.id);
  if (sessions.isShuttingDown(broker.id)) {
    if (leads) return "controlled-shutdown";
    const isKnownToAll = sessions.shutdownOffset(broker.id) <= sessions.lowestActiveOffset(state);
    return isKnownToAll ? "shutdown-now" : "controlled-shutdown";
  }
  if (broker.fenced) {
    if (request.wantShutDown) return "shutdown-now";
    const registeredAt = state.registrationOffsets.get(broker.id) as number;
    // The broker must have applied the record that last fenced it. Otherwise, a broker that can
    // send but not receive would become a leader without seeing later metadata changes.
    const fencedAt = Math.max(registeredAt, state.fencingOffsets.get(broker.id) ?? -1);
    const mayServe = !request.wantFence && request.currentMetadataOffset >= fencedAt;
    return mayServe && !isIsolated(scope, request) ? "unfenced" : "fenced";
  }
  if (request.wantFence) return request.wantShutDown ? "shutdown-now" : "fenced";
  if (request.wantShutDown) return leads ? "controlled-shutdown" : "shutdown-now";
  const isDue = sessions.cutOffMs(broker.id) >= scope.options.isolationGraceMs;
  return isDue && isIsolated(scope, request) ? "fenced" : "unfenced";
}

/**
 * Returns whether the broker can reach this controller but not most of the other brokers, even
 * though they are in contact with the controller. Such a broker cannot get its records committed. A
 * single broken link does not show which of the two brokers is at fault. If many brokers report
 * others as silent, the network itself is probably the cause, so a broker counts as isolated only
 * if a majority of the brokers would stay unfenced.
 */
function isIsolated({ state, options }: HandlerScope, { brokerId, silentBrokers }: BrokerHeartbeatRequest): boolean {
  if (silentBrokers.length < 2) return false;
  let others = 0;
  let unreachable = 0;
  for (const { id, fenced } of state.brokers.values()) {
    if (fenced || id === brokerId) continue;
    others++;
    if (silentBrokers.includes(id) && options.isFetching(id)) unreachable++;
  }
  return unreachable >= 2 && unreachable * 2 > others && others * 2 > state.brokers.size;
}

export function brokerHeartbeat(
  scope: HandlerScope,
  _version: number,
  request: BrokerHeartbeatRequest,
): HandlerDecision {
  const { state, sessions } = scope;
  const { brokerId, brokerEpoch } = request;
  const broker = state.brokers.get(brokerId);
  if (broker === undefined || broker.epoch !== brokerEpoch) {
    return { records: [], response: { errorCode: ErrorCode.STALE_BROKER_EPOCH } };
  }
  sessions.touch(brokerId, brokerEpoch);
  sessions.setCutOff(brokerId, request.silentBrokers.length >= 2);
  state.evidence.onHeartbeat(brokerId, request.replicaReports);
  const before: BrokerControlState = sessions.isShuttingDown(brokerId)
    ? "controlled-shutdown"
    : broker.fenced
      ? "fenced"
      : "unfenced";
  const records: MetadataRecord[] = [];
  // Handle only the failed directories now, because they determine which replicas the broker may
  // lead. The next heartbeat handles everything else.
  handleOfflineDirectories(scope, broker, request.offlineLogDirs, records);
  const next = records.length > 0 ? before : nextControlState(scope, broker, request);
  if (next !== before) {
    if (next === "unfenced") unfenceBroker(scope, broker, records);
    else if (next === "controlled-shutdown") startControlledShutdown(scope, broker, records);
    else if (!broker.fenced) pushAll(records, fenceBrokers(scope, [brokerId], stateChangeCause(next, request)));
  }
  if (records.length === 0 && next === "unfenced") electReportedLeaders(scope, brokerId, records);
  sessions.setMetadataOffset(brokerId, request.currentMetadataOffset);
  // The broker is about to stop, so its next incarnation need not wait for the session to expire.
  if (next === "shutdown-now") sessions.end(brokerId);
  if (supportsCordonedDirectories(state.metadataVersion) && request.cordonedLogDirs !== null) {
    const cordoned = request.cordonedLogDirs.slice().sort();
    const known = broker.cordonedDirectories;
    if (known === null || known.length !== cordoned.length || cordoned.some((id) => !known.includes(id))) {
      records.push(registrationChange(broker, 3, { cordonedLogDirs: cordoned }));
    }
  }
  return {
    records,
    response: {
      errorCode: ErrorCode.NONE,
      isCaughtUp: request.currentMetadataOffset >= (state.registrationOffsets.get(brokerId) as number),
      isFenced: next === "fenced" || next === "shutdown-now",
      shouldShutDown: next === "shutdown-now",
      clockVerdict: sessions.clocks.judge(brokerId, request.timeMs, scope.options.nodeId, state),
    },
    onAppended: (offset) => {
      if (next === "controlled-shutdown") sessions.enterShutdown(brokerId, offset);
    },
  };
}

function stateChangeCause(next: BrokerControlState, { wantFence }: BrokerHeartbeatRequest): string {
  if (next !== "fenced") return "it is shutting down";
  return wantFence ? "it requested to be fenced" : "it cannot reach most other brokers";
}

/**
 * Returns the records that fence registered brokers. The brokers stop leading partitions and leave
 * every ISR.
 */
export function fenceBrokers(scope: HandlerScope, brokerIds: readonly number[], cause: string): MetadataRecord[] {
  const { state } = scope;
  const records: MetadataRecord[] = [];
  updateLeadersAndIsrs(scope, { remove: brokerIds }, state.inIsr.ofAny(brokerIds), records);
  for (const id of brokerIds) {
    const broker = state.brokers.get(id) as BrokerRegistration;
    records.push(registrationChange(broker, 0, { fenced: FENCE }));
    scope.ports.logger.warn("Fencing a broker.", { broker: id, epoch: broker.epoch, cause });
    if (scope.options.events.active) {
      scope.options.events.emit({ kind: "fenced", peer: id, epoch: broker.epoch, cause });
    }
  }
  return records;
}

/**
 * Appends `more` to `records`. Passing many records to one `push` call could overflow the stack.
 */
function pushAll(records: MetadataRecord[], more: readonly MetadataRecord[]): void {
  for (const record of more) records.push(record);
}

function unfenceBroker(scope: HandlerScope, broker: BrokerRegistration, records: MetadataRecord[]): void {
  records.push(registrationChange(broker, 0, { fenced: UNFENCE }));
  updateLeadersAndIsrs(scope, { add: broker.id }, scope.state.leaderless.toArray(), records);
}

function startControlledShutdown(scope: HandlerScope, broker: BrokerRegistration, records: MetadataRecord[]): void {
  if (!broker.inControlledShutdown) {
    records.push(registrationChange(broker, 1, { inControlledShutdown: IN_CONTROLLED_SHUTDOWN }));
  }
  updateLeadersAndIsrs(scope, { remove: [broker.id] }, scope.state.inIsr.of(broker.id), records);
}

export function unregisterBroker(
  scope: HandlerScope,
  _version: number,
  request: UnregisterBrokerRequest,
): ControllerDecision {
  const { state } = scope;
  const { brokerId } = request;
  const broker = state.brokers.get(brokerId);
  if (broker === undefined) {
    const errorMessage = `Broker ID ${brokerId} is not currently registered`;
    return { records: [], response: { errorCode: ErrorCode.BROKER_ID_NOT_REGISTERED, errorMessage } };
  }
  const records: MetadataRecord[] = [];
  // If a broker registers with this id again, its disk may be empty, so the old replicas must not
  // stay eligible.
  updateLeadersAndIsrs(scope, { uncleanShutdown: brokerId }, state.inIsr.of(brokerId), records);
  updateLeadersAndIsrs(scope, { uncleanShutdown: brokerId }, state.inElr.of(brokerId), records);
  records.push({ kind: "UnregisterBrokerRecord", version: 0, value: { brokerId, brokerEpoch: broker.epoch } });
  return { records, response: { errorCode: ErrorCode.NONE, errorMessage: null } };
}
