/** Type of a config (ConfigDef.Type). */
export type ConfigType = "boolean" | "string" | "int" | "short" | "long" | "double" | "list" | "class" | "password";
export type Importance = "high" | "medium" | "low";
/**
 * How a broker config can be changed at runtime: not at all, per broker only, or both per broker
 * and cluster-wide.
 */
export type UpdateMode = "read-only" | "per-broker" | "cluster-wide";
export type ConfigScope = "broker" | "topic" | "group" | "client-metrics";

/** Restrictions on a value beyond its type. */
export interface ConfigLimits {
  /** Inclusive minimum of a numeric value. */
  readonly min?: number;
  readonly max?: number;
  /** A value that is allowed even though it is outside the range from `min` to `max`. */
  readonly alsoAllowed?: number;
  /** Allowed values for a string or for each list item. */
  readonly oneOf?: readonly string[];
  readonly ignoreCase?: true;
  /** Whether an empty string or list is rejected. */
  readonly nonEmpty?: true;
  /** Pattern of valid values, described by `patternDescription`. */
  readonly pattern?: RegExp;
  /** A list item that cannot be combined with other items. */
  readonly exclusiveItem?: string;
  readonly patternDescription?: string;
}

export interface ConfigDefinition<Name extends string = string, Type extends ConfigType = ConfigType>
  extends ConfigLimits {
  readonly name: Name;
  readonly type: Type;
  /** Default value as written in a properties file; null if the config has no default. */
  readonly defaultValue: string | null;
  /** Whether the config must be set on nodes whose role uses it. */
  readonly required: boolean;
  readonly importance: Importance;
  /**
   * How a broker config can be changed at runtime. Configs in other scopes can always be changed.
   */
  readonly updateMode: UpdateMode;
  /** Whether the value is secret, like a password. */
  readonly isSensitive: boolean;
  /** Whether the config is described to clients only if it is set. */
  readonly isInternal: boolean;
  /**
   * Whether the config exists only for compatibility. Such a config is validated and described, but
   * has no effect.
   */
  readonly isIgnored: boolean;
  /** Description shown to users. */
  readonly documentation: string;
  /**
   * Broker configs that provide the default for a topic or group config, in order of precedence.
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

type Define<T, Type extends ConfigType> = <Name extends string>(
  name: Name,
  defaultValue: Default<T>,
  importance: Importance,
  documentation: string,
  extras?: DefinitionOptions,
) => ConfigDefinition<Name, Type>;

export const boolean = definer<boolean, "boolean">("boolean");
export const text = definer<string, "string">("string");
export const int = definer<number, "int">("int");
export const short = definer<number, "short">("short");
/** Defines a 64-bit integer config. Write Kafka's Long.MAX_VALUE as `LONG_MAX`. */
export const long = definer<number | string, "long">("long");
export const double = definer<number | string, "double">("double");
/** Defines a config whose value is a comma-separated list of strings. */
export const list = definer<string, "list">("list");
export const className = definer<string, "class">("class");
export const password = definer<string, "password">("password");

export const INT_MAX = 2147483647;
export const LONG_MAX = "9223372036854775807";

/**
 * Marks a config as accepted only for compatibility. A test scans the source code to check that
 * every other config has an effect.
 */
export function ignored<D extends ConfigDefinition>(definition: D): D {
  return { ...definition, isIgnored: true };
}

function definer<T, Type extends ConfigType>(type: Type): Define<T, Type> {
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
