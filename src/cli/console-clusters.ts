import { readFileSync } from "node:fs";
import { parseBootstrapServers } from "../admin/client/addresses.ts";
import { securedRuntime } from "../admin/client/client-security.ts";
import { THIS_PROCESS } from "../admin/client/this-process.ts";
import { type RegistryAccess, registryAccess } from "../admin/registry/registry-access.ts";
import { COMMAND_CONFIG_PLACEHOLDER } from "../console/command-line.ts";
import type { NamedCluster } from "../console/server/serve.ts";
import { decodeProperties } from "../core/config/file-text.ts";
import { parseProperties } from "../core/config/properties.ts";
import { findSimilarName } from "../core/config/similar-name.ts";
import { ExitCode, Failure, messageOf } from "../runtime/failure.ts";
import { brokerListeners } from "./launch/broker-listeners.ts";
import { httpUrl, httpUrls } from "./options.ts";

const EXAMPLE = "production.bootstrap.servers=kafka-1:9092";
/** Other names may be client properties, so only near misses of these are errors. */
const SETTINGS = [
  "bootstrap.servers",
  "connect.url",
  "forward.login",
  "http.listeners",
  "read.only",
  "schema.registry.url",
  "security.protocol",
];

/**
 * Reads several clusters from a properties file. Each key is a cluster name followed by a Kafka
 * client property or a console property, as in `production.bootstrap.servers`. If a property is
 * invalid, throws a usage `Failure` that names the file and the property.
 */
export async function clustersFromFile(path: string): Promise<NamedCluster[]> {
  const byName = new Map<string, Map<string, string>>();
  for (const [property, value] of readProperties("--clusters", path)) {
    const [, name, rest] = /^([\w-]+)\.(.+)$/.exec(property) ?? [];
    if (name === undefined)
      throw invalidFile(path, `${property} does not begin with a cluster's name`, `Write it like ${EXAMPLE}.`);
    const properties = byName.get(name) ?? new Map<string, string>();
    byName.set(name, properties.set(rest, value));
  }
  if (byName.size === 0) throw invalidFile(path, "the file contains no clusters", `Add one, such as ${EXAMPLE}.`);
  return Promise.all([...byName].map(([name, properties]) => parseCluster(path, name, properties)));
}

/**
 * Returns the settings for accessing a schema registry, with the credentials from a client
 * properties file.
 */
export function registryFromFile(urls: readonly URL[], path: string): RegistryAccess {
  return registryAccess(urls, readProperties("--command-config", path), path);
}

function readProperties(option: string, path: string): Map<string, string> {
  let text: string;
  try {
    text = decodeProperties(readFileSync(path));
  } catch (error) {
    throw new Failure(`${option} ${path} cannot be read: ${messageOf(error)}.`, "", ExitCode.usage);
  }
  return new Map([...parseProperties(text)].map(([name, { value }]) => [name, value.trim()]));
}

async function parseCluster(
  path: string,
  name: string,
  properties: ReadonlyMap<string, string>,
): Promise<NamedCluster> {
  for (const property of properties.keys()) {
    const meant = SETTINGS.includes(property) ? null : findSimilarName(property.toLowerCase(), SETTINGS);
    if (meant !== null) throw invalidFile(path, `${name}.${property} is unknown`, `Did you mean ${name}.${meant}?`);
  }
  const bootstrapServers = properties.get("bootstrap.servers");
  if (bootstrapServers === undefined)
    throw invalidFile(
      path,
      `${name}.bootstrap.servers is missing`,
      `Each property must start with a cluster name, as in ${EXAMPLE}.`,
    );
  parseBootstrapServers(bootstrapServers, `${path}: ${name}.bootstrap.servers`);
  const http = properties.get("http.listeners");
  if (http !== undefined) parseBootstrapServers(http, `${path}: ${name}.http.listeners`);
  const isSet = (property: string): boolean => {
    const value = properties.get(property) ?? "false";
    if (/^(true|false)$/i.test(value)) return value.toLowerCase() === "true";
    throw invalidFile(path, `${name}.${property} must be true or false, not "${value}"`);
  };
  const parseUrl = <T>(property: string, parse: (text: string) => T | null): T | undefined => {
    const value = properties.get(property);
    if (value === undefined) return undefined;
    const found = parse(value);
    if (found !== null) return found;
    throw invalidFile(path, `${name}.${property} must be an http or https address, not "${value}"`);
  };
  const source = `${path}, ${name}`;
  const registryUrls = parseUrl("schema.registry.url", httpUrls);
  const runtime = securedRuntime(properties, source);
  return {
    name,
    bootstrapServers,
    readOnly: isSet("read.only"),
    schemaRegistry: registryUrls && {
      ...registryAccess(registryUrls, properties, source),
      takesClusterLogin: isSet("forward.login"),
    },
    connect: parseUrl("connect.url", httpUrl),
    http: http === undefined ? [] : await brokerListeners({ http }),
    runtime,
    // Other commands cannot read this file, so the console's pages show a placeholder for its path.
    commandConfig: runtime === THIS_PROCESS ? undefined : COMMAND_CONFIG_PLACEHOLDER,
  };
}

function invalidFile(path: string, problem: string, advice = ""): Failure {
  return new Failure(`${path}: ${problem}.`, advice, ExitCode.usage);
}
