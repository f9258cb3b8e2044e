import { brokerDefinitions } from "./catalogue.ts";
import { defaultText } from "./defaults.ts";
import type { ConfigDefinition } from "./definition.ts";
import type { MemoryBudget } from "./memory/budget.ts";
import type {
  ConfigValues,
  HostPort,
  ListenerConfig,
  NodeConfig,
  SecurityProtocol,
  VoterConfig,
} from "./node-config.ts";
import { type ConfigValue, DefinedValues, parseValue } from "./values.ts";

/** Node settings that are derived from several properties. */
export type NodeParts = Omit<NodeConfig, keyof ConfigValues | "properties" | "rack" | "ackAfter">;

/**
 * Config values read from a node's properties, with defaults for omitted ones. The properties must
 * be valid.
 */
export class PropertyValues extends DefinedValues {
  readonly properties: ReadonlyMap<string, string>;
  private readonly values: Map<string, ConfigValue> = new Map();

  constructor(properties: ReadonlyMap<string, string>) {
    super(brokerDefinitions);
    this.properties = properties;
  }

  protected override value(definition: ConfigDefinition): ConfigValue {
    const known = this.values.get(definition.name);
    if (known !== undefined) return known;
    const text = this.properties.get(definition.name) ?? defaultText(definition, this);
    const value = text === null ? null : parseValue(definition, text).value;
    this.values.set(definition.name, value);
    return value;
  }
}

export class FileNodeConfig extends PropertyValues implements NodeConfig {
  readonly nodeId: number;
  readonly isBroker: boolean;
  readonly isController: boolean;
  readonly listeners: readonly ListenerConfig[];
  readonly advertisedListeners: readonly ListenerConfig[];
  readonly controllerListenerNames: readonly string[];
  readonly interBrokerListenerName: string;
  readonly protocols: ReadonlyMap<string, SecurityProtocol>;
  readonly quorumVoters: readonly VoterConfig[];
  readonly quorumBootstrapServers: readonly HostPort[];
  readonly logDirs: readonly string[];
  readonly metadataLogDir: string;
  readonly rack: string | null;
  readonly http: HostPort | null;
  readonly registryListener: HostPort | null;
  readonly ackAfter: "write" | "fsync";
  readonly memory: MemoryBudget;

  constructor(properties: ReadonlyMap<string, string>, parts: NodeParts) {
    super(properties);
    this.memory = parts.memory;
    this.nodeId = parts.nodeId;
    this.isBroker = parts.isBroker;
    this.isController = parts.isController;
    this.listeners = parts.listeners;
    this.advertisedListeners = parts.advertisedListeners;
    this.controllerListenerNames = parts.controllerListenerNames;
    this.interBrokerListenerName = parts.interBrokerListenerName;
    this.protocols = parts.protocols;
    this.quorumVoters = parts.quorumVoters;
    this.quorumBootstrapServers = parts.quorumBootstrapServers;
    this.logDirs = parts.logDirs;
    this.metadataLogDir = parts.metadataLogDir;
    this.rack = this.optionalText("broker.rack");
    this.http = parts.http;
    this.registryListener = parts.registryListener;
    this.ackAfter = this.text("holdfast.ack.after") as "write" | "fsync";
  }
}
