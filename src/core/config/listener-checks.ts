import { type BrokerNames, brokerDefinitions } from "./catalogue.ts";
import { ListenerValues } from "./listener-values.ts";
import type { NodeConfig } from "./node-config.ts";
import type { Problems, SettingProblem } from "./problems.ts";
import { checkMetricsTokens } from "./security/http-security.ts";
import { listenerMechanisms, peerLogin, usesSasl, usesTls } from "./security/login-settings.ts";
import { findMechanism, MECHANISM_NAMES } from "./security/mechanisms/registry.ts";
import { PrincipalMapping } from "./security/principal-mapping.ts";
import { REGISTRY_PROTOCOL, registryListener } from "./security/registry-listener.ts";
import { findSimilarName } from "./similar-name.ts";
import { baseConfigName } from "./synonyms.ts";
import { parseValue } from "./values.ts";

const OVERRIDE = /^listener\.name\.([^.]*)\./;

/**
 * Validates the login configs, both for clients of each listener and for this node's connections to
 * other nodes.
 */
export function checkListenerSettings(config: NodeConfig, problems: Problems): void {
  checkOverrides(config, problems);
  checkMetricsTokens(config, problems);
  if (config.isBroker && config.optionalText(REGISTRY_PROTOCOL) !== null && registryListener(config) === undefined)
    problems.error(REGISTRY_PROTOCOL, "no listener for clients has the certificate or the users that it needs");
  const reported = new Set<string>();
  const onProblem = ({ name, reason }: SettingProblem): void => {
    if (reported.has(name)) return;
    reported.add(name);
    problems.error(name, reason);
  };
  for (const { name, securityProtocol } of config.listeners) {
    if (usesSasl(securityProtocol)) listenerMechanisms(config, name, onProblem);
    else if (usesTls(securityProtocol)) checkMapping(new ListenerValues(config, name), onProblem);
  }
  const { interBrokerListenerName: brokers, controllerListenerNames } = config;
  const peers: [string, BrokerNames["text"]][] = [[controllerListenerNames[0], "sasl.mechanism.controller.protocol"]];
  if (config.isBroker) peers.push([brokers, "sasl.mechanism.inter.broker.protocol"]);
  for (const [listener, property] of peers) {
    if (!usesSasl(config.protocols.get(listener) ?? 0)) continue;
    const name = config.text(property);
    const mechanism = findMechanism(name);
    if (mechanism !== null) peerLogin(config, listener, mechanism, onProblem);
    else onProblem({ name: property, reason: `${name} is not supported; use one of ${MECHANISM_NAMES}` });
  }
}

function checkMapping(values: ListenerValues, onProblem: (problem: SettingProblem) => void): void {
  const name = "ssl.principal.mapping.rules";
  const mapping = PrincipalMapping.parse(values.text(name));
  if (typeof mapping === "string") onProblem({ name: values.nameOf(name), reason: mapping });
}

/** Checks the names and values of `listener.name.LISTENER.…`. */
function checkOverrides(config: NodeConfig, problems: Problems): void {
  const names = new Set([...config.protocols.keys()].map((name) => name.toLowerCase()));
  for (const [name, value] of config.properties) {
    const listener = OVERRIDE.exec(name)?.[1];
    const base = baseConfigName(name.replace(".oauthbearer.sasl.", ".sasl."));
    if (listener === undefined || base === null) continue;
    const definition = brokerDefinitions.get(base);
    if (!names.has(listener)) {
      problems.warn(name, `no listener has the lower-case name ${listener}; the config is ignored`);
    } else if (definition === undefined) {
      const suggestion = findSimilarName(base, brokerDefinitions.keys());
      problems.warn(
        name,
        `unknown config${suggestion === null ? "" : ` (did you mean ${suggestion}?)`}; it is ignored`,
      );
    } else {
      const { reason } = parseValue(definition, value);
      if (reason !== null) problems.error(name, reason);
    }
  }
}
