import type { ConfigDefinition, ConfigScope, ConfigType } from "./definition.ts";
import { brokerGroups } from "./definitions/broker-groups.ts";
import { brokerLog } from "./definitions/broker-log.ts";
import { brokerNetwork } from "./definitions/broker-network.ts";
import { brokerNode } from "./definitions/broker-node.ts";
import { brokerQuorum } from "./definitions/broker-quorum.ts";
import { brokerDynamicOnly, brokerQuotas } from "./definitions/broker-quotas.ts";
import { brokerReplication } from "./definitions/broker-replication.ts";
import { brokerSasl } from "./definitions/broker-sasl.ts";
import { brokerShareGroups } from "./definitions/broker-share-groups.ts";
import { brokerTieredStorage } from "./definitions/broker-tiered-storage.ts";
import { brokerTls } from "./definitions/broker-tls.ts";
import { brokerTransactions } from "./definitions/broker-transactions.ts";
import { clientMetricsConfigs } from "./definitions/client-metrics.ts";
import { groupConfigs } from "./definitions/group.ts";
import { topicConfigs } from "./definitions/topic.ts";

export type Definitions = ReadonlyMap<string, ConfigDefinition>;

/** A section of the generated documentation, containing related configs. */
export interface ConfigSection {
  readonly scope: ConfigScope;
  readonly title: string;
  readonly definitions: readonly ConfigDefinition[];
}

const SECTIONS = [
  { scope: "broker", title: "Nodes", definitions: brokerNode },
  { scope: "broker", title: "Listeners and connections", definitions: brokerNetwork },
  { scope: "broker", title: "Quorum and metadata", definitions: brokerQuorum },
  { scope: "broker", title: "Logs", definitions: brokerLog },
  { scope: "broker", title: "Replication", definitions: brokerReplication },
  { scope: "broker", title: "Groups and offsets", definitions: brokerGroups },
  { scope: "broker", title: "Share groups", definitions: brokerShareGroups },
  { scope: "broker", title: "Transactions", definitions: brokerTransactions },
  { scope: "broker", title: "Quotas and metrics", definitions: brokerQuotas },
  { scope: "broker", title: "Only while a broker runs", definitions: brokerDynamicOnly },
  { scope: "broker", title: "TLS and delegation tokens", definitions: brokerTls },
  { scope: "broker", title: "SASL", definitions: brokerSasl },
  { scope: "broker", title: "Tiered storage", definitions: brokerTieredStorage },
  { scope: "topic", title: "Topics", definitions: topicConfigs },
  { scope: "group", title: "Groups", definitions: groupConfigs },
  { scope: "client-metrics", title: "Client metrics", definitions: clientMetricsConfigs },
] as const;

/** All configs, grouped by documentation section. */
export const configSections: readonly ConfigSection[] = SECTIONS;

/** The names of the configs in one scope, by the method of `ConfigValues` that reads them. */
export type ConfigNames = Record<"number" | "boolean" | "text" | "list", string>;
export type BrokerNames = NamesOf<Exclude<DefinitionIn<"broker">, (typeof brokerDynamicOnly)[number]>>;
export type TopicNames = NamesOf<DefinitionIn<"topic">>;
export type GroupNames = NamesOf<DefinitionIn<"group">>;

type DefinitionIn<Scope> = Extract<(typeof SECTIONS)[number], { scope: Scope }>["definitions"][number];
type NameOf<D extends ConfigDefinition, Type extends ConfigType> = Extract<D, { type: Type }>["name"];
type NamesOf<D extends ConfigDefinition> = {
  number: NameOf<D, "int" | "short" | "long" | "double">;
  boolean: NameOf<D, "boolean">;
  text: NameOf<D, "string" | "class" | "password">;
  list: NameOf<D, "list">;
};

/** Configs that a broker's or controller's properties file may set. */
export const brokerDefinitions: Definitions = byName(
  configSections
    .filter((section) => section.scope === "broker" && section.definitions !== brokerDynamicOnly)
    .flatMap((section) => section.definitions),
);
/** Configs that can be set only dynamically, while a broker is running. */
export const dynamicOnlyDefinitions: Definitions = byName(brokerDynamicOnly);
export const topicDefinitions: Definitions = byName(topicConfigs);
export const groupDefinitions: Definitions = byName(groupConfigs);
export const clientMetricsDefinitions: Definitions = byName(clientMetricsConfigs);

function byName(definitions: readonly ConfigDefinition[]): Definitions {
  return new Map(definitions.map((definition) => [definition.name, definition]));
}
