import { readFileSync } from "node:fs";
import {
  type EnvironmentProperty,
  environmentProperties,
  listenersFromAdvertised,
} from "../../core/config/environment.ts";
import { decodeProperties } from "../../core/config/file-text.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { type ConfigSources, type NodeConfigResult, nodeConfigFrom } from "../../core/config/node-config-from.ts";
import { type Property, parseProperties } from "../../core/config/properties.ts";
import { PROCESS_FILES } from "./config-files.ts";
import { checkDefaultDirectory } from "./default-directory.ts";
import { canonicalHostName } from "./host-name.ts";
import { processLimits } from "./process-usage.ts";
import { ExitCode, StartFailure } from "./start-failure.ts";

/** Sources of a node's configuration. */
export interface ConfigOptions {
  /**
   * Path of a server.properties file. Without one, all properties come from the environment and
   * `set`.
   */
  readonly config?: string;
  /** Properties as NAME=VALUE, which override the file and the environment. */
  readonly set: readonly string[];
}

export interface LoadedConfig extends Pick<NodeConfigResult, "warnings" | "scramUsers"> {
  readonly config: NodeConfig;
  /** The variables or files that properties come from, by the properties' names. */
  readonly origins: ReadonlyMap<string, string>;
}

/** Reads the file, the environment and the command line. Throws a StartFailure if there is nothing to read. */
export function readConfigSources(options: ConfigOptions): Required<ConfigSources> {
  const overrides = parseOverrides(options.set);
  const environment = environmentProperties(process.env);
  if (options.config === undefined && environment.size === 0 && overrides.size === 0) {
    const what = "use --config FILE, or environment variables such as KAFKA_NODE_ID and KAFKA_PROCESS_ROLES";
    throw new StartFailure(`The node has no configuration: ${what}.`, ExitCode.usage);
  }
  return {
    properties: options.config === undefined ? propertiesWithoutFile(environment) : readProperties(options.config),
    overrides,
    environment: process.env,
    files: PROCESS_FILES,
    workingDirectory: process.cwd().replaceAll("\\", "/"),
    hostName: canonicalHostName(),
    limits: processLimits(),
  };
}

/** Returns a node's configuration. If it is invalid, throws a StartFailure that lists all errors. */
export function loadConfig(options: ConfigOptions): LoadedConfig {
  const sources = readConfigSources(options);
  const { overrides } = sources;
  const environment = environmentProperties(process.env);
  const result = nodeConfigFrom(sources);
  if (result.config === null) {
    const lines = result.problems.map(({ name, message }) => {
      if (overrides.has(name)) return `--set ${message}\n`;
      const variable = environment.get(name)?.variable;
      return variable === undefined ? `${message}\n` : `environment variable ${variable}: ${message}\n`;
    });
    const where = options.config === undefined ? "The environment" : options.config;
    throw new StartFailure(`${where} has errors:\n${lines.join("").trimEnd()}`, ExitCode.usage);
  }
  const variables = [...environment].filter(([name]) => !overrides.has(name));
  const origins = new Map([...variables.map(([name, { variable }]) => [name, variable] as const), ...result.origins]);
  const warnings = [...result.warnings, ...checkDefaultDirectory(result.config)];
  return { config: result.config, warnings, origins, scramUsers: result.scramUsers };
}

function readProperties(path: string): ReadonlyMap<string, Property> {
  try {
    return parseProperties(decodeProperties(readFileSync(path)));
  } catch (error) {
    throw new StartFailure(`The configuration file ${path} cannot be read: ${(error as Error).message}.`, 2);
  }
}

/**
 * Returns the defaults that the apache/kafka image uses for a node without a properties file. By
 * default, a broker listens on the ports that it advertises.
 */
function propertiesWithoutFile(environment: ReadonlyMap<string, EnvironmentProperty>): ReadonlyMap<string, Property> {
  const properties = new Map<string, Property>();
  const advertised = environment.get("advertised.listeners");
  if (advertised === undefined || environment.get("process.roles")?.value.trim() === "controller") return properties;
  return properties.set("listeners", { value: listenersFromAdvertised(advertised.value), line: 0 });
}

function parseOverrides(pairs: readonly string[]): Map<string, string> {
  const overrides = new Map<string, string>();
  for (const pair of pairs) {
    const equals = pair.indexOf("=");
    if (equals <= 0) {
      throw new StartFailure(`--set ${pair}: must be NAME=VALUE.`, ExitCode.usage);
    }
    overrides.set(pair.slice(0, equals).trim(), pair.slice(equals + 1).trim());
  }
  return overrides;
}
