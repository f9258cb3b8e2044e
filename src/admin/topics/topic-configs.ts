import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { Admin } from "../admin.ts";

const TOPIC_RESOURCE = 2;
const CONFIGS_PER_REQUEST = 1_000;
const RESPONSE_TIMEOUT_MS = 10_000;

/**
 * Returns the value of one config for each topic. Omits topics for which the broker returns none.
 */
export async function topicConfigs(
  admin: Admin,
  names: readonly string[],
  config: string,
): Promise<Map<string, string>> {
  const link = await admin.any();
  const values = new Map<string, string>();
  for (let from = 0; from < names.length; from += CONFIGS_PER_REQUEST) {
    const resources = names.slice(from, from + CONFIGS_PER_REQUEST).map((resourceName) => ({
      resourceType: TOPIC_RESOURCE,
      resourceName,
      configurationKeys: [config],
    }));
    const { results } = await link.call(Apis.DescribeConfigs, { resources }, RESPONSE_TIMEOUT_MS);
    for (const { errorCode, resourceName, configs } of results)
      if (errorCode === ErrorCode.NONE) values.set(resourceName, configs[0]?.value ?? "");
  }
  return values;
}
