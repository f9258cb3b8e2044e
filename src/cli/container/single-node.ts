// What the image does for a node that forms its own cluster.
import { randomUUID } from "node:crypto";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { note } from "../output/output.ts";
import { needsOtherBrokers } from "./container-properties.ts";

const ADVICE =
  "To join other nodes, give each KAFKA_PROCESS_ROLES, KAFKA_NODE_ID, KAFKA_CONTROLLER_QUORUM_VOTERS and a controller listener.";

/** Warns of properties that expect other brokers. Throws a usage `Failure` if no consumer group could work. */
export function checkSingleNode(given: ReadonlyMap<string, string>): void {
  const hasZooKeeper = !(given.get("zookeeper.connect") ?? "localhost").startsWith("localhost");
  const alone = `${hasZooKeeper ? "Holdfast does not use ZooKeeper" : "No quorum is configured"}, so this node forms its own cluster`;
  const unmet = needsOtherBrokers(given);
  const text = unmet.length === 0 ? `${alone}.` : `${alone}, which is too small for ${unmet.join(", ")}.`;
  if (unmet.some((each) => each.startsWith("offsets."))) throw new Failure(text, ADVICE, ExitCode.usage);
  if (hasZooKeeper || unmet.length > 0) note(`${text} ${ADVICE}`);
}

/**
 * Bitnami's image has a default login between brokers, so its compose files may set only the
 * clients' users. A node that logs in only to itself can use any password.
 */
export function addOwnLogin(given: ReadonlyMap<string, string>, environment: NodeJS.ProcessEnv): void {
  const isSet = (prefix: string): boolean => Object.keys(environment).some((name) => name.startsWith(prefix));
  const usesPlain = given.get("sasl.mechanism.inter.broker.protocol") === "PLAIN";
  if (!usesPlain || !isSet("KAFKA_CLIENT_USERS") || isSet("KAFKA_INTER_BROKER_PASSWORD")) return;
  if (!isSet("KAFKA_INTER_BROKER_USER")) environment.KAFKA_INTER_BROKER_USER = "inter_broker_user";
  environment.KAFKA_INTER_BROKER_PASSWORD = randomUUID();
}
