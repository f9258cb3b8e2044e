import type { ListenerConfig, NodeConfig } from "../node-config.ts";
import { usesSasl, usesTls } from "./login-settings.ts";

export const REGISTRY_PROTOCOL = "holdfast.schema.registry.protocol";
const PROTOCOLS = ["PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"];

/**
 * Returns the listeners for clients, which on a node that is only a controller are all. Those with the strongest
 * protocol come first, and among them those that brokers do not use themselves.
 */
export function listenersByStrength(config: NodeConfig): ListenerConfig[] {
  const { listeners, controllerListenerNames, interBrokerListenerName } = config;
  const rank = ({ name, securityProtocol }: ListenerConfig): number =>
    2 * securityProtocol + Number(name !== interBrokerListenerName);
  return listeners
    .filter(({ name }) => !config.isBroker || !controllerListenerNames.includes(name))
    .sort((a, b) => rank(b) - rank(a));
}

/**
 * Returns the listener whose security the schema registry takes over, which is the strongest. Undefined if none
 * provides the registry's own protocol.
 */
export function registryListener(config: NodeConfig): ListenerConfig | undefined {
  const ranked = listenersByStrength(config);
  const own = config.optionalText(REGISTRY_PROTOCOL);
  if (own === null) return ranked[0];
  const securityProtocol = PROTOCOLS.indexOf(own) as ListenerConfig["securityProtocol"];
  const suitable = ranked.find((each) =>
    [usesTls, usesSasl].every((uses) => uses(each.securityProtocol) || !uses(securityProtocol)),
  );
  return suitable && { ...suitable, securityProtocol };
}
