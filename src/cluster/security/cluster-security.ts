import { createPrivateKey, randomBytes, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { isIP } from "node:net";
import { join } from "node:path";
import { formatProperties } from "../../core/config/properties.ts";
import { quoteJaasValue } from "../../core/config/security/jaas.ts";
import { parseSuperUsers } from "../../core/config/security/super-users.ts";
import { makeDirectoriesDurably, replaceFileDurably } from "../../runtime/disk/durable-files.ts";
import { ExitCode, Failure } from "../../runtime/failure.ts";
import { wallMs } from "../../runtime/time/real-time.ts";
import { CertificateAuthority, type CertifiedKey } from "./certificates.ts";
import {
  AUDIENCE,
  issuerUrls,
  javaOAuth,
  kafkajsProvider,
  librdkafkaOAuth,
  type OAuthSettings,
  oauthBrokerProperties,
} from "./oauth-clients.ts";

/** Certificates and users of a cluster that requires TLS and authentication. */
export interface ClusterSecurity {
  /** The authority's PEM certificate, which clients must trust. */
  readonly authority: string;
  /** Certificate and key shared by all brokers. */
  readonly broker: CertifiedKey;
  /** User name and password for clients. */
  readonly username: string;
  readonly password: string;
  /** Whether the brokers have yet to get this password. Afterwards, no start sets it, because it may have been revoked. */
  readonly isPasswordNew?: boolean;
  /** Password that the brokers use to log in to each other. */
  readonly brokerPassword: string;
  /**
   * Directory that stores these certificates and passwords, readable only by its owner; null if
   * they exist only in memory.
   */
  readonly directory: string | null;
  /** Address and PEM key of the token issuer; absent if the cluster has none. */
  readonly oauth?: { readonly issuer: string; readonly privateKey: string };
}

/** The part of `ClusterSecurity` that clients need. */
type ClientSecurity = Pick<ClusterSecurity, "authority" | "directory" | "username" | "password"> & {
  readonly oauth?: { readonly issuer: string } | undefined;
};

/** Settings that clients of a secured cluster can use unchanged. */
export interface ClientSettings {
  /** Properties for Apache Kafka's own clients and tools. */
  readonly java: Readonly<Record<string, string>>;
  /** Configuration for librdkafka and the clients based on it. */
  readonly librdkafka: Readonly<Record<string, string>>;
  /** Options for kafkajs, to be used together with `brokers`. */
  readonly kafkajs: {
    readonly ssl: { readonly ca: string[] };
    readonly sasl: { readonly username: string; readonly password: string } & (
      | { readonly mechanism: "scram-sha-512" }
      | { readonly mechanism: "oauthbearer"; readonly oauthBearerProvider: () => Promise<{ value: string }> }
    );
  };
  /** The issuer and the client's credentials, for other clients; absent if the login does not use OAuth. */
  readonly oauth?: OAuthSettings;
}

export const CLIENT_MECHANISM = "SCRAM-SHA-512";
export const BROKER_USER = "broker";
export const CLIENT_USER = "admin";
const PASSWORD_BYTES = 18;
const RENEW_BEFORE_EXPIRY_MS = 30 * 86_400_000;
const SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required";
const PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required";
const OWNER_ONLY = 0o600;

const AUTHORITY_FILE = "ca.pem";
const CLIENT_FILE = "client.properties";
const SECURITY_FILE = "security.json";

/** Generates the passwords, as well as certificates for `hosts`. */
export function newSecurity(hosts: readonly string[]): ClusterSecurity {
  const passwords = { ...newClientPassword(), brokerPassword: newPassword() };
  return { ...newCertificates(hosts), username: CLIENT_USER, ...passwords, directory: null };
}

function newCertificates(hosts: readonly string[]): Pick<ClusterSecurity, "authority" | "broker"> {
  const authority = new CertificateAuthority("Holdfast throw-away CA");
  return { authority: authority.certificate, broker: authority.issue(BROKER_USER, hosts) };
}

function newClientPassword(): Pick<ClusterSecurity, "password" | "isPasswordNew"> {
  return { password: newPassword(), isPasswordNew: true };
}

function newPassword(): string {
  return randomBytes(PASSWORD_BYTES).toString("base64url");
}

/** Returns whether the cluster in this directory was started with `--secure`. */
export function wasSecured(clusterDirectory: string): boolean {
  return existsSync(join(clusterDirectory, "security", SECURITY_FILE));
}

export interface SecurityOptions {
  /** Whether the files must survive a power loss. */
  readonly isDurable: boolean;
  onWarning?(text: string): void;
}

/**
 * Reads the certificates and passwords in a cluster's directory, or creates them. The certificates
 * are replaced if they expire soon or do not include all hosts.
 */
export async function openSecurity(
  clusterDirectory: string,
  hosts: readonly string[],
  { isDurable, onWarning }: SecurityOptions,
): Promise<ClusterSecurity> {
  const directory = join(clusterDirectory, "security");
  await closeToOthers(clusterDirectory, onWarning);
  await (isDurable ? makeDirectoriesDurably(directory, 0o700) : mkdir(directory, { recursive: true, mode: 0o700 }));
  const file = join(directory, SECURITY_FILE);
  const saved = existsSync(file) ? parseSecurity(await readFile(file, "utf8")) : undefined;
  // The brokers' data does not depend on the old secrets, because the start sets a new password.
  if (saved === null)
    onWarning?.(`${file} is damaged, so the cluster has new certificates and passwords. Give them to its clients.`);
  let security = saved ?? newSecurity(hosts);
  if (!isCertificateFor(security.broker.certificate, hosts)) security = { ...security, ...newCertificates(hosts) };
  // The saved path is outdated if the directory was moved.
  security = { ...security, directory };
  await saveSecurity(security, isDurable);
  return security;
}

/** Writes the files of a cluster that has a directory. */
export async function saveSecurity(security: ClusterSecurity, isDurable: boolean): Promise<void> {
  const directory = security.directory as string;
  const write = (name: string, text: string, mode = 0o666): Promise<void> =>
    isDurable
      ? replaceFileDurably(join(directory, name), text, mode)
      : writeFile(join(directory, name), text, { mode });
  // Clients must not see secrets that a power loss could still take from the cluster.
  await write(SECURITY_FILE, JSON.stringify(security), OWNER_ONLY);
  await Promise.all([
    write(AUTHORITY_FILE, security.authority),
    write(CLIENT_FILE, formatProperties(clientSettings(security).java), OWNER_ONLY),
  ]);
}

/** Keeps other users away from the records and the metadata log. */
async function closeToOthers(directory: string, onWarning: SecurityOptions["onWarning"]): Promise<void> {
  try {
    await chmod(directory, 0o700);
  } catch (error) {
    // A directory that belongs to someone else, such as a mounted volume, may still be writable.
    const { code } = error as NodeJS.ErrnoException;
    onWarning?.(`Other users may be able to read ${directory}, because its mode cannot be set to 0700 (${code}).`);
  }
}

/** Returns the secrets in the text of `SECURITY_FILE`, or null if it is damaged. A removed password is replaced. */
function parseSecurity(text: string): ClusterSecurity | null {
  try {
    const saved = JSON.parse(text) as ClusterSecurity;
    const security = saved.password === undefined ? { ...saved, ...newClientPassword() } : saved;
    const { authority, broker, username, password, brokerPassword, oauth } = security;
    const certificate = new X509Certificate(broker.certificate);
    const isValid =
      certificate.verify(new X509Certificate(authority).publicKey) &&
      certificate.checkPrivateKey(createPrivateKey(broker.key)) &&
      (oauth === undefined || (URL.canParse(oauth.issuer) && createPrivateKey(oauth.privateKey).type === "private")) &&
      [username, password, brokerPassword].every((each) => typeof each === "string");
    return isValid ? security : null;
  } catch {
    // The text is not JSON, lacks a field, or contains a certificate or key that cannot be parsed.
    return null;
  }
}

function isCertificateFor(pem: string, hosts: readonly string[]): boolean {
  const certificate = new X509Certificate(pem);
  const isForHost = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
  return Date.parse(certificate.validTo) > wallMs() + RENEW_BEFORE_EXPIRY_MS && hosts.every(isForHost);
}

/** Returns the path of a cluster's client properties file. The cluster must have a directory. */
export function clientPropertiesPath({ directory }: ClusterSecurity): string {
  return join(directory as string, CLIENT_FILE);
}

/** Returns the path of the file with a cluster's secrets. The cluster must have a directory. */
export function securityFilePath({ directory }: ClusterSecurity): string {
  return join(directory as string, SECURITY_FILE);
}

/**
 * Returns the broker properties for these listeners. `controller` is the name of the controllers'
 * listener.
 */
export function securityProperties(
  { authority, broker, username, password, brokerPassword, oauth }: ClusterSecurity,
  listeners: readonly string[],
  controller: string,
): Record<string, string> {
  const properties: Record<string, string> = {
    "ssl.keystore.type": "PEM",
    "ssl.keystore.key": broker.key,
    "ssl.keystore.certificate.chain": `${broker.certificate}${authority}`,
    "ssl.truststore.type": "PEM",
    "ssl.truststore.certificates": authority,
    "sasl.enabled.mechanisms": `SCRAM-SHA-512,SCRAM-SHA-256,PLAIN${oauth === undefined ? "" : ",OAUTHBEARER"}`,
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.mechanism.controller.protocol": "PLAIN",
    [`listener.name.${controller.toLowerCase()}.sasl.enabled.mechanisms`]: "PLAIN",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": `User:${BROKER_USER};User:${username}`,
  };
  const login = `username="${BROKER_USER}" password="${brokerPassword}" user_${BROKER_USER}="${brokerPassword}"`;
  for (const listener of listeners) {
    const prefix = `listener.name.${listener.toLowerCase()}`;
    // Clients may use PLAIN too, because librdkafka before 2.6.1 cannot log in with SCRAM.
    const client = listener === controller ? "" : ` user_${username}=${quoteJaasValue(password)}`;
    properties[`${prefix}.plain.sasl.jaas.config`] = `${PLAIN_MODULE} ${login}${client};`;
    if (listener === controller) continue;
    for (const mechanism of ["scram-sha-256", "scram-sha-512"]) {
      properties[`${prefix}.${mechanism}.sasl.jaas.config`] = `${SCRAM_MODULE};`;
    }
  }
  const forClients = listeners.filter((listener) => listener !== controller);
  return { ...properties, ...(oauth && oauthBrokerProperties(oauth.issuer, forClients)) };
}

/**
 * Returns the settings for clients. They refer to the certificate file if there is one, and
 * otherwise embed the certificate.
 */
export function clientSettings(security: ClientSecurity): ClientSettings {
  const { authority, directory, username, password } = security;
  const protocol = { "security.protocol": "SASL_SSL" };
  const trust: Record<string, string> =
    directory === null ? { "ssl.ca.pem": authority } : { "ssl.ca.location": join(directory, AUTHORITY_FILE) };
  const ssl = { ca: [authority] };
  if (security.oauth === undefined) {
    const login = { "sasl.mechanism": CLIENT_MECHANISM, "sasl.username": username, "sasl.password": password };
    return {
      java: javaSettings(security),
      librdkafka: { ...protocol, ...login, ...trust },
      kafkajs: { ssl, sasl: { mechanism: "scram-sha-512", username, password } },
    };
  }
  const oauth = {
    ...issuerUrls(security.oauth.issuer),
    audience: AUDIENCE,
    clientId: username,
    clientSecret: password,
  };
  return {
    java: { ...javaSettings(security), ...javaOAuth(oauth) },
    librdkafka: { ...protocol, ...librdkafkaOAuth(oauth), ...trust },
    kafkajs: {
      ssl,
      sasl: { mechanism: "oauthbearer", username, password, oauthBearerProvider: kafkajsProvider(oauth) },
    },
    oauth,
  };
}

/** Returns Java's settings for a login with SCRAM, which works without the token issuer. */
export function javaSettings({ authority, directory, username, password }: ClientSecurity): Record<string, string> {
  return {
    "security.protocol": "SASL_SSL",
    "sasl.mechanism": CLIENT_MECHANISM,
    "sasl.jaas.config": `${SCRAM_MODULE} username=${quoteJaasValue(username)} password=${quoteJaasValue(password)};`,
    "ssl.truststore.type": "PEM",
    ...(directory === null
      ? { "ssl.truststore.certificates": authority }
      : { "ssl.truststore.location": join(directory, AUTHORITY_FILE) }),
  };
}

/**
 * Returns client properties with the brokers' own credentials, for requests that must be sent
 * before any user exists.
 */
export function brokerSettings(security: ClusterSecurity): Record<string, string> {
  return {
    ...javaSettings(security),
    "sasl.mechanism": "PLAIN",
    "sasl.jaas.config": `${PLAIN_MODULE} username="${BROKER_USER}" password="${security.brokerPassword}";`,
  };
}

/**
 * Throws a usage `Failure` if the properties give a new cluster without logins an authorizer that
 * would deny its own brokers.
 */
export function requireAuthorizedBrokers(properties: Readonly<Record<string, string>>): void {
  const superUsers = properties["super.users"] ?? "";
  const isOpen = properties["allow.everyone.if.no.acl.found"]?.trim().toLowerCase() === "true";
  if (!properties["authorizer.class.name"]?.trim() || isOpen || superUsers.includes("${")) return;
  if (parseSuperUsers(superUsers).includes("User:ANONYMOUS")) return;
  throw new Failure(
    `With authorizer.class.name and super.users=${superUsers}, the brokers would deny each other, because without a login everyone is User:ANONYMOUS.`,
    "Use --secure, add User:ANONYMOUS to super.users, or use one broker with allow.everyone.if.no.acl.found=true.",
    ExitCode.usage,
  );
}
