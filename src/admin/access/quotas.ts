import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { QuotaChange, QuotaClient, QuotasReport } from "../reports.ts";
import { onCluster } from "./rights.ts";

/** Returns all quotas, sorted by client. */
export async function describeQuotas(admin: Admin): Promise<QuotasReport> {
  const link = await admin.any();
  const isSupported = link.versionOf(Apis.AlterClientQuotas) !== null;
  const { errorCode, errorMessage, entries } = await link.call(Apis.DescribeClientQuotas, {});
  throwIfError(errorCode, errorMessage, "Could not list quotas", onCluster("describe-configs"));
  const quotas = (entries ?? []).map(({ entity, values }) => ({
    clients: entity.map(({ entityType, entityName }) => ({
      type: entityType as QuotaClient["type"],
      name: entityName,
    })),
    limits: values.map(({ key, value }) => ({ name: key, value })),
  }));
  return { isSupported, quotas: quotas.sort((a, b) => (sortKey(a.clients) < sortKey(b.clients) ? -1 : 1)) };
}

/** Sets limits for a client, and removes those whose value is null. */
export async function alterQuotas(
  admin: Admin,
  clients: readonly QuotaClient[],
  limits: readonly QuotaChange[],
  validateOnly = false,
): Promise<void> {
  const link = await admin.anyWithController();
  const entity = clients.map((each) => ({ entityType: each.type, entityName: each.name }));
  const ops = limits.map(({ name, value }) => ({ key: name, value: value ?? 0, remove: value === null }));
  const { entries } = await link.call(Apis.AlterClientQuotas, { entries: [{ entity, ops }], validateOnly });
  const [{ errorCode, errorMessage } = { errorCode: ErrorCode.NONE, errorMessage: null }] = entries;
  throwIfError(errorCode, errorMessage, "Could not change the quota", onCluster("alter-configs"));
}

/** Names the clients of a quota, as in "user ann, client-id *". The same clients always give the same text. */
export function quotaClientsText(clients: readonly QuotaClient[]): string {
  const names = clients.map(({ type, name }) => `${type} ${name ?? "*"}`);
  return names.sort().reverse().join(", ");
}

function sortKey(clients: readonly QuotaClient[]): string {
  return clients.map(({ type, name }) => `${type} ${name ?? ""}`).join();
}
