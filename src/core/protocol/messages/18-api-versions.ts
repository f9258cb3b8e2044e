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
import { array, bool, int16, int32, int64, message, string, uuid, type Value } from "../schema.js";

/** The `clientSoftwareName` of Holdfast's nodes and commands. */
export const OWN_SOFTWARE = "holdfast";

export const ApiVersionsRequest = message("ApiVersionsRequest", "0-5", "3+", {
  clientSoftwareName: string("3+", { ignorable: true }),
  clientSoftwareVersion: string("3+", { ignorable: true }),
  clusterId: string("5+", { nullable: "5+", default: null, ignorable: true }),
  nodeId: int32("5+", { default: -1, ignorable: true }),
  /** Holdfast's own: the process that another broker means to reach, as it is registered. */
  incarnationId: uuid("3+", { tag: 10_000, ignorable: true }),
});
export type ApiVersionsRequest = Value<typeof ApiVersionsRequest>;

export const ApiVersionsResponse = message("ApiVersionsResponse", "0-5", "3+", {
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
});
export type ApiVersionsResponse = Value<typeof ApiVersionsResponse>;
