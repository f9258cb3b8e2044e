import { join } from "node:path";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import type { ReadinessOptions } from "../../admin/readiness.ts";
import { Failure } from "../../runtime/failure.ts";
import type { ClusterPlan } from "../plan.ts";
import {
  brokerSettings,
  CLIENT_MECHANISM,
  type ClusterSecurity,
  javaSettings,
  saveSecurity,
  securityFilePath,
} from "./cluster-security.ts";

const SETTINGS_SOURCE = "The settings of the secured cluster";
/** Time allowed for a login on a broker that has just responded, in ms. A starved machine needs seconds. */
const LOGIN_TIMEOUT_MS = 30_000;

/**
 * Waits until all brokers are ready, and then logs in with the brokers' credentials to create the
 * client user. Returns a client runtime that logs in as that user. Throws a `Failure` if the user's
 * password has been changed since an earlier start.
 */
export async function createClusterUser(
  plan: ClusterPlan,
  security: ClusterSecurity,
  watch: ReadinessOptions,
): Promise<ClientRuntime> {
  const [{ waitForBrokers }, { securedRuntime }, { setPassword }, { BrokerLink }, { awakeRuntime }] = await Promise.all(
    [
      import("../../admin/readiness.ts"),
      import("../../admin/client/client-security.ts"),
      import("../../admin/access/users.ts"),
      import("../../admin/client/broker-link.ts"),
      import("../awake-runtime.ts"),
    ],
  );
  const addresses = plan.brokers.map(({ port }) => ({ host: plan.host, port }));
  const asBroker = awakeRuntime(securedRuntime(new Map(Object.entries(brokerSettings(security))), SETTINGS_SOURCE));
  const asUser = securedRuntime(new Map(Object.entries(javaSettings(security))), SETTINGS_SOURCE);
  if ((await waitForBrokers(addresses, { ...watch, runtime: asBroker })) !== null) return asUser;
  // A copy of a running cluster has the secrets of its original, but does not own their files.
  const isSaved = !plan.ephemeral && security.directory === join(plan.directory, "security");
  if (isSaved && security.isPasswordNew !== true) {
    await requireValidPassword(plan, security);
    return asUser;
  }
  const link = await BrokerLink.open(addresses[0], LOGIN_TIMEOUT_MS, undefined, asBroker);
  try {
    await setPassword(link, security.username, security.password, CLIENT_MECHANISM);
  } finally {
    link.close();
  }
  if (isSaved) await saveSecurity({ ...security, isPasswordNew: false }, true);
  return asUser;
}

async function requireValidPassword(plan: ClusterPlan, security: ClusterSecurity): Promise<void> {
  const { checkPassword } = await import("./password-checks.ts");
  if ((await checkPassword(plan, security, false)) !== false) return;
  throw new Failure(
    `The password in ${securityFilePath(security)} is no longer valid, because the user ${security.username} has another one or was deleted.`,
    'Write the current password into its field "password", or remove that field to get a new random one.',
  );
}

/** Returns a client runtime that logs in with `ClusterPlan.ownLogin`. */
export async function ownRuntime(login: Readonly<Record<string, string>>): Promise<ClientRuntime> {
  const { securedRuntime } = await import("../../admin/client/client-security.ts");
  return securedRuntime(new Map(Object.entries(login)), SETTINGS_SOURCE);
}
