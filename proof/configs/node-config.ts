import { environmentProperties } from "../../src/core/config/environment.ts";
import { parseProperties } from "../../src/core/config/properties.ts";

/** Values by the name of a config, or of an environment variable. */
export type Settings = Readonly<Record<string, string>>;

/** Everything that `serve` gets. */
export interface NodeConfig {
  /** Properties of the config file; null if the node has none. */
  readonly file: Settings | null;
  readonly environment: Settings;
  /** Arguments after `serve`, other than `--config`. */
  readonly args: readonly string[];
}

/** Returns a node's config as Holdfast ships it. The node's other files go into the empty `folder`. */
export type ConfigSource = (id: number, folder: string) => NodeConfig;

export function parseSettings(text: string): Settings {
  return Object.fromEntries([...parseProperties(text)].map(([name, { value }]) => [name, value]));
}

/** Returns the configs that a node reads from its file and its environment. */
export function settingsOf({ file, environment }: NodeConfig): Settings {
  const variables = [...environmentProperties(environment)].map(([name, { value }]) => [name, value]);
  return { ...file, ...Object.fromEntries(variables) };
}

/** Returns `config` with exactly these settings. Each stays in its place, and a new one goes into the file, if any. */
export function withSettings(config: NodeConfig, settings: Settings): NodeConfig {
  const variables = environmentProperties(config.environment);
  const environment = { ...config.environment };
  for (const { variable } of variables.values()) delete environment[variable];
  const file: Record<string, string> = {};
  for (const [name, value] of Object.entries(settings)) {
    const variable = variables.get(name)?.variable;
    if (variable === undefined && config.file !== null) file[name] = value;
    else environment[variable ?? `KAFKA_${name.toUpperCase().replaceAll(".", "_")}`] = value;
  }
  return { ...config, file: config.file && file, environment };
}
