import type { Address } from "../../admin/client/broker-link.ts";
import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import type { ReadinessOptions } from "../../admin/readiness.ts";
import { brokerSettings, CLIENT_MECHANISM, type ClusterSecurity, javaSettings } from "./cluster-security.ts";

const SETTINGS_SOURCE = "The settings of the secured cluster";
/** Time allowed for a login on a broker that has just responded, in ms. A starved machine needs seconds. */
const LOGIN_TIMEOUT_MS = 30_000;

/**
 * Waits until all brokers are ready, and then logs in with the brokers' credentials to create the
 * client user. Returns a client runtime that logs in as the new user.
 */
export async function createClusterUser(
  security: ClusterSecurity,
  addresses: readonly Address[],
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
  const asBroker = awakeRuntime(securedRuntime(new Map(Object.entries(brokerSettings(security))), SETTINGS_SOURCE));
  if ((await waitForBrokers(addresses, { ...watch, runtime: asBroker })) === null) {
    const link = await BrokerLink.open(addresses[0], LOGIN_TIMEOUT_MS, undefined, asBroker);
    try {
      await setPassword(link, security.username, security.password, CLIENT_MECHANISM);
    } finally {
      link.close();
    }
  }
  return securedRuntime(new Map(Object.entries(javaSettings(security))), SETTINGS_SOURCE);
}

/** Returns a client runtime that logs in with `ClusterPlan.ownLogin`. */
export async function ownRuntime(login: Readonly<Record<string, string>>): Promise<ClientRuntime> {
  const { securedRuntime } = await import("../../admin/client/client-security.ts");
  return securedRuntime(new Map(Object.entries(login)), SETTINGS_SOURCE);
}
