/**
 * ApiVersions (key 18): returns the APIs and versions that a node supports, and the features of the
 * cluster.
 *
 * - 0: first version
 * - 1: response adds throttleTimeMs
 * - 2: the broker responds before it throttles (KIP-219)
 * - 3: flexible, except for the response header; request adds clientSoftwareName and
 *   clientSoftwareVersion; response adds supportedFeatures (tagged), finalizedFeaturesEpoch
 *   (tagged), finalizedFeatures (tagged) and zkMigrationReady (tagged; KIP-511, KIP-584)
 * - 4: includes features whose lowest level is 0
 * - 5: request adds clusterId and nodeId; may return REBOOTSTRAP_REQUIRED (KIP-1242)
 */
import { array, bool, bytes, int16, int32, int64, message, string, struct, uuid, type Value } from "../schema.ts";

/** The `clientSoftwareName` of Holdfast's nodes and commands. */
export const OWN_SOFTWARE = "holdfast";
/** The default client id of Holdfast's tools. Their logins always carry it, because these come before ApiVersions. */
export const TOOL_CLIENT_ID = "holdfast-cli";
/** The fields with which a node introduces itself. */
export const OWN_CLIENT = { clientSoftwareName: OWN_SOFTWARE, clientSoftwareVersion: "0" } as const;

/** Holdfast's own: what a node knows about its links (see `LinkWatch`). */
const LINK_REPORT = {
  clusterId: string("3+"),
  nodeId: int32("3+"),
  /** Whether its replication port is meant to be open. */
  isServing: bool("3+"),
  /** Whether it leads or follows the quorum. */
  hasJoined: bool("3+"),
  /** The nodes that have stopped because the quorum lacks their committed metadata. */
  otherHistories: array("3+").of("int32"),
  /** The nodes that it has lately heard from at first hand. */
  heard: array("3+").of({ nodeId: int32("3+"), isServing: bool("3+"), ageMs: int16("3+") }),
  failures: array("3+").of({
    nodeId: int32("3+"),
    isController: bool("3+"),
    address: string("3+"),
    reason: string("3+"),
    blocksFetches: bool("3+"),
  }),
  /** The timeouts that are set on a node without a broker, which `status` cannot ask. */
  timeouts: array("3+", { tag: 0 }).of({ name: string("3+"), ms: int32("3+") }),
};
const LINK_PROBE = {
  linkReport: struct("3+", { nullable: "3+", default: null, tag: 10_001, ignorable: true }).of(LINK_REPORT),
  padding: bytes("3+", { tag: 10_002, ignorable: true }),
};

export const ApiVersionsRequest = message("ApiVersionsRequest", "0-5", "3+", () => ({
  clientSoftwareName: string("3+", { ignorable: true }),
  clientSoftwareVersion: string("3+", { ignorable: true }),
  clusterId: string("5+", { nullable: "5+", default: null, ignorable: true }),
  nodeId: int32("5+", { default: -1, ignorable: true }),
  /** Holdfast's own: the process that another broker means to reach, as it is registered. */
  incarnationId: uuid("3+", { tag: 10_000, ignorable: true }),
  ...LINK_PROBE,
}));
export type ApiVersionsRequest = Value<typeof ApiVersionsRequest>;
export type LinkReport = NonNullable<ApiVersionsRequest["linkReport"]>;

export const ApiVersionsResponse = message("ApiVersionsResponse", "0-5", "3+", () => ({
  errorCode: int16("0+"),
  apiKeys: array("0+").of({
    apiKey: int16("0+"),
    minVersion: int16("0+"),
    maxVersion: int16("0+"),
  }),
  throttleTimeMs: int32("1+", { ignorable: true }),
  supportedFeatures: array("3+", { tag: 0, ignorable: true }).of({
    name: string("3+"),
    minVersion: int16("3+"),
    maxVersion: int16("3+"),
  }),
  finalizedFeaturesEpoch: int64("3+", { default: -1, tag: 1, ignorable: true }),
  finalizedFeatures: array("3+", { tag: 2, ignorable: true }).of({
    name: string("3+"),
    maxVersionLevel: int16("3+"),
    minVersionLevel: int16("3+"),
  }),
  zkMigrationReady: bool("3+", { tag: 3, ignorable: true }),
  /** Holdfast's own: whether this is not the process that the request names. */
  isOtherIncarnation: bool("3+", { tag: 10_000, ignorable: true }),
  ...LINK_PROBE,
  /** Holdfast's own: the node that responds. Only Holdfast's own software gets it, and only after any login. */
  responder: struct("3+", { nullable: "3+", default: null, tag: 10_003, ignorable: true }).of({
    clusterId: string("3+"),
    nodeId: int32("3+"),
  }),
}));
export type ApiVersionsResponse = Value<typeof ApiVersionsResponse>;
