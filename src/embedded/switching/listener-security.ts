// Reads a replaced listener's certificates and logins with the code that the image starts a node with.

import { nodeConfigFrom } from "../../core/config/node-config-from.ts";
import { JaasFile } from "../../core/config/security/jaas-file.ts";
import { UNSIGNED_VALIDATOR } from "../../core/config/security/mechanisms/oauth-settings.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";
import type { ContainerFiles } from "./container-files.ts";
import { type KafkaConfig, LISTENER_CONFIG, type Listener } from "./kafka-config.ts";

const BITNAMI_JAAS = "/opt/bitnami/kafka/config/kafka_jaas.conf";
const BITNAMI_LOGIN = { KAFKA_CLIENT_USERS: "user", KAFKA_CLIENT_PASSWORDS: "bitnami" };

export interface ListenerSecurity {
  /** Configs whose paths are those of this machine. */
  readonly properties: Readonly<Record<string, string>>;
  /** Names and passwords of the users for SCRAM. */
  readonly users: readonly (readonly [string, string])[];
}

/** Returns what a listener needs, or why it cannot carry over. `files` is null if the broker ran on this machine. */
export function listenerSecurity(
  config: KafkaConfig,
  { name, protocol }: Listener,
  files: ContainerFiles | null,
): ListenerSecurity | string {
  if (protocol === "PLAINTEXT") return { properties: {}, users: [] };
  const node = {
    "process.roles": "broker",
    "node.id": "1",
    "controller.quorum.voters": "2@localhost:3",
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "HOLDFAST",
    listeners: `${name}://localhost:1,HOLDFAST://localhost:2`,
    "listener.security.protocol.map": `${name}:${protocol},HOLDFAST:PLAINTEXT,CONTROLLER:PLAINTEXT`,
  };
  const given = [...config.listenerProperties(name), ...Object.entries(node)];
  const has = (pattern: RegExp): boolean => given.some((entry) => pattern.test(entry.join("=")));
  // By default, Apache Kafka accepts unsigned tokens.
  if (has(/enabled\.mechanisms=.*OAUTHBEARER/) && !has(/(server\.callback\.handler\.class|jwks\.endpoint\.url)=/))
    given.push([
      `listener.name.${name.toLowerCase()}.oauthbearer.sasl.server.callback.handler.class`,
      UNSIGNED_VALIDATOR,
    ]);
  const result = nodeConfigFrom({
    properties: new Map(given.map(([each, value]) => [each, { value, line: 0 }])),
    environment: {},
    files: { read: (path) => (files ?? PROCESS_FILES).read(path), environment: variablesOf(config, files) },
    workingDirectory: "/",
  });
  if (result.config === null) return result.problems.map(({ message }) => message.replace(/\.$/, "")).join("; ");
  const properties: Record<string, string> = {};
  for (const [each, value] of result.config.properties) {
    const isUnused = each.startsWith("config.") || (/(^|\.)ssl\./.test(each) && !protocol.endsWith("SSL"));
    if (!LISTENER_CONFIG.test(each) || isUnused) continue;
    const [, scheme = "", path] = (each.endsWith(".location") ? /()(.+)/ : /^(file:)\/*(\/.+)/).exec(value) ?? [];
    const located = path === undefined ? undefined : files?.locate(path);
    if (located === null) return `${each} is ${value}, but no mount or copy provides that file`;
    properties[each] = located === undefined ? value : scheme + located;
  }
  return { properties, users: result.scramUsers.map((user) => [user.name, user.password]) };
}

/** Adds what Bitnami's image has without being told: a mounted JAAS file, or its default user. */
function variablesOf({ given, image }: KafkaConfig, files: ContainerFiles | null): Readonly<Record<string, string>> {
  if (!image.includes("bitnami")) return given;
  const isImplied = JaasFile.pathIn(given) === undefined && files?.has(BITNAMI_JAAS);
  return {
    ...BITNAMI_LOGIN,
    ...given,
    ...(isImplied && { KAFKA_OPTS: `-Djava.security.auth.login.config=${BITNAMI_JAAS}` }),
  };
}
