import { type ConfigFiles, MISSING_FILE } from "../config-files.ts";
import { ListenerValues } from "../listener-values.ts";
import type { NodeConfig } from "../node-config.ts";
import { formatJaas, jaasPropertyName } from "./jaas.ts";
import { JaasFile } from "./jaas-file.ts";
import { usesSasl, usesTls } from "./login-settings.ts";
import type { SaslMechanism } from "./mechanisms/mechanism.ts";
import { findMechanism, MECHANISMS } from "./mechanisms/registry.ts";

// The variables with which the images apache/kafka, confluentinc/cp-kafka and bitnami/kafka configure
// TLS and SASL, although they are not named after a config.

const SECRETS_FOLDER = "/etc/kafka/secrets";
const BITNAMI_FOLDERS = ["/opt/bitnami/kafka/config/certs", "/bitnami/kafka/config/certs"];
/** The file that Bitnami's image generates from its variables, unless one is mounted. */
const BITNAMI_JAAS = /^\/opt\/bitnami\/kafka\/conf(ig)?\/kafka_jaas\.conf$/;
const FILE_NAMES: Readonly<Record<string, string>> = {
  KAFKA_SSL_KEYSTORE_FILENAME: "ssl.keystore.location",
  KAFKA_SSL_TRUSTSTORE_FILENAME: "ssl.truststore.location",
};
const PASSWORD_FILES: Readonly<Record<string, string>> = {
  KAFKA_SSL_KEY_CREDENTIALS: "ssl.key.password",
  KAFKA_SSL_KEYSTORE_CREDENTIALS: "ssl.keystore.password",
  KAFKA_SSL_TRUSTSTORE_CREDENTIALS: "ssl.truststore.password",
};
const BITNAMI_VARIABLE =
  /^KAFKA_(CERTS_DIR|CERTIFICATE_PASSWORD|TLS_(TYPE|TRUSTSTORE_FILE|(\w+_)?CLIENT_AUTH)|CLIENT_(USERS|PASSWORDS|LISTENER_NAME)|(INTER_BROKER|CONTROLLER)_(USER|PASSWORD))(_FILE)?$/;

export function isImageVariable(variable: string): boolean {
  return variable in FILE_NAMES || variable in PASSWORD_FILES || BITNAMI_VARIABLE.test(variable);
}

export interface ScramUser {
  readonly mechanism: string;
  readonly name: string;
  readonly password: string;
}

/** Where derived properties and errors go. Each error message starts with the variable. */
export interface DerivedProperties {
  set(name: string, value: string, variable: string): void;
  error(message: string): void;
  /** Adds a user to create when the node's directories are formatted. */
  addUser(user: ScramUser): void;
}

/** Derives the properties that the configuration lacks from the images' variables and the JAAS file. */
export function deriveSecurityProperties(config: NodeConfig, files: ConfigFiles, out: DerivedProperties): void {
  const peers = [config.controllerListenerNames[0], ...(config.isBroker ? [config.interBrokerListenerName] : [])];
  const listeners = [...new Set([...config.listeners.map(({ name }) => name), ...peers])];
  const variables = new Variables(config, files, out);
  const secured = listeners.filter((name) => usesTls(config.protocols.get(name) ?? 0));
  if (secured.length > 0) {
    variables.deriveStores();
    variables.deriveBitnamiStores(secured);
  }
  for (const listener of listeners) if (usesSasl(config.protocols.get(listener) ?? 0)) variables.deriveLogins(listener);
}

class Variables {
  private readonly config: NodeConfig;
  private readonly files: ConfigFiles;
  private readonly out: DerivedProperties;
  /** Result of `JaasFile.load`; undefined until a listener needs it. */
  private jaasFile: JaasFile | string | null | undefined;

  constructor(config: NodeConfig, files: ConfigFiles, out: DerivedProperties) {
    this.config = config;
    this.files = files;
    this.out = out;
  }

  deriveStores(): void {
    for (const [variable, name] of Object.entries({ ...FILE_NAMES, ...PASSWORD_FILES })) {
      const given = this.files.environment[variable];
      if (!given || this.config.properties.has(name)) continue;
      const path = /^([\\/]|[A-Za-z]:)/.test(given) ? given : `${SECRETS_FOLDER}/${given}`;
      const value = variable in FILE_NAMES ? path : this.read(variable, path);
      if (value !== undefined) this.out.set(name, value, variable);
    }
  }

  deriveBitnamiStores(listeners: readonly string[]): void {
    const { properties } = this.config;
    const { environment } = this.files;
    const password = this.get("KAFKA_CERTIFICATE_PASSWORD");
    const variable = environment.KAFKA_CERTS_DIR ? "KAFKA_CERTS_DIR" : "KAFKA_TLS_TYPE";
    const names = Object.keys(environment);
    const hasStore = (folder: string): boolean => "text" in this.files.read(`${folder}/kafka.keystore.jks`);
    const isBitnami =
      password !== undefined ||
      names.some((name) => /^KAFKA_TLS_/.test(name) && isImageVariable(name)) ||
      (names.some((name) => name.startsWith("KAFKA_CFG_")) && BITNAMI_FOLDERS.some(hasStore));
    if (!isBitnami) return;
    const type = this.get("KAFKA_TLS_TYPE")?.toUpperCase() ?? "JKS";
    if (type !== "JKS" && type !== "PEM") {
      this.out.error(`KAFKA_TLS_TYPE=${type}: it must be JKS or PEM`);
      return;
    }
    const folders = environment.KAFKA_CERTS_DIR ? [environment.KAFKA_CERTS_DIR] : BITNAMI_FOLDERS;
    const pathOf = (file: string): string =>
      folders.map((folder) => `${folder}/${file}`).find((path) => "text" in this.files.read(path)) ??
      `${folders[0]}/${file}`;
    if (!properties.has("ssl.keystore.location") && !properties.has("ssl.keystore.key")) {
      if (type === "JKS") this.out.set("ssl.keystore.location", pathOf("kafka.keystore.jks"), variable);
      else {
        this.setDefault("ssl.keystore.key", this.read(variable, pathOf("kafka.keystore.key")), variable);
        this.setDefault("ssl.keystore.certificate.chain", this.read(variable, pathOf("kafka.keystore.pem")), variable);
      }
    }
    if (!properties.has("ssl.truststore.certificates")) {
      this.copy("KAFKA_TLS_TRUSTSTORE_FILE", "ssl.truststore.location");
      this.setDefault("ssl.truststore.location", pathOf(`kafka.truststore.${type.toLowerCase()}`), variable);
    }
    for (const name of Object.values(PASSWORD_FILES)) this.copy("KAFKA_CERTIFICATE_PASSWORD", name);
    // As in Apache Kafka, this default does not apply to SASL_SSL listeners.
    this.copyClientAuth("KAFKA_TLS_CLIENT_AUTH", "ssl.client.auth");
    this.setDefault("ssl.client.auth", "required", "KAFKA_TLS_CLIENT_AUTH");
    for (const listener of listeners)
      this.copyClientAuth(
        `KAFKA_TLS_${listener}_CLIENT_AUTH`,
        `listener.name.${listener.toLowerCase()}.ssl.client.auth`,
      );
  }

  deriveLogins(listener: string): void {
    const { config } = this;
    const hasUsers = ["CLIENT_USERS", "INTER_BROKER_USER", "CONTROLLER_USER"].find((name) => this.get(`KAFKA_${name}`));
    const withPasswords = MECHANISMS.filter((each) => each.passwordStore !== null).map(({ name }) => name);
    if (hasUsers !== undefined) this.setDefault("sasl.enabled.mechanisms", withPasswords.join(), `KAFKA_${hasUsers}`);
    const isController = config.controllerListenerNames.includes(listener);
    const role = isController ? "CONTROLLER" : listener === config.interBrokerListenerName ? "INTER_BROKER" : null;
    const mechanisms = new Set(new ListenerValues(config, listener).list("sasl.enabled.mechanisms"));
    const own = config.text(`sasl.mechanism.${isController ? "controller" : "inter.broker"}.protocol`);
    if (role !== null) mechanisms.add(own);
    for (const enabled of mechanisms) {
      const name = jaasPropertyName(listener, enabled);
      const mechanism = findMechanism(enabled);
      if (mechanism === null || config.properties.has(name)) continue;
      this.jaasFile ??= hasUsers !== undefined && this.namesGeneratedJaas() ? null : JaasFile.load(this.files);
      const file = this.jaasFile;
      if (typeof file === "string") {
        // A listener needs no JAAS line to accept SCRAM.
        if (mechanism.passwordStore === "jaas" || (role !== null && enabled === own)) this.out.error(file);
      } else if (file !== null) {
        const line = file.lineOf([`${listener.toLowerCase()}.KafkaServer`, "KafkaServer"], mechanism.module);
        this.setDefault(name, line ?? undefined, file.origin);
      } else if (hasUsers !== undefined && mechanism.passwordStore !== null)
        this.deriveBitnamiLogin(name, mechanism, role, `KAFKA_${hasUsers}`);
    }
  }

  private namesGeneratedJaas(): boolean {
    const path = JaasFile.pathIn(this.files.environment) ?? "";
    const file = BITNAMI_JAAS.test(path) ? this.files.read(path) : null;
    return file !== null && "problem" in file && file.problem === MISSING_FILE;
  }

  private deriveBitnamiLogin(name: string, mechanism: SaslMechanism, role: string | null, variable: string): void {
    const own = role === null ? [] : this.users(`KAFKA_${role}_USER`, `KAFKA_${role}_PASSWORD`);
    const clients = role === "CONTROLLER" ? [] : this.users("KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS");
    const [first] = own;
    const options = new Map(first === undefined ? [] : Object.entries({ username: first[0], password: first[1] }));
    for (const [user, password] of [...clients, ...own]) {
      if (mechanism.passwordStore === "jaas") options.set(`user_${user}`, password);
      else this.out.addUser({ mechanism: mechanism.name, name: user, password });
    }
    this.out.set(
      name,
      formatJaas({ module: mechanism.module, options }),
      role === null ? variable : `KAFKA_${role}_USER`,
    );
  }

  /** Returns names and passwords. The image has default passwords, which anyone can look up; Holdfast has none. */
  private users(namesVariable: string, passwordsVariable: string): (readonly [string, string])[] {
    const [names, passwords] = [namesVariable, passwordsVariable].map((variable) => {
      const text = this.get(variable);
      return text === undefined ? [] : variable.endsWith("S") ? text.split(/[\s,;]+/) : [text];
    });
    if (names.length === passwords.length) return names.map((name, index) => [name, passwords[index]]);
    this.out.error(
      `${namesVariable} has ${names.length} and ${passwordsVariable} has ${passwords.length}: each user needs one password`,
    );
    return [];
  }

  /** Returns a variable's value, which may also be in the file that the variable with the suffix _FILE names. */
  private get(variable: string): string | undefined {
    const { environment } = this.files;
    const path = environment[`${variable}_FILE`];
    return (path ? this.read(`${variable}_FILE`, path) : environment[variable]) || undefined;
  }

  private read(variable: string, path: string): string | undefined {
    const file = this.files.read(path);
    if ("text" in file) return file.text.replace(/[\r\n]+$/, "");
    this.out.error(`${variable}: ${path}: ${file.problem}`);
    return undefined;
  }

  private copyClientAuth(variable: string, name: string): void {
    const value = this.get(variable);
    if (value === undefined || /^(required|requested|none)$/.test(value)) this.copy(variable, name);
    else this.out.error(`${variable}=${value}: it must be required, requested or none`);
  }

  private copy(variable: string, name: string): void {
    this.setDefault(name, this.get(variable), variable);
  }

  private setDefault(name: string, value: string | undefined, variable: string): void {
    if (value !== undefined && !this.config.properties.has(name)) this.out.set(name, value, variable);
  }
}
