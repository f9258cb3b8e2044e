import { Apis } from "../core/protocol/apis.ts";
import { type Admin, connectToBroker } from "./admin.ts";
import { configEntries, type Resource } from "./configs.ts";
import type { ConfigEntry } from "./reports.ts";

/** Protocol codes of each resource type, and of the source of its own configs. */
const CODES = {
  topic: { resourceType: 2, source: 1 },
  broker: { resourceType: 4, source: 2 },
  group: { resourceType: 32, source: 8 },
} as const;
const RESPONSE_TIMEOUT_MS = 5_000;
const UNIT_MS: Readonly<Record<string, number>> = { minutes: 60_000, hours: 3_600_000 };

interface Synonym {
  readonly name: string;
  readonly value: string | null;
  readonly source: number;
}

/**
 * Returns the configs of a topic, broker or group with their documentation. Each config that is set for
 * this resource has the value that would apply without it, in the config's own unit.
 */
export async function configsWithFallbacks(
  admin: Admin,
  resource: Resource & { readonly type: keyof typeof CODES },
): Promise<ConfigEntry[]> {
  const { resourceType, source } = CODES[resource.type];
  const entries = await configEntries(admin, resource, null, true);
  const configurationKeys = entries.filter((each) => each.source === source).map(({ name }) => name);
  if (configurationKeys.length === 0) return entries;
  const link = await (resource.type === "broker" ? connectToBroker(admin, Number(resource.name)) : admin.any());
  const resources = [{ resourceType, resourceName: resource.name, configurationKeys }];
  const { results } = await link.call(Apis.DescribeConfigs, { resources, includeSynonyms: true }, RESPONSE_TIMEOUT_MS);
  const synonyms = new Map(results[0].configs.map((each) => [each.name, each.synonyms]));
  return entries.map((each) =>
    each.source === source ? { ...each, fallback: fallbackOf(each, synonyms.get(each.name) ?? []) } : each,
  );
}

/** Returns the next value in the order of precedence, or null if the broker reports none. */
function fallbackOf({ name, source }: ConfigEntry, synonyms: readonly Synonym[]): string | null {
  const next = synonyms.find((each) => each.name !== name || each.source !== source);
  if (next === undefined || next.value === null) return null;
  const factor = name.endsWith(".ms") ? UNIT_MS[next.name.slice(next.name.lastIndexOf(".") + 1)] : undefined;
  // A negative duration means "unlimited" in every unit.
  return factor === undefined || Number(next.value) < 0 ? next.value : String(Number(next.value) * factor);
}
