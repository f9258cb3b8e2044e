import { isTopicName, TOPIC_NAMES } from "../admin/topics/topic-spec.ts";
import type { ClusterFault } from "../cluster/faults/cluster-faults.ts";
import { Apis } from "../core/protocol/apis.ts";
import { ErrorCode } from "../core/protocol/errors.ts";
import { TOPIC_LISTS } from "../core/server/front/topic-faults.ts";
import { formatValue, HoldfastError } from "./error.ts";
import { invalidValue, isPlainObject } from "./options.ts";

/** Kafka's name for an API, such as "Produce", "Fetch" or "JoinGroup". */
export type ApiName = keyof typeof Apis;
/** Kafka's name for an error, such as "NOT_LEADER_OR_FOLLOWER". */
export type ErrorName = Exclude<keyof typeof ErrorCode, "NONE">;

/**
 * Selects the requests that a fault affects. Requests between brokers and requests sent by the
 * embedded API itself are never affected.
 */
export interface RequestMatch {
  readonly api: ApiName | readonly ApiName[];
  /** Client id of the affected client. Default: all clients. */
  readonly clientId?: string;
  /** Id of the affected broker. Default: all brokers. */
  readonly broker?: number;
  /**
   * Name of the affected topic. An error fails only this topic's part of a request, whereas a delay
   * or reset affects the whole request. For Produce, Fetch, ListOffsets, Metadata, OffsetCommit,
   * TxnOffsetCommit and OffsetForLeaderEpoch. Default: all topics.
   */
  readonly topic?: string;
  /** Number of affected requests per broker and API. Default: all, until the fault is healed. */
  readonly times?: number;
}

/** Responds to requests with an error instead of processing them. */
export interface ErrorFault extends RequestMatch {
  readonly type: "error";
  readonly error: ErrorName;
}

/** Delays the processing of requests by `ms`. */
export interface DelayFault extends RequestMatch {
  readonly type: "delay";
  readonly ms: number;
}

/** Closes the client's connection instead of processing the request. */
export interface ResetFault extends RequestMatch {
  readonly type: "reset";
}

/**
 * Partitions the network between two groups of brokers. With `oneWay`, only data from `a` to `b` is
 * lost. Clients can still reach all brokers.
 */
export interface PartitionFault {
  readonly type: "partition";
  readonly a: readonly number[];
  readonly b: readonly number[];
  readonly oneWay?: boolean;
}

/** Delays each write and sync of a broker's disk by `msPerWrite`. */
export interface SlowDiskFault {
  readonly type: "slow-disk";
  readonly broker: number;
  readonly msPerWrite: number;
}

/** Pauses a broker, like SIGSTOP. Its connections stay open. */
export interface PauseFault {
  readonly type: "pause";
  readonly broker: number;
}

/** Makes the token issuer close all connections. Requires OAuth. */
export interface IssuerDownFault {
  readonly type: "issuer-down";
}

/** Delays the token issuer's responses by `ms`. Requires OAuth. */
export interface SlowIssuerFault {
  readonly type: "slow-issuer";
  readonly ms: number;
}

/** A fault to inject. */
export type FaultSpec =
  | ErrorFault
  | DelayFault
  | ResetFault
  | PartitionFault
  | SlowDiskFault
  | PauseFault
  | IssuerDownFault
  | SlowIssuerFault;

/** An active fault. `heal` ends it; further calls do nothing. */
export interface Fault extends AsyncDisposable {
  readonly spec: FaultSpec;
  /** Ends the fault. Resolves when it is no longer in effect. */
  heal(): Promise<void>;
}

/** Validates a fault and returns it. Throws a `HoldfastError` if the fault is invalid. */
export function resolveFault(spec: FaultSpec, brokers: readonly number[]): FaultSpec {
  if (!isPlainObject(spec))
    throw invalidValue("The fault", spec, 'an object such as { type: "delay", … }', "INVALID_ARGUMENT");
  const fieldNames = FIELDS[spec.type];
  if (fieldNames === undefined) {
    const allowed = Object.keys(FIELDS).map((each) => `"${each}"`);
    throw invalidValue(
      "The fault's `type`",
      (spec as FaultSpec).type,
      `one of ${allowed.join(", ")}`,
      "INVALID_ARGUMENT",
    );
  }
  for (const name of Object.keys(spec)) {
    if (name === "type" || fieldNames.includes(name)) continue;
    const text = `Unknown field \`${name}\` in a fault of type "${spec.type}". This type has ${fieldNames.length === 0 ? "no other fields" : `the fields ${fieldNames.join(", ")}`}.`;
    throw new HoldfastError("INVALID_ARGUMENT", text);
  }
  switch (spec.type) {
    case "partition":
      checkBrokers("a", spec.a, brokers);
      checkBrokers("b", spec.b, brokers);
      for (const id of spec.a) {
        if (spec.b.includes(id)) {
          throw invalidValue(
            "The fault's `b`",
            spec.b,
            `a group without broker ${id}, which is in \`a\``,
            "INVALID_ARGUMENT",
          );
        }
      }
      if (spec.oneWay !== undefined && typeof spec.oneWay !== "boolean") {
        throw invalidValue("The fault's `oneWay`", spec.oneWay, "true or false", "INVALID_ARGUMENT");
      }
      break;
    case "slow-disk":
      checkBroker(spec.broker, brokers);
      checkMilliseconds("msPerWrite", spec.msPerWrite);
      break;
    case "pause":
      checkBroker(spec.broker, brokers);
      break;
    case "issuer-down":
      break;
    case "slow-issuer":
      checkMilliseconds("ms", spec.ms);
      break;
    default:
      checkRequestFault(spec, brokers);
  }
  return spec;
}

/** The APIs whose faults can select a topic. */
const TOPIC_APIS: readonly string[] = Object.keys(Apis).filter((name) => TOPIC_LISTS.has(Apis[name as ApiName].key));

const MATCH_FIELDS = ["api", "clientId", "broker", "topic", "times"];
const FIELDS: Readonly<Record<FaultSpec["type"], readonly string[]>> = {
  error: ["error", ...MATCH_FIELDS],
  delay: ["ms", ...MATCH_FIELDS],
  reset: MATCH_FIELDS,
  partition: ["a", "b", "oneWay"],
  "slow-disk": ["broker", "msPerWrite"],
  pause: ["broker"],
  "issuer-down": [],
  "slow-issuer": ["ms"],
};

function checkRequestFault(spec: ErrorFault | DelayFault | ResetFault, brokers: readonly number[]): void {
  checkRequestMatch("The fault's", spec, brokers);
  if (spec.type === "delay") checkMilliseconds("ms", spec.ms);
  if (spec.type === "error") checkErrorName("The fault's `error`", spec.error);
}

/** Throws a `HoldfastError` if the match is invalid. Its message begins with `owner` and the field. */
export function checkRequestMatch(owner: string, spec: RequestMatch, brokers: readonly number[]): void {
  const invalid = (field: keyof RequestMatch, value: unknown, allowed: string): HoldfastError =>
    invalidValue(`${owner} \`${field}\``, value, allowed, "INVALID_ARGUMENT");
  const { clientId, topic, broker, times } = spec;
  const apis = listApis(spec);
  if (apis.length === 0) throw invalid("api", spec.api, "at least one API");
  for (const api of apis) {
    if (typeof api === "string" && Object.hasOwn(Apis, api) && Apis[api].listeners.includes("broker")) continue;
    throw invalid("api", api, 'the name of an API, such as "Produce" or "Fetch"');
  }
  if (clientId !== undefined && typeof clientId !== "string") throw invalid("clientId", clientId, "a string");
  if (topic !== undefined) {
    if (typeof topic !== "string" || !isTopicName(topic)) throw invalid("topic", topic, TOPIC_NAMES);
    const other = apis.find((api) => !TOPIC_APIS.includes(api));
    if (other !== undefined) throw invalid("api", other, `one of ${TOPIC_APIS.join(", ")} if \`topic\` is set`);
  }
  if (broker !== undefined) checkBroker(broker, brokers);
  if (times !== undefined && (!Number.isInteger(times) || times < 1))
    throw invalid("times", times, "a whole number of at least 1");
}

export function checkErrorName(subject: string, error: string): void {
  if (Object.hasOwn(ErrorCode, error) && error !== "NONE") return;
  throw invalidValue(subject, error, 'a name such as "NOT_LEADER_OR_FOLLOWER"', "INVALID_ARGUMENT");
}

export function checkBroker(id: unknown, brokers: readonly number[]): void {
  if (brokers.some((each) => each === id)) return;
  throw new HoldfastError(
    "UNKNOWN_BROKER",
    `Broker ${formatValue(id)} does not exist. The brokers are ${brokers.join(", ")}.`,
  );
}

function checkBrokers(name: string, ids: unknown, brokers: readonly number[]): void {
  if (!Array.isArray(ids) || ids.length === 0) {
    throw invalidValue(`The fault's \`${name}\``, ids, "an array of broker ids", "INVALID_ARGUMENT");
  }
  for (const id of ids) checkBroker(id, brokers);
}

function checkMilliseconds(name: string, ms: unknown): void {
  if (typeof ms === "number" && ms >= 0 && ms <= 3_600_000) return;
  throw invalidValue(`The fault's \`${name}\``, ms, "a number of milliseconds from 0 to 3600000", "INVALID_ARGUMENT");
}

export function listApis({ api }: RequestMatch): readonly ApiName[] {
  return typeof api === "string" || !Array.isArray(api) ? [api as ApiName] : api;
}

/** Converts a `FaultSpec` to the corresponding cluster faults. */
export function toClusterFaults(
  spec: Exclude<FaultSpec, PauseFault | IssuerDownFault | SlowIssuerFault>,
): ClusterFault[] {
  switch (spec.type) {
    case "partition":
      return [{ kind: "partition", a: spec.a, b: spec.b, oneWay: spec.oneWay ?? false }];
    case "slow-disk":
      return [{ kind: "slow-disk", broker: spec.broker, msPerWrite: spec.msPerWrite }];
    default:
      return listApis(spec).map((api) => ({
        kind: "requests",
        broker: spec.broker ?? null,
        fault: {
          type: spec.type,
          apiKey: Apis[api].key,
          errorCode: spec.type === "error" ? ErrorCode[spec.error] : 0,
          ms: spec.type === "delay" ? spec.ms : 0,
          clientId: spec.clientId ?? null,
          times: spec.times ?? null,
          ...(spec.topic === undefined ? {} : { topic: spec.topic }),
        },
      }));
  }
}

/**
 * Returns a handle for an active fault. The first call to `heal` calls `end`, which must end the
 * fault.
 */
export function createFaultHandle(spec: FaultSpec, end: () => Promise<void>): Fault {
  let healing: Promise<void> | null = null;
  const heal = (): Promise<void> => {
    healing ??= end();
    return healing;
  };
  return { spec, heal, [Symbol.asyncDispose]: heal };
}
