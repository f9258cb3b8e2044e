import type { BrokerNames } from "../../config/catalogue.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { peerLogin, usesSasl, usesTls } from "../../config/security/login-settings.ts";
import { findMechanism } from "../../config/security/mechanisms/registry.ts";
import type { Ports } from "../../ports/index.ts";
import { LoginNetwork } from "./login-network.ts";

/**
 * Returns ports for connections to other brokers, with the security protocol of the inter-broker
 * listener.
 */
export function portsToBrokers(ports: Ports, config: NodeConfig): Ports {
  return portsForListener(config.interBrokerListenerName, "sasl.mechanism.inter.broker.protocol", ports, config);
}

/**
 * Returns ports for connections to controllers, with the security protocol of the controller
 * listener.
 */
export function portsToControllers(ports: Ports, config: NodeConfig): Ports {
  return portsForListener(config.controllerListenerNames[0], "sasl.mechanism.controller.protocol", ports, config);
}

function portsForListener(
  listener: string,
  mechanismConfig: BrokerNames["text"],
  ports: Ports,
  config: NodeConfig,
): Ports {
  const protocol = config.protocols.get(listener) ?? 0;
  if (protocol === 0) return ports;
  const mechanism = usesSasl(protocol) ? findMechanism(config.text(mechanismConfig)) : null;
  const login = mechanism && peerLogin(config, listener, mechanism);
  const security = { tls: usesTls(protocol) ? listener : null, login };
  return { ...ports, network: new LoginNetwork(ports.network, ports, security) };
}
