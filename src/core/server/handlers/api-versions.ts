import { ZERO_UUID } from "../../base/uuid.ts";
import { KRAFT_VERSION, METADATA_VERSION, SUPPORTED_FEATURES } from "../../metadata/feature-levels.ts";
import type { FeaturesImage } from "../../metadata/image.ts";
import { type Api, Apis, type ListenerKind, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { type ApiVersionsRequest, OWN_SOFTWARE } from "../../protocol/messages/18-api-versions.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { STEPS_DOWN_FEATURE } from "../controller/silence-detector.ts";
import { isAuthorized } from "../front/access.ts";
import { toAdvertisedApi } from "../front/advertised.ts";
import { sharedHandler } from "../front/handler.ts";
import type { Request } from "../front/request.ts";
import type { ServerScope } from "../front/scope.ts";
import { PADDING } from "../links/link-probe.ts";

type Feature = ResponseOf<typeof Apis.ApiVersions>["finalizedFeatures"][number];

/** Pattern for valid client software names and versions (KIP-511). */
const SOFTWARE_PATTERN = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;
/**
 * First version that can list features with a minimum level of 0. Older clients cannot parse such
 * features (KAFKA-17492).
 */
const LEVEL_ZERO_FROM = 4;
const SOFTWARE_FROM = 3;
/** These APIs are advertised only if a subscription exists, because clients that see them send extra requests. */
const TELEMETRY: readonly Api[] = [Apis.GetTelemetrySubscriptions, Apis.PushTelemetry];

export const apiVersions = sharedHandler({
  api: Apis.ApiVersions,
  handle(request, scope) {
    const { version, body, connection } = request;
    connection.handshakeMs = scope.ports.clock.monotonicMs();
    if (version >= SOFTWARE_FROM) {
      const { clientSoftwareName, clientSoftwareVersion } = body;
      if (!SOFTWARE_PATTERN.test(clientSoftwareName) || !SOFTWARE_PATTERN.test(clientSoftwareVersion)) {
        request.respond({ errorCode: ErrorCode.INVALID_REQUEST });
        return;
      }
      connection.clientSoftwareName = clientSoftwareName;
      connection.clientSoftwareVersion = clientSoftwareVersion;
    }
    const errorCode = destinationError(body, connection.listener.kind, scope);
    if (errorCode !== ErrorCode.NONE) {
      request.respond({ errorCode });
      return;
    }
    const isOtherIncarnation = body.incarnationId !== ZERO_UUID && body.incarnationId !== scope.incarnationId;
    if (body.linkReport !== null && !isOtherIncarnation && isFromNode(request, scope)) {
      scope.links.onReport(body.linkReport);
      // Without the versions, the response fits into a small packet.
      request.respond({ linkReport: scope.links.ownReport() });
      return;
    }
    const { features, offset } = scope.image;
    const supported = supportedFeatures(version);
    const isOwnSoftware = body.clientSoftwareName === OWN_SOFTWARE;
    if (isOwnSoftware) supported.push({ name: STEPS_DOWN_FEATURE, minVersion: 1, maxVersion: 1 });
    const hasTelemetry = scope.services.telemetry.isEnabled(scope.image);
    request.respond({
      apiKeys: connection.listener.served
        .filter((api) => hasTelemetry || !TELEMETRY.includes(api))
        .map(toAdvertisedApi),
      supportedFeatures: supported,
      finalizedFeatures: finalizedFeatures(features),
      finalizedFeaturesEpoch: offset,
      isOtherIncarnation,
      responder:
        isOwnSoftware && connection.authentication.isComplete
          ? { clusterId: scope.clusterId, nodeId: scope.config.nodeId }
          : null,
      padding: PADDING.subarray(0, body.padding.length),
    });
  },
});

/** Anybody may send ApiVersions, even before a login, but a report of links needs the rights of a follower. */
function isFromNode(request: Request<typeof Apis.ApiVersions>, scope: ServerScope): boolean {
  const { listener, authentication } = request.connection;
  const isInternal = listener.kind === "controller" || listener.name === scope.config.interBrokerListenerName;
  return isInternal && authentication.isComplete && isAuthorized(request, scope, API_RULES.Fetch.follower, "");
}

/**
 * Returns an ErrorCode. A client that means another broker has outdated metadata, and must start
 * again from its bootstrap servers. Like Apache Kafka's, controllers do not compare the ids.
 */
function destinationError({ clusterId, nodeId }: ApiVersionsRequest, kind: ListenerKind, scope: ServerScope): number {
  if ((clusterId === null) !== (nodeId === -1)) return ErrorCode.INVALID_REQUEST;
  if (clusterId === null || kind === "controller") return ErrorCode.NONE;
  return clusterId === scope.clusterId && nodeId === scope.config.nodeId
    ? ErrorCode.NONE
    : ErrorCode.REBOOTSTRAP_REQUIRED;
}

function supportedFeatures(version: number): { name: string; minVersion: number; maxVersion: number }[] {
  const features: { name: string; minVersion: number; maxVersion: number }[] = [];
  for (const [name, { min, max }] of SUPPORTED_FEATURES) {
    if (min > 0 || version >= LEVEL_ZERO_FROM) features.push({ name, minVersion: min, maxVersion: max });
  }
  return features;
}

function finalizedFeatures(features: FeaturesImage): Feature[] {
  const finalized: Feature[] = [];
  const add = (name: string, level: number) => {
    if (level > 0) finalized.push({ name, minVersionLevel: level, maxVersionLevel: level });
  };
  add(METADATA_VERSION, features.metadataVersion);
  add(KRAFT_VERSION, features.kraftVersion);
  for (const [name, level] of features.finalized) add(name, level);
  return finalized;
}
