import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { parseBootstrapServers } from "../admin/client/addresses.ts";
import { ClientProperties, isRereadable, readPropertiesText } from "../admin/client/client-file.ts";
import { parseProperties } from "../core/config/properties.ts";
import { findSimilarName } from "../core/config/similar-name.ts";
import { ExitCode, Failure } from "../runtime/failure.ts";
import { httpUrl, httpUrls } from "./options.ts";

export const EXAMPLE = "production.bootstrap.servers=kafka-1:9092";
/** Other names may be client properties, so only near misses of these are errors. */
const SETTINGS = [
  "bootstrap.servers",
  "connect.url",
  "forward.login",
  "http.listeners",
  "read.only",
  "schema.registry.url",
];

/** One cluster of a clusters file. */
export interface ClusterEntry {
  readonly name: string;
  readonly bootstrapServers: string;
  readonly readOnly: boolean;
  readonly registryUrls: readonly URL[] | undefined;
  /** Whether the registry knows the cluster's users. */
  readonly forwardsLogin: boolean;
  readonly connect: URL | undefined;
  /** The brokers' `http.listeners`. */
  readonly http: string | undefined;
  /** All of the cluster's settings, without its name. Those for TLS and login are checked only when they are used. */
  readonly properties: ClientProperties;
}

/**
 * Reads the clusters of a properties file. Each key is a cluster's name followed by a Kafka client property or one of
 * `SETTINGS`, as in `production.bootstrap.servers`. Throws a usage `Failure` that names the file and the invalid line.
 */
export function readClusters(path: string, kind = "clusters file"): ClusterEntry[] {
  const invalid = (line: number, problem: string, advice: string): Failure =>
    new Failure(`${path}, line ${line}: ${problem}.`, advice, ExitCode.usage);
  // A block that was copied and not renamed would send one cluster's login to another.
  const lines = parseProperties(readPropertiesText(kind, path), (key, earlier, later) => {
    if (earlier.value.trim() !== later.value.trim())
      throw invalid(later.line, `line ${earlier.line} already sets ${key}`, "Remove one, or rename the cluster.");
  });
  const byName = new Map<string, ClientProperties>();
  for (const [key, property] of lines) {
    const [, name, setting] = /^([\w-]+)\.(.+)$/.exec(key) ?? [];
    if (name === undefined)
      throw invalid(property.line, "it does not begin with a cluster's name", `Write it like ${EXAMPLE}.`);
    const properties = byName.get(name) ?? Object.assign(new ClientProperties(), { source: path, cluster: name });
    byName.set(name, properties);
    properties.add(setting, property);
  }
  for (const [name, properties] of isRereadable(path) ? byName : [])
    properties.reread = () => readClusters(path, kind).find((each) => each.name === name)?.properties;
  return [...byName.values()].map(parseCluster);
}

function parseCluster(properties: ClientProperties): ClusterEntry {
  const { source: path, cluster: name, lines } = properties;
  const place = (setting: string): string => `${path}, line ${lines.get(setting)}: ${name}.${setting}`;
  const invalid = (setting: string, problem: string, advice = ""): Failure =>
    new Failure(`${place(setting)} ${problem}.`, advice, ExitCode.usage);
  for (const [setting, value] of properties) {
    const meant = SETTINGS.includes(setting) ? null : findSimilarName(setting.toLowerCase(), SETTINGS);
    if (meant !== null) throw invalid(setting, "is unknown", `Did you mean ${name}.${meant}?`);
    // Commands run in any folder, so a file next to this one comes first.
    const neighbour = resolve(dirname(path), value);
    if (setting.endsWith(".location") && value !== "" && existsSync(neighbour)) properties.set(setting, neighbour);
  }
  const addresses = (setting: string): string | undefined => {
    const value = properties.get(setting);
    if (value !== undefined) parseBootstrapServers(value, place(setting));
    return value;
  };
  const bootstrapServers = addresses("bootstrap.servers");
  if (bootstrapServers === undefined) {
    const advice = `Each property must start with a cluster's name, as in ${EXAMPLE}.`;
    throw invalid([...properties.keys()][0], `is set, but ${name}.bootstrap.servers is missing`, advice);
  }
  const isSet = (setting: string): boolean => {
    const value = properties.get(setting) ?? "false";
    if (/^(true|false)$/i.test(value)) return value.toLowerCase() === "true";
    throw invalid(setting, `must be true or false, not "${value}"`);
  };
  const parseUrl = <T>(setting: string, parse: (text: string) => T | null): T | undefined => {
    const value = properties.get(setting);
    if (value === undefined) return undefined;
    const found = parse(value);
    if (found !== null) return found;
    throw invalid(setting, `must be an http or https address, not "${value.replace(/.*@/, "…@")}"`);
  };
  return {
    name,
    bootstrapServers,
    readOnly: isSet("read.only"),
    registryUrls: parseUrl("schema.registry.url", httpUrls),
    forwardsLogin: isSet("forward.login"),
    connect: parseUrl("connect.url", httpUrl),
    http: addresses("http.listeners"),
    properties,
  };
}
