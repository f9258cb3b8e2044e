import { ListenerValues } from "../listener-values.ts";
import type { NodeConfig, SecurityProtocol } from "../node-config.ts";
import type { SettingProblem } from "../problems.ts";
import { JAAS_FILE_HINT, type JaasEntry, jaasPropertyName, parseJaas } from "./jaas.ts";
import type { SaslMechanism, SaslSettings } from "./mechanisms/mechanism.ts";
import { findMechanism, MECHANISM_NAMES } from "./mechanisms/registry.ts";

export function usesTls(protocol: SecurityProtocol): boolean {
  return protocol === 1 || protocol === 3;
}

export function usesSasl(protocol: SecurityProtocol): boolean {
  return protocol >= 2;
}

/**
 * Returns the listeners with TLS that a node serves, and those that it connects to. A controller connects to the
 * brokers' listener too, to probe them.
 */
export function tlsListenersOf(config: NodeConfig): { servers: string[]; clients: string[] } {
  const hasTls = (name: string): boolean => usesTls(config.protocols.get(name) ?? 0);
  return {
    servers: config.listeners.map(({ name }) => name).filter(hasTls),
    clients: [config.controllerListenerNames[0], config.interBrokerListenerName].filter(hasTls),
  };
}

/** Returns the mechanisms that clients of a listener may use, and reports errors to `onProblem`. */
export function listenerMechanisms(
  config: Pick<NodeConfig, "properties">,
  listener: string,
  onProblem: (problem: SettingProblem) => void = () => undefined,
): SaslSettings[] {
  const values = new ListenerValues(config, listener);
  const enabled = "sasl.enabled.mechanisms";
  const found: SaslSettings[] = [];
  for (const name of values.list(enabled)) {
    const mechanism = findMechanism(name);
    if (mechanism === null) {
      const reason = `${name} is not supported; the listener ${listener} can use ${MECHANISM_NAMES}`;
      onProblem({ name: values.nameOf(enabled), reason });
      continue;
    }
    const options = readJaasEntry(config, listener, mechanism, onProblem)?.options ?? new Map();
    const settings = { mechanism, options, values: new ListenerValues(config, listener, name) };
    const problem = mechanism.checkListener?.(config.properties, listener, settings);
    if (problem) onProblem(problem);
    found.push(settings);
  }
  return found;
}

/**
 * Returns the credentials with which this node logs in to the given listener on other nodes, or
 * null if the JAAS line has none.
 */
export function peerLogin(
  config: Pick<NodeConfig, "properties">,
  listener: string,
  mechanism: SaslMechanism,
  onProblem: (problem: SettingProblem) => void = () => undefined,
): SaslSettings | null {
  const entry = readJaasEntry(config, listener, mechanism, onProblem);
  const options = entry?.options ?? new Map<string, string>();
  if (mechanism.loginOptions.every((option) => options.has(option))) {
    const settings = { mechanism, options, values: new ListenerValues(config, listener, mechanism.name) };
    const problem = mechanism.checkLogin?.(settings) ?? null;
    if (problem !== null) onProblem(problem);
    return problem === null ? settings : null;
  }
  const name = jaasPropertyName(listener, mechanism.name);
  if (entry !== null || !config.properties.has(name)) {
    onProblem({
      name,
      reason: `it needs ${mechanism.loginOptions.join(" and ")}, with which this node logs in to other nodes; ${JAAS_FILE_HINT}, or from KAFKA_INTER_BROKER_USER and KAFKA_CONTROLLER_USER`,
    });
  }
  return null;
}

/** Returns the JAAS line of a listener's SASL mechanism, or null if it is missing or invalid. */
function readJaasEntry(
  config: Pick<NodeConfig, "properties">,
  listener: string,
  mechanism: SaslMechanism,
  onProblem: (problem: SettingProblem) => void,
): JaasEntry | null {
  const name = jaasPropertyName(listener, mechanism.name);
  const line = config.properties.get(name);
  if (line === undefined) return null;
  const entry = parseJaas(line);
  if (typeof entry === "string") onProblem({ name, reason: entry });
  else if (entry.module === mechanism.module) return entry;
  else onProblem({ name, reason: `its login module does not match ${mechanism.name}` });
  return null;
}
