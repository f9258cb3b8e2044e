import { readFileSync } from "node:fs";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CLIENT_MECHANISM, type ClientSettings, clientSettings } from "../cluster/security/cluster-security.ts";
import { decodeProperties } from "../core/config/file-text.ts";
import { formatProperties, parseProperties } from "../core/config/properties.ts";
import { parseJaas } from "../core/config/security/jaas.ts";
import { messageOf } from "../runtime/failure.ts";
import { HoldfastError } from "./error.ts";

/**
 * Environment variable that contains the addresses of the shared cluster, for test files in other
 * processes.
 */
export const BROKERS_VARIABLE = "KAFKA_BROKERS";

/**
 * Environment variable with the path of the shared cluster's client properties file. `holdfast
 * exec --secure` sets it too, and all commands read it.
 */
export const CONFIG_VARIABLE = "HOLDFAST_COMMAND_CONFIG";

/** A temporary client properties file that only its owner can read. */
export interface ClientFile {
  readonly path: string;
  remove(): Promise<void>;
}

export async function writeClientFile({ java }: ClientSettings): Promise<ClientFile> {
  const directory = await mkdtemp(join(tmpdir(), "holdfast-client-"));
  const path = join(directory, "client.properties");
  await writeFile(path, formatProperties(java), { mode: 0o600 });
  return { path, remove: () => rm(directory, { recursive: true, force: true, maxRetries: 5 }) };
}

/**
 * Returns the TLS and login settings of the shared cluster. Throws a `HoldfastError` if neither a
 * global setup nor `holdfast exec` has started a secured cluster.
 */
export function sharedClientSettings(): ClientSettings {
  const path = process.env[CONFIG_VARIABLE];
  if (!path) {
    throw new HoldfastError(
      "FAILED",
      `${CONFIG_VARIABLE} is not set. Does the global setup have the option \`secure\`?`,
    );
  }
  const properties = parseProperties(readText(path));
  const setting = (name: string): string | undefined => properties.get(name)?.value;
  const jaas = parseJaas(setting("sasl.jaas.config") ?? "");
  const issuer = /^(http:\/\/[\d.:]+)\/token$/.exec(setting("sasl.oauthbearer.token.endpoint.url") ?? "")?.[1];
  const names = issuer === undefined ? ["username", "password"] : ["clientId", "clientSecret"];
  const [username, password] = typeof jaas === "string" ? [] : names.map((name) => jaas.options.get(name));
  const trustStore = setting("ssl.truststore.location");
  const authority = trustStore === undefined ? setting("ssl.truststore.certificates") : readText(trustStore);
  const isLikeOurs =
    setting("security.protocol") === "SASL_SSL" &&
    setting("sasl.mechanism") === (issuer === undefined ? CLIENT_MECHANISM : "OAUTHBEARER") &&
    setting("ssl.truststore.type") === "PEM";
  if (!isLikeOurs || username === undefined || password === undefined || authority === undefined) {
    const needed = `SASL_SSL, ${CLIENT_MECHANISM} with a username and password, and a trust store in PEM`;
    throw new HoldfastError("UNSUPPORTED", `${CONFIG_VARIABLE} is ${path}, but must be a file with ${needed}.`);
  }
  return clientSettings({
    authority,
    directory: null,
    username,
    password,
    oauth: issuer === undefined ? undefined : { issuer },
  });
}

function readText(path: string): string {
  try {
    return decodeProperties(readFileSync(path));
  } catch (error) {
    const text = `The settings in ${CONFIG_VARIABLE} cannot be read: ${messageOf(error)}.`;
    throw new HoldfastError("FAILED", text, { cause: error });
  }
}
