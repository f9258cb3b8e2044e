import { type Api, Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Input } from "../../protocol/schema.ts";

type AdvertisedApi = ResponseOf<typeof Apis.ApiVersions>["apiKeys"][number];

/** Returns an API with its advertised versions. */
export function toAdvertisedApi(api: Api): AdvertisedApi {
  return { apiKey: api.key, minVersion: api.minVersionAdvertised, maxVersion: api.maxVersion };
}

/**
 * Returns the response to an ApiVersions request with an unknown version. It is a version 0
 * response that lists only ApiVersions (KIP-511).
 */
export function unknownVersionResponse(): Input<(typeof Apis.ApiVersions)["response"]> {
  return { errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys: [toAdvertisedApi(Apis.ApiVersions)] };
}
