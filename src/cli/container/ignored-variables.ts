// This image reads both KAFKA_NAME and KAFKA_CFG_NAME. Each of the other images ignores one of the two.
import { brokerDefinitions } from "../../core/config/catalogue.ts";
import { environmentProperties } from "../../core/config/environment.ts";
import { JaasFile } from "../../core/config/security/jaas-file.ts";
import { baseConfigName } from "../../core/config/synonyms.ts";
import { GUARDED } from "./mounted-config.ts";

/** The guarded configs that Bitnami's image also reads without CFG_. */
const BITNAMI_ALIASES =
  /^((advertised\.)?listeners|inter\.broker\.listener\.name|listener\.security\.protocol\.map|log\.dirs|log\.retention\.(bytes|hours)|ssl\.endpoint\.identification\.algorithm)$/;
const BITNAMI_LOGIN_ALIASES = {
  KAFKA_BROKER_USER: "KAFKA_CLIENT_USERS",
  KAFKA_BROKER_PASSWORD: "KAFKA_CLIENT_PASSWORDS",
};

/**
 * Returns a sentence for each setting for access or retention that takes effect here, but had none in the image that
 * the variables were written for. It has no values, because they may be passwords.
 */
export function describeIgnoredVariables(environment: Readonly<NodeJS.ProcessEnv>, dataDirectory: string): string[] {
  const all = environmentProperties(environment);
  const prefixed = environmentProperties(
    Object.fromEntries(Object.entries(environment).filter(([variable]) => variable.startsWith("KAFKA_CFG_"))),
  );
  const isBitnami = prefixed.has("process.roles") || (prefixed.size > 0 && dataDirectory.includes("/bitnami/"));
  const variables = [...all].flatMap(([name, { value, variable }]) => {
    if (!GUARDED.test(name) || !brokerDefinitions.has(baseConfigName(name) ?? name)) return [];
    if (nameInImage(variable, isBitnami) !== name) {
      const spelling = isBitnami
        ? "SASL_SSL and SASL_PLAINTEXT with one underscore, and reads every other as a dot"
        : "an underscore as two";
      return `The former image ignores ${variable}, but it would apply here. In a name, that image needs ${spelling}. Correct or remove it.`;
    }
    // Those images write a value unescaped into a properties file.
    if (!isBitnami && value.includes("\\\\"))
      return `Other images read two backslashes in ${variable} as one, but this one does not. Write one.`;
    const other = prefixed.get(name);
    const wasRead = isBitnami ? other?.value === value || BITNAMI_ALIASES.test(name) : other?.variable !== variable;
    if (wasRead) return [];
    const [images, prefix] = isBitnami
      ? ["Bitnami's image ignores", "KAFKA_CFG_"]
      : ["Only Bitnami's image reads", "KAFKA_"];
    const renamed = variable.replace(/^KAFKA_(CFG_)?/, prefix);
    return `${images} ${variable}, but it would apply here. Remove it, or name it ${renamed}.`;
  });
  for (const [alias, variable] of isBitnami ? Object.entries(BITNAMI_LOGIN_ALIASES) : [])
    if (environment[alias]) variables.push(`Only Bitnami's image reads ${alias}. Name it ${variable}.`);
  const jaas = JaasFile.pathIn(environment);
  const users = Object.keys(environment).find((name) =>
    /^KAFKA_(CLIENT_USERS|(INTER_BROKER|CONTROLLER)_USER)/.test(name),
  );
  if (!isBitnami || jaas === undefined || users === undefined || jaas.endsWith("/kafka_jaas.conf")) return variables;
  return [
    ...variables,
    `Bitnami's image prefers ${users} to ${jaas}, but here that file would apply. Remove one of them.`,
  ];
}

/** Returns the config that another image makes of a variable. This one accepts the spellings of both. */
function nameInImage(variable: string, isBitnami: boolean): string {
  const dotted = variable
    .replace(/^KAFKA_(CFG_)?/, "")
    .toLowerCase()
    .replaceAll("_", ".");
  if (isBitnami) return dotted.replace(/sasl\.(ssl|plaintext)/g, "sasl_$1");
  return dotted.replaceAll("...", "-").replaceAll("..", "_");
}
