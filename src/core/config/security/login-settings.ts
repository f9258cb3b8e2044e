import { ListenerValues } from "../listener-values.js";
import type { NodeConfig, SecurityProtocol } from "../node-config.js";
import { type JaasEntry, type JaasModule, parseJaas } from "./jaas.js";

/** The supported SASL mechanisms, with the login module of each. */
const MODULE_BY_MECHANISM: Readonly<Record<string, JaasModule>> = {
  PLAIN: "plain",
  "SCRAM-SHA-256": "scram",
  "SCRAM-SHA-512": "scram",
};
export const MECHANISMS: readonly string[] = Object.keys(MODULE_BY_MECHANISM);

const JAAS = "sasl.jaas.config";
const USER = "user_";
const OTHER_SOURCES = "they may also come from a JAAS file in KAFKA_OPTS, or from";

/**
 * An error in a property. `reason` continues a sentence that starts with the property's name and
 * value.
 */
export interface SettingProblem {
  readonly name: string;
  readonly reason: string;
}

/** A SASL mechanism that is enabled on a listener. */
export interface ListenerMechanism {
  readonly name: string;
  /** Passwords for PLAIN, by user name; empty for other mechanisms. */
  readonly users: ReadonlyMap<string, string>;
  /**
   * Duration after which a client must log in again, in ms; 0 for no limit
   * (`connections.max.reauth.ms`).
   */
  readonly sessionMs: number;
}

/** The credentials with which this node logs in to other nodes. */
export interface PeerLogin {
  readonly mechanism: string;
  readonly username: string;
  readonly password: string;
}

/** Returns the login module of one of `MECHANISMS`. */
export function moduleOf(mechanism: string): JaasModule {
  return MODULE_BY_MECHANISM[mechanism];
}

/** As in Apache Kafka, a JAAS line counts only if its property names both the listener and the mechanism. */
export function jaasPropertyName(listener: string, mechanism: string): string {
  return `listener.name.${listener.toLowerCase()}.${mechanism.toLowerCase()}.${JAAS}`;
}

export function usesTls(protocol: SecurityProtocol): boolean {
  return protocol === 1 || protocol === 3;
}

export function usesSasl(protocol: SecurityProtocol): boolean {
  return protocol >= 2;
}

/** Returns the mechanisms that clients of a listener may use, and reports errors to `onProblem`. */
export function listenerMechanisms(
  config: Pick<NodeConfig, "properties">,
  listener: string,
  onProblem: (problem: SettingProblem) => void = () => undefined,
): ListenerMechanism[] {
  const values = new ListenerValues(config, listener);
  const enabled = "sasl.enabled.mechanisms";
  const found: ListenerMechanism[] = [];
  for (const name of values.list(enabled)) {
    if (!MECHANISMS.includes(name)) {
      const reason = `${name} is not supported; the listener ${listener} can use ${MECHANISMS.join(", ")}`;
      onProblem({ name: values.nameOf(enabled), reason });
      continue;
    }
    const own = new ListenerValues(config, listener, name);
    const entry = readJaasEntry(config, listener, name, onProblem);
    const users = new Map<string, string>();
    if (name === "PLAIN" && entry !== null) {
      for (const [option, value] of entry.options) {
        if (option.startsWith(USER)) users.set(option.slice(USER.length), value);
      }
    }
    if (name === "PLAIN" && entry === null) {
      const property = jaasPropertyName(listener, name);
      if (!config.properties.has(property)) {
        onProblem({
          name: property,
          reason: `PLAIN needs it, with the users as ${USER}NAME="PASSWORD"; ${OTHER_SOURCES} KAFKA_CLIENT_USERS`,
        });
      }
    }
    found.push({ name, users, sessionMs: own.number("connections.max.reauth.ms") });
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
  mechanism: string,
  onProblem: (problem: SettingProblem) => void = () => undefined,
): PeerLogin | null {
  const entry = readJaasEntry(config, listener, mechanism, onProblem);
  const username = entry?.options.get("username");
  const password = entry?.options.get("password");
  if (username !== undefined && password !== undefined) return { mechanism, username, password };
  const name = jaasPropertyName(listener, mechanism);
  if (entry !== null || !config.properties.has(name)) {
    onProblem({
      name,
      reason: `it needs username and password, with which this node logs in to other nodes; ${OTHER_SOURCES} KAFKA_INTER_BROKER_USER and KAFKA_CONTROLLER_USER`,
    });
  }
  return null;
}

/** Returns the JAAS line of a listener's SASL mechanism, or null if it is missing or invalid. */
function readJaasEntry(
  config: Pick<NodeConfig, "properties">,
  listener: string,
  mechanism: string,
  onProblem: (problem: SettingProblem) => void,
): JaasEntry | null {
  const name = jaasPropertyName(listener, mechanism);
  const line = config.properties.get(name);
  if (line === undefined) return null;
  const entry = parseJaas(line);
  if (typeof entry === "string") onProblem({ name, reason: entry });
  else if (entry.module === MODULE_BY_MECHANISM[mechanism]) return entry;
  else onProblem({ name, reason: `its login module does not match ${mechanism}` });
  return null;
}
