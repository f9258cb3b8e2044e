// A cluster that replaces a test suite's brokers, and opens the suite's listeners with their logins, certificates and
// authorizer. The nodes and Holdfast's own client then use a further listener on loopback, with a random super user.
// The suite's settings between brokers cannot serve, because their certificates name other hosts, and a setup with
// ZooKeeper has no login for controllers. Making `User:ANONYMOUS` a super user would let a test of ACLs pass by
// mistake. So `BrokerPlan.port` is not always the port for the user's clients; `clientPortOf` returns that one.

import { randomUUID } from "node:crypto";
import { hostPortText } from "../core/base/network-address.ts";
import { formatJaas } from "../core/config/security/jaas.ts";
import type { BrokerPlan, ClusterPlan } from "./plan.ts";
import { reserveFurtherPorts } from "./port-plan.ts";

const REGISTRY_PROTOCOL = "holdfast.schema.registry.protocol";
const OWN_LISTENER = "HOLDFAST";
const CONTROLLER = "CONTROLLER";

export interface ReplacedListener {
  readonly name: string;
  readonly protocol: string;
  /** Port on this machine; null for any free one. */
  readonly port: number | null;
}

export interface ReplacedBroker {
  /** Configs for security, and those that differ between the brokers. */
  readonly properties: Readonly<Record<string, string>>;
  /** The listeners for clients. Clients are given the first one. */
  readonly listeners: readonly ReplacedListener[];
}

/** Returns the plan with the listeners and configs of the brokers that it replaces, whose further ports it reserves. */
export async function withReplacedBrokers(plan: ClusterPlan, given: readonly ReplacedBroker[]): Promise<ClusterPlan> {
  // One broker's config may stand for all.
  const replaced = plan.brokers.map((_, index) => given[index] ?? given[0]);
  const isGuarded = replaced.some(
    ({ properties, listeners }) =>
      properties["authorizer.class.name"] ||
      properties[REGISTRY_PROTOCOL]?.startsWith("SASL") ||
      listeners.some(({ protocol }) => protocol !== "PLAINTEXT"),
  );
  const login = isGuarded && !plan.security ? newLogin() : null;
  // The first listener has the port that the plan has chosen, so the cluster's own listener needs another.
  const wanted = replaced.map(({ listeners }) => [
    ...listeners.slice(1).map(({ port }) => port),
    ...(login ? [null] : []),
  ]);
  const further = await reserveFurtherPorts(plan.host, wanted);
  const brokers = plan.brokers.map((broker, index): BrokerPlan => {
    const ports = [broker.port, ...further[index]];
    const clientListeners = replaced[index].listeners.map((each, at) => ({ ...each, port: ports[at] }));
    const properties = { ...replaced[index].properties, ...plan.properties };
    const own = { ...broker, clientListeners, properties, port: login ? ports[ports.length - 1] : broker.port };
    if (further.flat().length === 0) return own;
    const listeners = login
      ? [{ name: OWN_LISTENER, protocol: "SASL_PLAINTEXT", port: own.port }, ...clientListeners]
      : clientListeners.with(0, { ...clientListeners[0], name: OWN_LISTENER });
    const secured = { ...properties, ...(login && loginProperties(login, properties)) };
    return { ...own, properties: { ...secured, ...listenerProperties(plan, broker, listeners, secured) } };
  });
  const ownLogin = login && {
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.jaas.config": login.jaas,
  };
  return { ...plan, brokers, ports: { ...plan.ports, advertised: further }, ...(ownLogin && { ownLogin }) };
}

interface Login {
  readonly username: string;
  readonly jaas: string;
}

function newLogin(): Login {
  const [username, password] = [`node-${randomUUID()}`, randomUUID()];
  const options = new Map(Object.entries({ username, password, [`user_${username}`]: password }));
  return { username, jaas: formatJaas({ module: "plain", options }) };
}

/** Returns the configs with which the brokers log in to each other as a super user. */
function loginProperties({ username, jaas }: Login, given: Readonly<Record<string, string>>): Record<string, string> {
  const [own, controller] = [OWN_LISTENER, CONTROLLER].map(prefixOf);
  const superUsers = [given["super.users"], `User:${username}`].filter(Boolean).join(";");
  return {
    ...(given["authorizer.class.name"] ? { "super.users": superUsers } : {}),
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.mechanism.controller.protocol": "PLAIN",
    [`${controller}sasl.enabled.mechanisms`]: "PLAIN",
    [`${controller}plain.sasl.jaas.config`]: jaas,
    // A login with SCRAM shows that a new user has reached the broker.
    [`${own}sasl.enabled.mechanisms`]: "PLAIN,SCRAM-SHA-512",
    [`${own}plain.sasl.jaas.config`]: jaas,
    [`${own}scram-sha-512.sasl.jaas.config`]: formatJaas({ module: "scram", options: new Map() }),
    // A suite's registry is a separate server, which does not know the brokers' users.
    [REGISTRY_PROTOCOL]: given[REGISTRY_PROTOCOL] ?? "PLAINTEXT",
  };
}

/** Binds each listener to both loopback addresses. Brokers use the first listener, and controllers its protocol. */
function listenerProperties(
  { host, secondHost, advertisedHost }: ClusterPlan,
  { controllerPort }: BrokerPlan,
  listeners: NonNullable<BrokerPlan["clientListeners"]>,
  given: Readonly<Record<string, string>>,
): Record<string, string> {
  const twins =
    secondHost === null ? [] : listeners.map((each) => ({ ...each, name: `${each.name}_IPV6`, host: secondHost }));
  const advertised = [...listeners.map((each) => ({ ...each, host })), ...twins];
  const all = [...advertised, { name: CONTROLLER, protocol: listeners[0].protocol, host, port: controllerPort }];
  const twinConfigs = twins.flatMap((twin, index) => {
    const prefix = prefixOf(listeners[index].name);
    const own = Object.entries(given).filter(([name]) => name.startsWith(prefix));
    return own.map(([name, value]) => [prefixOf(twin.name) + name.slice(prefix.length), value]);
  });
  return {
    ...Object.fromEntries(twinConfigs),
    listeners: all.map((each) => `${each.name}://${hostPortText(each.host, each.port)}`).join(),
    "advertised.listeners": advertised.map(({ name, port }) => `${name}://${advertisedHost ?? host}:${port}`).join(),
    "listener.security.protocol.map": all.map(({ name, protocol }) => `${name}:${protocol}`).join(),
    "inter.broker.listener.name": listeners[0].name,
  };
}

function prefixOf(listener: string): string {
  return `listener.name.${listener.toLowerCase()}.`;
}
