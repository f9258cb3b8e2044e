/** Type of a config (ConfigDef.Type). */
export type ConfigType = "boolean" | "string" | "int" | "short" | "long" | "double" | "list" | "class" | "password";
export type Importance = "high" | "medium" | "low";
/**
 * How a broker config can change while the broker runs: not at all, for one broker only, or for one
 * or all brokers.
 */
export type UpdateMode = "read-only" | "per-broker" | "cluster-wide";
export type ConfigScope = "broker" | "topic" | "group" | "client-metrics";

/** Restrictions on a value beyond its type. */
export interface ConfigLimits {
  /** Inclusive minimum of a number. */
  readonly min?: number;
  readonly max?: number;
  /** A number that is allowed although it is outside `min` and `max`. */
  readonly alsoAllowed?: number;
  /** Allowed values of a string, or of each item of a list. */
  readonly oneOf?: readonly string[];
  readonly ignoreCase?: true;
  /** Whether an empty string or list is rejected. */
  readonly nonEmpty?: true;
  /** Pattern of valid values, described by `patternDescription`. */
  readonly pattern?: RegExp;
  /** An item of a list that cannot be combined with other items. */
  readonly exclusiveItem?: string;
  readonly patternDescription?: string;
}

export interface ConfigDefinition extends ConfigLimits {
  readonly name: string;
  readonly type: ConfigType;
  /** Default in the format of a properties file; null if the config has no value unless set. */
  readonly defaultValue: string | null;
  /** Whether a node whose role uses this config must set it. */
  readonly required: boolean;
  readonly importance: Importance;
  /**
   * How a broker config can change while the broker runs. Configs of other scopes can always
   * change.
   */
  readonly updateMode: UpdateMode;
  /** Whether the value is secret, like a password. */
  readonly isSensitive: boolean;
  /** Whether the config is undocumented, and described to clients only if it is set. */
  readonly isInternal: boolean;
  /**
   * Whether the config exists for compatibility only: it is validated and described, but has no
   * effect.
   */
  readonly isIgnored: boolean;
  /** Description shown to users. */
  readonly documentation: string;
  /**
   * Broker configs that provide the default of a topic's or group's config, in order of precedence.
   */
  readonly synonyms: readonly string[];
}

interface DefinitionOptions extends ConfigLimits {
  readonly updateMode?: UpdateMode;
  readonly isInternal?: true;
  readonly synonyms?: readonly string[];
}

/** Marks a config that has no default and must not be null. */
export const required = Symbol("required");
type Default<T> = T | null | typeof required;

type Define<T> = (
  name: string,
  defaultValue: Default<T>,
  importance: Importance,
  documentation: string,
  extras?: DefinitionOptions,
) => ConfigDefinition;

export const boolean = definer<boolean>("boolean");
export const text = definer<string>("string");
export const int = definer<number>("int");
export const short = definer<number>("short");
/** A 64-bit integer. Write Kafka's Long.MAX_VALUE as `LONG_MAX`. */
export const long = definer<number | string>("long");
export const double = definer<number | string>("double");
/** A comma-separated list of strings. */
export const list = definer<string>("list");
export const className = definer<string>("class");
export const password = definer<string>("password");

export const INT_MAX = 2147483647;
export const LONG_MAX = "9223372036854775807";

/**
 * Marks a config as accepted for compatibility only. A test of the source code checks that every
 * other config has an effect.
 */
export function ignored(definition: ConfigDefinition): ConfigDefinition {
  return { ...definition, isIgnored: true };
}

function definer<T>(type: ConfigType): Define<T> {
  return (name, defaultValue, importance, documentation, extras = {}) => ({
    updateMode: "read-only",
    synonyms: [],
    ...extras,
    name,
    type,
    defaultValue: defaultValue === null || defaultValue === required ? null : String(defaultValue),
    required: defaultValue === required,
    importance,
    isSensitive: type === "password",
    isInternal: extras.isInternal ?? false,
    isIgnored: false,
    documentation,
  });
}
