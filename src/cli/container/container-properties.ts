import { randomUUID } from "node:crypto";
import { clusterDefaults } from "../../cluster/cluster-defaults.ts";
import { listenersFromAdvertised } from "../../core/config/environment.ts";
import { STANDARD_AUTHORIZER } from "../../core/config/unsupported.ts";
import { AS_KAFKA_3, OLD_LOGINS } from "../../embedded/switching/kafka-defaults.ts";
import { DEFAULT_DATA_DIRECTORY } from "./data-volume.ts";

const CONTROLLER_PORT = 29093;
const PROTOCOL_MAP = "listener.security.protocol.map";
const ZOOKEEPER_AUTHORIZERS = ["kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer"];
const STANDARD_PROTOCOLS = "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL";

/** Returns whether the properties describe a cluster of only this node, because they name no quorum. */
export function isSingleNode(given: ReadonlyMap<string, string>): boolean {
  const roles = given.get("process.roles") ?? "broker,controller";
  const hasQuorum = given.has("controller.quorum.voters") || given.has("controller.quorum.bootstrap.servers");
  return !hasQuorum && roles.includes("broker") && roles.includes("controller");
}

/** Returns whether this broker is the only voter, and no property suggests that other brokers will join. */
export function isProbablyAlone(given: ReadonlyMap<string, string>): boolean {
  const voters = given.get("controller.quorum.voters")?.split(",") ?? [];
  const id = (given.get("node.id") ?? given.get("broker.id"))?.trim();
  const isOnlyVoter = voters.length === 1 && voters[0].trim().startsWith(`${id}@`);
  const isBroker = given.get("process.roles")?.includes("broker") === true;
  return isOnlyVoter && isBroker && needsOtherBrokers(given).length === 0;
}

/** Returns the properties that one broker cannot satisfy, as NAME=VALUE. */
export function needsOtherBrokers(given: ReadonlyMap<string, string>): string[] {
  const names = Object.keys(clusterDefaults(1)).filter((name) => /replication\.factor|min\./.test(name));
  return names.filter((name) => Number(given.get(name)) > 1).map((name) => `${name}=${given.get(name)}`);
}

/** Returns the properties that the image adds to the given ones, or extends. */
export function containerProperties(
  given: ReadonlyMap<string, string>,
  dataDirectory = DEFAULT_DATA_DIRECTORY,
): Map<string, string> {
  const all = new Map(given);
  const withDefault = (name: string, value: string): string => {
    if (!all.has(name)) all.set(name, value);
    return all.get(name) as string;
  };
  if (!given.has("log.dir")) withDefault("log.dirs", dataDirectory);
  // Only ZooKeeper shows which release this image replaces. Without it, old logins still cost nothing.
  const hasZooKeeper = given.has("zookeeper.connect") && !given.has("process.roles");
  for (const [name, value] of Object.entries(hasZooKeeper ? AS_KAFKA_3 : OLD_LOGINS)) withDefault(name, value);
  // Older compose files name the address with configs that Apache Kafka 3.0 removed.
  const host = given.get("advertised.host.name");
  if (host) withDefault("advertised.listeners", `PLAINTEXT://${host}:${given.get("advertised.port") ?? 9092}`);
  if (isSingleNode(given) || isProbablyAlone(given) || given.get("offsets.topic.replication.factor") === "1")
    for (const [name, value] of Object.entries(clusterDefaults(1))) withDefault(name, value);
  if (isSingleNode(given)) {
    withDefault("process.roles", "broker,controller");
    const id = withDefault("node.id", given.get("broker.id") ?? "1").trim();
    const controller = withDefault("controller.listener.names", "CONTROLLER").split(",")[0].trim();
    const listeners =
      given.get("listeners") ??
      (host && !given.has("advertised.listeners") ? "PLAINTEXT://0.0.0.0:9092" : undefined) ??
      listenersFromAdvertised(withDefault("advertised.listeners", "PLAINTEXT://localhost:9092"));
    let port = CONTROLLER_PORT;
    while (listeners.includes(`:${port}`)) port++;
    all.set("listeners", withEntry(listeners, controller, `//127.0.0.1:${port}`));
    const hasOldAuthorizer = ZOOKEEPER_AUTHORIZERS.includes(given.get("authorizer.class.name")?.trim() ?? "");
    if (hasOldAuthorizer) for (const [name, value] of standardAuthorizer(given, controller)) all.set(name, value);
    const protocol = hasOldAuthorizer ? "SASL_PLAINTEXT" : "PLAINTEXT";
    all.set(PROTOCOL_MAP, withEntry(given.get(PROTOCOL_MAP) ?? STANDARD_PROTOCOLS, controller, protocol));
    const address = findEntry(listeners, controller)?.replace(/^.*\/\//, "") ?? `:${port}`;
    all.set("controller.quorum.voters", `${id}@${address.replace(/^(0\.0\.0\.0)?:/, "127.0.0.1:")}`);
  }
  return new Map([...all].filter(([name, value]) => given.get(name) !== value));
}

/**
 * Returns the properties that replace an authorizer of ZooKeeper mode. The broker needs rights at its controller, so it
 * logs in there as a super user whose name and password nobody else knows.
 */
function standardAuthorizer(given: ReadonlyMap<string, string>, controller: string): [string, string][] {
  const [user, password] = [`node-${randomUUID()}`, randomUUID()];
  const login = `required username="${user}" password="${password}" user_${user}="${password}";`;
  const listener = `listener.name.${controller.toLowerCase()}`;
  return [
    ["authorizer.class.name", STANDARD_AUTHORIZER],
    ["super.users", [given.get("super.users"), `User:${user}`].filter(Boolean).join(";")],
    ["sasl.mechanism.controller.protocol", "PLAIN"],
    [`${listener}.sasl.enabled.mechanisms`, "PLAIN"],
    [`${listener}.plain.sasl.jaas.config`, `org.apache.kafka.common.security.plain.PlainLoginModule ${login}`],
  ];
}

function findEntry(list: string, listener: string): string | undefined {
  const entries = list.split(",").map((entry) => entry.trim());
  return entries.find((entry) => entry.toUpperCase().startsWith(`${listener.toUpperCase()}:`));
}

function withEntry(list: string, listener: string, value: string): string {
  return findEntry(list, listener) === undefined ? `${list},${listener}:${value}` : list;
}
