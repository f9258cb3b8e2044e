// Apache Kafka's TLS also obeys options of its JVM, which neither its config nor its metadata shows.
import type { ConfigFiles } from "../config/config-files.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { JVM_VARIABLES } from "../config/security/jaas-file.ts";
import { usesTls } from "../config/security/login-settings.ts";

/** System properties that can restrict TLS, each with what it does and what replaces it here. */
const RESTRICTIONS: readonly (readonly [RegExp, string])[] = [
  [/-Dcom\.sun\.net\.ssl\.checkRevocation(?=="?true)/i, "rejects revoked certificates, but Holdfast would accept them"],
  [/-Djava\.security\.properties(?==)/, "can restrict TLS; here only ssl.enabled.protocols and ssl.cipher.suites do"],
  [
    /-Djdk\.tls\.(server\.\w+|namedGroups)(?==)/,
    "restricts TLS; here only ssl.enabled.protocols and ssl.cipher.suites do",
  ],
];

/** Returns a sentence for each option of the JVM that has protected a TLS listener, and has no effect here. */
export function describeJvmRestrictions(config: NodeConfig, environment: ConfigFiles["environment"]): string[] {
  if (!config.listeners.some(({ securityProtocol }) => usesTls(securityProtocol))) return [];
  return Object.entries(environment)
    .filter(([variable]) => JVM_VARIABLES.includes(variable) || /^KAFKA_\w*OPTS$/.test(variable))
    .flatMap(([variable, options = ""]) =>
      RESTRICTIONS.flatMap(([pattern, effect]) => {
        const option = pattern.exec(options)?.[0];
        return option === undefined
          ? []
          : `In a JVM, ${option} in ${variable} ${effect}. If you can do without it, remove it.`;
      }),
    );
}
