import { hostPortText } from "../core/base/network-address.ts";
import { clusterDefaults } from "./cluster-defaults.ts";
import type { ClusterPorts } from "./port-plan.ts";
import { type ClusterSecurity, securityProperties } from "./security/cluster-security.ts";
import type { TokenIssuer } from "./security/token-issuer.ts";

/** The fixed layout of a local cluster, which is decided before any broker starts. */
export interface ClusterPlan {
  readonly clusterId: string;
  /** Directory with the brokers' data, configuration files and logs. */
  readonly directory: string;
  /** Whether the data is deleted when the cluster stops. */
  readonly ephemeral: boolean;
  readonly host: string;
  /** The name under which brokers report themselves to clients, instead of their address. */
  readonly advertisedHost?: "localhost" | undefined;
  /**
   * A second address at which brokers accept clients on the same ports, because `localhost` may
   * resolve to either address. Null if the machine has no second address.
   */
  readonly secondHost: string | null;
  readonly brokers: readonly BrokerPlan[];
  readonly consolePort: number | null;
  /** All reserved ports, including unused ones. */
  readonly ports: ClusterPorts;
  /** Broker properties set by the user, which override those of `brokerProperties`. */
  readonly properties: Readonly<Record<string, string>>;
  /** Additional listeners for clients on other machines. */
  readonly advertise: readonly ExtraListener[];
  /** Certificates and users; null or undefined if clients need neither TLS nor a login. */
  readonly security?: ClusterSecurity | null;
  /** The running token issuer; absent if clients do not log in with OAuth. */
  readonly issuer?: TokenIssuer;
  /** Client properties for `BrokerPlan.port`, if clients have a replaced broker's logins or ACLs on other ports. */
  readonly ownLogin?: Readonly<Record<string, string>>;
}

/** An additional client listener on each broker. */
export interface ExtraListener {
  /** The address to listen on. */
  readonly bind: string;
  /** The address that brokers report to clients. */
  readonly host: string;
}

export interface BrokerPlan {
  readonly id: number;
  readonly port: number;
  readonly controllerPort: number;
  /** Port for health and metrics; null if the engine does not serve them. */
  readonly httpPort: number | null;
  /** Additional client ports, one for each listener in `ClusterPlan.advertise`. */
  readonly advertisedPorts: readonly number[];
  /** Log directory (`log.dirs`). */
  readonly dataDir: string;
  readonly configFile: string;
  readonly logFile: string;
  /** The listeners of the broker that this one replaces. */
  readonly clientListeners?: readonly { readonly name: string; readonly protocol: string; readonly port: number }[];
  /** Properties of this broker alone, which override all others. */
  readonly properties?: Readonly<Record<string, string>>;
}

/** Returns the port that the user's clients are given. */
export function clientPortOf({ port, clientListeners }: Pick<BrokerPlan, "port" | "clientListeners">): number {
  return clientListeners?.[0].port ?? port;
}

export function clientAddressesOf(plan: ClusterPlan): string {
  // A suite's own certificate names the host that its broker advertised.
  const host = (plan.ownLogin && plan.advertisedHost) ?? plan.host;
  return plan.brokers.map((broker) => `${host}:${clientPortOf(broker)}`).join(",");
}

export function bootstrapServersOf(plan: ClusterPlan): string {
  return plan.brokers.map((broker) => `${plan.host}:${broker.port}`).join(",");
}

/** Name of the listener on `ClusterPlan.secondHost`. */
const SECOND_LISTENER = "LOCALHOST";

/**
 * Returns the server.properties of one broker, with names and values that Apache Kafka also
 * accepts.
 */
export function brokerProperties(plan: Omit<ClusterPlan, "ports">, broker: BrokerPlan): Record<string, string> {
  const names = plan.advertise.map((_, index) => `ADVERTISED${index + 1}`);
  const { security = null } = plan;
  const protocol = security === null ? "PLAINTEXT" : "SASL_SSL";
  const mainListener = [`${protocol}://${plan.host}:${broker.port}`];
  const advertised = `${plan.advertisedHost ?? plan.host}:${broker.port}`;
  const secondListener =
    plan.secondHost === null ? [] : [`${SECOND_LISTENER}://${hostPortText(plan.secondHost, broker.port)}`];
  // Clients that connect to the second address receive the main address in responses, like all
  // other clients.
  const secondAdvertised = secondListener.map(() => `${SECOND_LISTENER}://${advertised}`);
  const listeners = [protocol, "CONTROLLER", ...secondListener.map(() => SECOND_LISTENER), ...names];
  const additionalListeners = names.map(
    (name, index) => `${name}://${hostPortText(plan.advertise[index].bind, broker.advertisedPorts[index])}`,
  );
  const additionalAdvertised = names.map(
    (name, index) => `${name}://${hostPortText(plan.advertise[index].host, broker.advertisedPorts[index])}`,
  );
  return {
    "process.roles": "broker,controller",
    "node.id": String(broker.id),
    "controller.quorum.voters": plan.brokers.map((each) => `${each.id}@${plan.host}:${each.controllerPort}`).join(","),
    listeners: [
      ...mainListener,
      `CONTROLLER://${plan.host}:${broker.controllerPort}`,
      ...secondListener,
      ...additionalListeners,
    ].join(","),
    "advertised.listeners": [`${protocol}://${advertised}`, ...secondAdvertised, ...additionalAdvertised].join(","),
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": protocol,
    "listener.security.protocol.map": listeners.map((name) => `${name}:${protocol}`).join(","),
    "log.dirs": broker.dataDir,
    ...clusterDefaults(plan.brokers.length),
    ...(security === null ? {} : securityProperties(security, listeners, "CONTROLLER")),
  };
}
