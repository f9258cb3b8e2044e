import type { BrokerPlan, ClusterPlan } from "../../src/cluster/plan.ts";
import type { Settings } from "../configs/node-config.ts";

const SECURITY = /^(ssl\.|sasl\.|listener\.name\.|authorizer\.|super\.users$|holdfast\.(metrics\.token|audit\.log)$)/;

/**
 * Returns `given` with the id, paths and loopback addresses of `broker`, and without TLS, logins and ACLs.
 * `clientAddress` is the address that the broker advertises to the clients.
 */
export function loopbackSettings(
  given: Settings,
  { host, brokers }: Pick<ClusterPlan, "host" | "brokers">,
  broker: BrokerPlan,
  clientAddress: string,
): Settings {
  const ownPorts = new Map([
    [given["inter.broker.listener.name"], broker.port],
    [given["controller.listener.names"], broker.controllerPort],
  ]);
  const moved = (listeners: string, forClients: string): string =>
    listeners.replace(/(\w+):\/\/[^,]*/g, (_, name: string) =>
      ownPorts.has(name) ? `${name}://${host}:${ownPorts.get(name)}` : `${name}://${forClients}`,
    );
  const { "http.listeners": _http, ...others } = given;
  return {
    ...Object.fromEntries(Object.entries(others).filter(([name]) => !SECURITY.test(name))),
    "node.id": String(broker.id),
    "log.dirs": broker.dataDir,
    "controller.quorum.voters": brokers.map(({ id, controllerPort }) => `${id}@${host}:${controllerPort}`).join(),
    listeners: moved(given.listeners, `${host}:${broker.advertisedPorts[0]}`),
    "advertised.listeners": moved(given["advertised.listeners"], clientAddress),
    "listener.security.protocol.map": given["listener.security.protocol.map"].replace(/:\w+/g, ":PLAINTEXT"),
    ...(broker.httpPort === null ? {} : { "http.listeners": `${host}:${broker.httpPort}` }),
  };
}
