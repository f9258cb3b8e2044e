import { clientAuthOf, ListenerValues } from "../listener-values.ts";
import type { ListenerConfig, NodeConfig } from "../node-config.ts";
import type { Problems } from "../problems.ts";
import { usesSasl, usesTls } from "./login-settings.ts";
import { listenersByStrength } from "./registry-listener.ts";

/**
 * A token that opens only the metrics. A user's login would not work on a node without a quorum, which knows no users,
 * or on a controller without a listener for passwords. It would also need Describe on the topic `*`, and with
 * `allow.everyone.if.no.acl.found=true`, that one ACL would close every topic to everybody else.
 */
export const METRICS_TOKEN = "holdfast.metrics.token";
const TOKEN = /^[\w.~+/=-]{16,}$/;

/** Returns the listener whose users may log in to the HTTP port; undefined if no listener identifies its clients. */
export function httpLoginListener(config: NodeConfig): ListenerConfig | undefined {
  return listenersByStrength(config).find(
    (each) => usesSasl(each.securityProtocol) || certificateDemand(config, each) !== "none",
  );
}

/** Returns the name of the listener whose TLS settings the HTTP ports use; undefined if they offer no TLS. */
export function httpTlsListener(config: NodeConfig): string | undefined {
  const listeners = listenersByStrength(config);
  const isAskedFor = config.optionalText("http.listeners")?.startsWith("https://");
  return (listeners.find((each) => usesTls(each.securityProtocol)) ?? (isAskedFor ? listeners[0] : undefined))?.name;
}

/** Returns the value of `ssl.client.auth` that is in effect on a listener. */
export function certificateDemand(config: NodeConfig, { name, securityProtocol }: ListenerConfig): string {
  const demand = clientAuthOf(new ListenerValues(config, name), usesSasl(securityProtocol));
  return (usesTls(securityProtocol) && demand) || "none";
}

export function metricsTokens(config: NodeConfig): string[] {
  const tokens = config.properties.get(METRICS_TOKEN)?.split(",") ?? [];
  return tokens.map((each) => each.trim());
}

export function checkMetricsTokens(config: NodeConfig, problems: Problems): void {
  if (!metricsTokens(config).every((each) => TOKEN.test(each)))
    problems.error(METRICS_TOKEN, "a token needs at least 16 letters, digits or characters of -._~+/=");
}
