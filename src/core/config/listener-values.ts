import { type BrokerNames, brokerDefinitions } from "./catalogue.ts";
import type { ConfigDefinition } from "./definition.ts";
import type { ConfigValues, NodeConfig } from "./node-config.ts";
import { type ConfigValue, DefinedValues, parseValue } from "./values.ts";

/** Config values that record their source property, so that errors can name it. */
export interface NamedValues extends ConfigValues {
  /**
   * Returns the name of the property that sets this config. If the config is not set, returns the
   * most specific property name for it.
   */
  nameOf(name: BrokerNames[keyof BrokerNames]): string;
}

/**
 * The configs of one listener and, optionally, one SASL mechanism. Each config is looked up in this
 * order: `listener.name.LISTENER.MECHANISM.NAME`, `listener.name.LISTENER.NAME`, `NAME`.
 */
export class ListenerValues extends DefinedValues implements NamedValues {
  private readonly properties: ReadonlyMap<string, string>;
  private readonly prefixes: readonly string[];

  constructor(config: Pick<NodeConfig, "properties">, listener: string, mechanism: string | null = null) {
    super(brokerDefinitions);
    this.properties = config.properties;
    const own = `listener.name.${listener.toLowerCase()}.`;
    this.prefixes = mechanism === null ? [own, ""] : [`${own}${mechanism.toLowerCase()}.`, own, ""];
  }

  nameOf(name: string): string {
    const prefix = this.prefixes.find((each) => this.properties.has(`${each}${name}`)) ?? this.prefixes[0];
    return `${prefix}${name}`;
  }

  protected override value(definition: ConfigDefinition): ConfigValue {
    const text = this.properties.get(this.nameOf(definition.name)) ?? definition.defaultValue;
    return text === null ? null : parseValue(definition, text).value;
  }
}

/**
 * Returns a listener's `ssl.client.auth`; null if it is invalid. As in Apache Kafka, a SASL listener does not inherit
 * the broker's.
 */
export function clientAuthOf(values: NamedValues, usesSasl: boolean): string | null {
  const isOwn = values.nameOf("ssl.client.auth").startsWith("listener.name.");
  return usesSasl && !isOwn ? "none" : values.optionalText("ssl.client.auth");
}
