import { addressToBytes } from "../../base/network-address.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type {
  AlterClientQuotasRequest,
  AlterClientQuotasResponse,
} from "../../protocol/messages/49-alter-client-quotas.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { clientQuotaKey, type QuotaEntityType, type QuotaName } from "../client-quotas.ts";
import type { HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import type { ControllerDecision } from "./options.ts";

type Entry = AlterClientQuotasRequest["entries"][number];
type Entity = Entry["entity"];
type Result = NonNullable<Input<AlterClientQuotasResponse>["entries"]>[number];

/** Maximum value of each integer quota, by quota name; null for quotas that allow fractions. */
const CLIENT_QUOTAS: ReadonlyMap<string, number | null> = new Map<QuotaName, number | null>([
  ["producer_byte_rate", 2 ** 63],
  ["consumer_byte_rate", 2 ** 63],
  ["request_percentage", null],
  ["controller_mutation_rate", null],
]);
const ADDRESS_QUOTAS: ReadonlyMap<string, number | null> = new Map<QuotaName, number | null>([
  ["connection_creation_rate", 2 ** 31 - 1],
]);
const ENTITY_TYPES: readonly string[] = ["user", "client-id", "ip"] satisfies QuotaEntityType[];

/**
 * Handles AlterClientQuotas, which sets and removes the quotas of users, client ids and IP
 * addresses (KIP-546). An invalid entry does not affect other entries.
 */
export function alterClientQuotas(
  { state }: HandlerScope,
  _version: number,
  { entries, validateOnly }: AlterClientQuotasRequest,
): ControllerDecision {
  const results = new Map<string, Result>();
  const records: MetadataRecord[] = [];
  for (const { entity: given, ops } of entries) {
    const entity = withoutRepeatedTypes(given);
    const key = clientQuotaKey(entity);
    const isRepeated = results.has(key) || new Set(ops.map((op) => op.key)).size < ops.length;
    const errorMessage = isRepeated ? `Ignoring duplicate entity ${formatEntity(entity)}` : entryError(entity, ops);
    const errorCode = errorMessage === null ? ErrorCode.NONE : ErrorCode.INVALID_REQUEST;
    results.set(key, { errorCode, errorMessage, entity });
    if (errorMessage !== null) continue;
    const quotas = state.clientQuotas.get(key)?.quotas;
    for (const { key: name, value, remove } of ops) {
      const isUnchanged = remove ? quotas?.has(name) !== true : quotas?.get(name) === value;
      if (isUnchanged) continue;
      const change = { entity, key: name, value: remove ? 0 : value, remove };
      records.push({ kind: "ClientQuotaRecord", version: 0, value: change });
    }
  }
  return { records: validateOnly ? [] : records, response: { entries: [...results.values()] } };
}

/** Removes repeated entity types. As in Apache Kafka, the last name of each type wins. */
function withoutRepeatedTypes(entity: Entity): Entity {
  const names = new Map(entity.map(({ entityType, entityName }) => [entityType, entityName]));
  return [...names].map(([entityType, entityName]) => ({ entityType, entityName }));
}

function formatEntity(entity: Entity): string {
  return entity.map(({ entityType, entityName }) => `${entityType}=${entityName ?? "<default>"}`).join(", ");
}

function entryError(entity: Entity, ops: Entry["ops"]): string | null {
  if (entity.length === 0) return "Invalid empty client quota entity";
  for (const { entityType, entityName } of entity) {
    if (!ENTITY_TYPES.includes(entityType)) return `Unhandled client quota entity type: ${entityType}`;
    if (entityName === "") return `Empty ${entityType} not supported`;
  }
  const address = entity.find(({ entityType }) => entityType === "ip");
  if (address !== undefined && entity.length > 1) {
    return "Invalid quota entity combination, IP entity should not be combined with User or ClientId";
  }
  const name = address?.entityName ?? null;
  if (name !== null && addressToBytes(name) === null) return `${name} is not a valid IP address.`;
  const quotas = address === undefined ? CLIENT_QUOTAS : ADDRESS_QUOTAS;
  for (const { key, value, remove } of ops) {
    const error = remove ? null : quotaError(quotas, key, value);
    if (error !== null) return error;
  }
  return null;
}

function quotaError(quotas: ReadonlyMap<string, number | null>, name: string, value: number): string | null {
  const max = quotas.get(name);
  if (max === undefined) return `Invalid configuration key ${name}`;
  // Unlike Apache Kafka, reject NaN, because a client's usage cannot be compared with it.
  if (!(value > 0)) return `Quota ${name} must be greater than 0`;
  if (max === null) return null;
  if (value > max) return `Proposed value for ${name} is too large: it must be at most ${max}.`;
  return Number.isInteger(value) ? null : `${name} cannot be a fractional value.`;
}
