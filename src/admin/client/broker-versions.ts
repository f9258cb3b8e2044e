import { METADATA_VERSION } from "../../core/metadata/feature-levels.ts";
import { metadataVersionName } from "../../core/metadata/release-versions.ts";
import { Apis, apiByKey } from "../../core/protocol/apis.ts";
import { OWN_SOFTWARE } from "../../core/protocol/messages/18-api-versions.ts";
import { RELEASE } from "../../runtime/release.ts";
import type { BrokerVersions } from "../reports.ts";
import type { BrokerLink } from "./broker-link.ts";

const TIMEOUT_MS = 3_000;

/** Returns the API versions and feature levels in a broker's ApiVersions response. */
export async function fetchVersions(link: BrokerLink): Promise<BrokerVersions> {
  // Request the versions again, because levels may have changed since the connection was opened,
  // and the first response omits features at level 0.
  const { apiKeys, supportedFeatures, finalizedFeatures } = await link.call(
    Apis.ApiVersions,
    { clientSoftwareName: OWN_SOFTWARE, clientSoftwareVersion: RELEASE },
    TIMEOUT_MS,
  );
  const levels = new Map(finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]));
  const levelNameOf = (feature: string, level: number): string | null =>
    feature === METADATA_VERSION ? metadataVersionName(level) : null;
  const features = supportedFeatures
    .map(({ name, minVersion: min, maxVersion: max }) => {
      // If a feature is not finalized, its level is 0, and the response omits it.
      const level = levels.get(name) ?? 0;
      return { name, level, min, max, levelName: levelNameOf(name, level), maxName: levelNameOf(name, max) };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const apis = apiKeys
    .map(({ apiKey, minVersion: min, maxVersion: max }) => ({
      key: apiKey,
      name: apiByKey(apiKey)?.name ?? null,
      min,
      max,
    }))
    .sort((a, b) => a.key - b.key);
  return { features, apis };
}
