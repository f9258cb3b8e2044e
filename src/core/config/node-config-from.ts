import { brokerDefinitions } from "./catalogue.ts";
import type { ConfigFiles } from "./config-files.ts";
import { environmentProperties } from "./environment.ts";
import { FileNodeConfig, PropertyValues } from "./file-config.ts";
import { type ProtocolMap, parseHostPort, parseListeners, protocolMap } from "./listeners.ts";
import { memoryBudget, type ProcessLimits } from "./memory/budget.ts";
import { checkNode } from "./node-checks.ts";
import type { HostPort, ListenerConfig, NodeConfig, VoterConfig } from "./node-config.ts";
import { type ConfigProblem, Problems } from "./problems.ts";
import { badEscapeReason, type Property } from "./properties.ts";
import { resolveProviders } from "./providers.ts";
import { deriveSecurityProperties, isImageVariable, type ScramUser } from "./security/image-variables.ts";
import { rejectUnsafeMisspellings } from "./security/misspellings.ts";
import { checkSupported, warnAboutUnknownConfigs } from "./unsupported.ts";
import { parseValue } from "./values.ts";

export type { ConfigProblem } from "./problems.ts";

export interface ConfigSources {
  /** Properties from the file, as returned by `parseProperties`. */
  readonly properties: ReadonlyMap<string, Property>;
  /** Values given by `--set NAME=VALUE`, which take precedence over the other sources. */
  readonly overrides?: ReadonlyMap<string, string>;
  /**
   * Environment of the process. Its `KAFKA_*` variables take precedence over the file, as in the
   * apache/kafka image.
   */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** Provides what config providers, the images' variables and JAAS files refer to. Default: nothing. */
  readonly files?: ConfigFiles;
  /** Absolute path against which relative directories are resolved. */
  readonly workingDirectory: string;
  /** Name of this machine, which is advertised for listeners without a host. Default: localhost. */
  readonly hostName?: string;
  /** Absent if the node does not have a process to itself. */
  readonly limits?: ProcessLimits;
}

export type NodeConfigResult = (
  | { readonly config: NodeConfig; readonly problems: readonly [] }
  | { readonly config: null; readonly problems: readonly ConfigProblem[] }
) & {
  /** The configuration even if its features are unsupported or conflict; null if a value cannot be parsed. */
  readonly parsed: NodeConfig | null;
  readonly warnings: readonly ConfigProblem[];
  /** The variables or files from which properties were derived, by the properties' names. */
  readonly origins: ReadonlyMap<string, string>;
  /** Users that variables ask for, to be created when the node's directories are formatted. */
  readonly scramUsers: readonly ScramUser[];
};

const NO_FILES: ConfigFiles = { read: () => ({ problem: "files cannot be read here" }), environment: {} };
const REQUIRED = ["process.roles", "node.id", "controller.listener.names"];
const ANY_ADDRESS = "0.0.0.0";

/**
 * Builds the configuration of one node. If the configuration is invalid, returns all errors
 * instead.
 */
export function nodeConfigFrom(sources: ConfigSources): NodeConfigResult {
  const given = mergeSources(sources);
  const problems = new Problems(given);
  const { files = NO_FILES } = sources;
  const properties = new Map([...given].map(([name, property]) => [name, property.value]));
  for (const [name, value] of resolveProviders(properties, files, ({ name, reason }) => problems.error(name, reason))) {
    properties.set(name, value);
    given.set(name, { value, line: given.get(name)?.line ?? 0, isSecret: true });
  }
  if (problems.errors.length === 0) checkProperties(given, problems);
  const config = problems.errors.length === 0 ? createConfig(new PropertyValues(properties), sources, problems) : null;
  const origins = new Map<string, string>();
  const users = new Map<string, ScramUser>();
  if (config !== null && sources.environment !== undefined) {
    deriveSecurityProperties(config, files, {
      set(name, value, origin) {
        properties.set(name, value);
        given.set(name, { value, line: 0, origin });
        origins.set(name, origin);
      },
      error: (message) => problems.errorElsewhere(message),
      addUser: (user) => users.set(`${user.mechanism} ${user.name}`, user),
    });
  }
  if (config !== null && problems.errors.length === 0) {
    checkNode(config, problems);
    checkSupported(config, problems);
  }
  // A misspelling may be the cause of the other errors, so it is reported with them.
  if (config !== null) rejectUnsafeMisspellings(config, problems);
  const warnings = problems.warnings.filter(({ name }) => !problems.has(name));
  const common = { parsed: config, warnings, origins, scramUsers: [...users.values()] };
  if (config === null || problems.errors.length > 0) return { ...common, config: null, problems: problems.errors };
  return { ...common, config, problems: [] };
}

/** Creates a configuration for tests and the simulator. Throws if a value is invalid. */
export function nodeConfigOf(properties: Readonly<Record<string, string>>): NodeConfig {
  const given = new Map(Object.entries(properties).map(([name, value]) => [name, { value, line: 0 }]));
  const { config, problems } = nodeConfigFrom({ properties: given, workingDirectory: "/" });
  if (config === null) throw new Error(problems.map((problem) => problem.message).join("\n"));
  return config;
}

function mergeSources(sources: ConfigSources): Map<string, Property> {
  const given = new Map(sources.properties);
  const environment = environmentProperties(sources.environment ?? {});
  for (const [name, { value, variable }] of environment)
    if (!isImageVariable(variable)) given.set(name, { value, line: 0 });
  for (const [name, value] of sources.overrides ?? []) given.set(name, { value, line: 0 });
  const nodeId = given.get("node.id");
  const brokerId = given.get("broker.id");
  if (nodeId === undefined && brokerId !== undefined) given.set("node.id", brokerId);
  if (nodeId !== undefined && brokerId === undefined) given.set("broker.id", nodeId);
  return given;
}

function checkProperties(given: ReadonlyMap<string, Property>, problems: Problems): void {
  const unknown: string[] = [];
  for (const [name, { value, badEscape }] of given) {
    if (badEscape !== undefined) {
      problems.error(name, badEscapeReason(badEscape));
      continue;
    }
    const definition = brokerDefinitions.get(name);
    if (definition === undefined) {
      unknown.push(name);
      continue;
    }
    const { reason } = parseValue(definition, value);
    // If broker.id also provides node.id, an invalid value is reported only for node.id.
    if (reason !== null && !(name === "broker.id" && given.get("node.id") === given.get(name))) {
      problems.error(name, reason);
    }
  }
  warnAboutUnknownConfigs(unknown, problems);
  for (const name of REQUIRED) if (!given.has(name)) problems.error(name, "it is required");
}

function createConfig(values: PropertyValues, sources: ConfigSources, problems: Problems): NodeConfig | null {
  const nodeId = values.number("node.id");
  if (nodeId !== values.number("broker.id")) problems.error("broker.id", `it must be the same as node.id, ${nodeId}`);
  const roles = values.list("process.roles");
  const controllerListenerNames = values.list("controller.listener.names").map((name) => name.toUpperCase());
  const mapName = "listener.security.protocol.map";
  const given = values.list("listeners");
  const isMapSet = values.properties.has(mapName);
  const protocols = protocolMap(values.text(mapName), isMapSet, given, controllerListenerNames, problems);
  if (problems.has(mapName)) return null;
  const listeners = parseListeners("listeners", given, protocols, true, problems);
  const quorumVoters = parseVoters(values, problems);
  const advertisedListeners = resolveAdvertisedListeners(
    values,
    listeners,
    protocols,
    { controllerListenerNames, voter: quorumVoters.find((voter) => voter.id === nodeId) ?? null },
    sources.hostName ?? "localhost",
    problems,
  );
  for (const name of controllerListenerNames) {
    if (!protocols.has(name))
      problems.error("controller.listener.names", `${mapName} has no security protocol for ${name}`);
  }
  const interBrokerListenerName = findInterBrokerListener(values, protocols, problems);
  const http = parseHttpListener("http.listeners", values, problems);
  const registryListener = parseHttpListener(REGISTRY_LISTENER, values, problems);
  if (registryListener !== null && !values.boolean("holdfast.schema.registry"))
    problems.error(REGISTRY_LISTENER, "it needs holdfast.schema.registry=true");
  if (problems.errors.length > 0) return null;
  const directory = (path: string) => toAbsolutePath(path, sources.workingDirectory);
  const logDirs = values.list(values.properties.has("log.dirs") ? "log.dirs" : "log.dir").map(directory);
  return new FileNodeConfig(values.properties, {
    nodeId,
    isBroker: roles.includes("broker"),
    isController: roles.includes("controller"),
    listeners,
    advertisedListeners,
    controllerListenerNames,
    interBrokerListenerName,
    protocols,
    quorumVoters,
    quorumBootstrapServers: values
      .list("controller.quorum.bootstrap.servers")
      .map((server) => parseHostPort(server) as HostPort),
    logDirs,
    metadataLogDir: directory(values.optionalText("metadata.log.dir") ?? logDirs[0]),
    http,
    registryListener,
    memory: memoryBudget(values.number("holdfast.memory.limit.bytes"), values.properties, sources.limits),
  });
}

function parseVoters(values: PropertyValues, problems: Problems): VoterConfig[] {
  const name = "controller.quorum.voters";
  const byId = new Map<number, VoterConfig>();
  for (const entry of values.list(name)) {
    const at = entry.indexOf("@");
    const endpoint = parseHostPort(entry.slice(at + 1));
    const id = Number(entry.slice(0, at));
    if (endpoint === null || id < 0) problems.error(name, `"${entry}" is not of the form ID@HOST:PORT`);
    else if (endpoint.host === ANY_ADDRESS)
      problems.error(name, `other nodes cannot connect to ${ANY_ADDRESS}: use an address of the voter`);
    else byId.set(id, { id, ...endpoint });
  }
  return [...byId.values()];
}

/**
 * Returns the advertised listeners: those in `advertised.listeners` if it is set, otherwise those
 * in `listeners`. A controller listener that `advertised.listeners` omits is advertised at its own
 * address or, if it has no host, at its address in `controller.quorum.voters`.
 */
function resolveAdvertisedListeners(
  values: PropertyValues,
  listeners: readonly ListenerConfig[],
  protocols: ProtocolMap,
  controller: { readonly controllerListenerNames: readonly string[]; readonly voter: VoterConfig | null },
  hostName: string,
  problems: Problems,
): ListenerConfig[] {
  const name = "advertised.listeners";
  const isSet = values.properties.has(name);
  const named = isSet ? parseListeners(name, values.list(name), protocols, false, problems) : listeners;
  const { controllerListenerNames, voter } = controller;
  const isOwn = (listener: ListenerConfig) => controllerListenerNames.includes(listener.name);
  const endpoints = named.filter((listener) => !isOwn(listener));
  for (const listener of listeners.filter(isOwn)) {
    const explicit = isSet ? named.find((each) => each.name === listener.name) : undefined;
    const isOpen = listener.host === "" || listener.host === ANY_ADDRESS;
    if (explicit !== undefined) endpoints.push(explicit);
    else if (isOpen && voter !== null && listener.name === controllerListenerNames[0]) {
      endpoints.push({ ...listener, host: voter.host, port: voter.port });
    } else endpoints.push({ ...listener, host: isOpen ? hostName : listener.host });
  }
  return endpoints.map((listener) => (listener.host === "" ? { ...listener, host: hostName } : listener));
}

function findInterBrokerListener(values: PropertyValues, protocols: ProtocolMap, problems: Problems): string {
  const name = "inter.broker.listener.name";
  const protocol = values.text("security.inter.broker.protocol");
  const listener = values.optionalText(name)?.toUpperCase();
  if (listener === undefined) return protocol;
  if (values.properties.has("security.inter.broker.protocol")) {
    problems.error(name, "it cannot be combined with security.inter.broker.protocol");
  }
  if (!protocols.has(listener))
    problems.error(name, `listener.security.protocol.map has no security protocol for ${listener}`);
  return listener;
}

const REGISTRY_LISTENER = "holdfast.schema.registry.listener";

function parseHttpListener(
  name: "http.listeners" | typeof REGISTRY_LISTENER,
  values: PropertyValues,
  problems: Problems,
): HostPort | null {
  const text = values.optionalText(name) ?? "";
  if (text === "") return null;
  const schemes = name === REGISTRY_LISTENER ? "http://" : "http:// or https://";
  const parsed = name === REGISTRY_LISTENER && text.startsWith("https:") ? null : parseHostPort(text);
  if (parsed === null) problems.error(name, `it must be HOST:PORT, which may follow ${schemes}`);
  return parsed;
}

/**
 * Makes a Unix or Windows path absolute. Leaves "." and ".." to the operating system, because the
 * path may contain symbolic links.
 */
function toAbsolutePath(path: string, workingDirectory: string): string {
  const isAbsolute = path.startsWith("/") || /^[A-Za-z]:[\\/]/.test(path) || path.startsWith("\\\\");
  if (isAbsolute) return path;
  const relative = path.startsWith("./") ? path.slice(2) : path;
  return `${workingDirectory.replace(/\/$/, "")}/${relative}`;
}
