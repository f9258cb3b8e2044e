import type { ClientQuotaImage, MetadataImage } from "./image.ts";
import type { ClientQuotaRecord } from "./records.ts";

/** The quotas that a cluster can set for clients. The names are Kafka's. */
export type QuotaName =
  | "producer_byte_rate"
  | "consumer_byte_rate"
  | "request_percentage"
  | "controller_mutation_rate"
  | "connection_creation_rate";

/** Entity types that quotas apply to. The "ip" type cannot be combined with the others. */
export type QuotaEntityType = "user" | "client-id" | "ip";

/** A quota that applies to a client. */
export interface ClientQuota {
  readonly limit: number;
  /**
   * Key that identifies the clients that share the limit. A quota for a user, for example, applies
   * to all of that user's clients together.
   */
  readonly sharedBy: string;
}

/**
 * Returns the key of an entity's quotas. The key does not depend on the order of the entity's
 * parts.
 */
export function clientQuotaKey(entity: ClientQuotaImage["entity"]): string {
  return entity
    .map((part) => JSON.stringify([part.entityType, part.entityName]))
    .sort()
    .join();
}

/** Returns an entity's quotas after applying the record, or null if no quota remains. */
export function changedQuotas(
  before: ClientQuotaImage | undefined,
  record: ClientQuotaRecord,
): ClientQuotaImage | null {
  const quotas = new Map(before?.quotas ?? []);
  if (record.remove) quotas.delete(record.key);
  else quotas.set(record.key, record.value);
  return quotas.size === 0 ? null : { entity: record.entity, quotas };
}

/**
 * Returns the most specific quota for a client, or null if there is none. A user quota takes
 * precedence over a client id quota. A default quota applies to each user or client id separately.
 */
export function findClientQuota(
  quotas: MetadataImage["clientQuotas"],
  name: QuotaName,
  userName: string,
  clientId: string,
): ClientQuota | null {
  const users = [part("user", userName), part("user", null)];
  const clientIds = [part("client-id", clientId), part("client-id", null)];
  const user = users.slice(0, 1);
  const id = clientIds.slice(0, 1);
  for (const each of users) {
    for (const other of clientIds) {
      const limit = findLimit(quotas, name, [each, other]);
      if (limit !== undefined) return { limit, sharedBy: clientQuotaKey([...user, ...id]) };
    }
    const limit = findLimit(quotas, name, [each]);
    if (limit !== undefined) return { limit, sharedBy: clientQuotaKey(user) };
  }
  for (const each of clientIds) {
    const limit = findLimit(quotas, name, [each]);
    if (limit !== undefined) return { limit, sharedBy: clientQuotaKey(id) };
  }
  return null;
}

type Part = ClientQuotaImage["entity"][number];

function part(entityType: QuotaEntityType, entityName: string | null): Part {
  return { entityType, entityName };
}

function findLimit(
  quotas: MetadataImage["clientQuotas"],
  name: QuotaName,
  entity: readonly Part[],
): number | undefined {
  return quotas.get(clientQuotaKey(entity.slice()))?.quotas.get(name);
}
