// Apache Kafka stores dynamic configs that Holdfast reads only from a node's file, and would reject in a request.
import { brokerDefinitions } from "../catalogue.ts";
import { isFixedWhileRunning } from "../config-rules.ts";
import type { NodeConfig } from "../node-config.ts";
import { type BrokerOverrides, usableText } from "../settings.ts";
import { baseConfigName } from "../synonyms.ts";
import { parseValue } from "../values.ts";

const ACCESS = /^(listener|ssl\.|sasl\.(?!login\.refresh)|principal\.|connections\.max\.reauth)/;
const LIMITS = /retention|cleanup|compaction|^max\.connection/;

export const STORED_ACCESS_REMEDY =
  "Put the value into the node's file, and delete the dynamic config with Apache Kafka's kafka-configs.sh.";

/** Returns the names of the dynamic configs for access or retention that would have no effect on a node. */
export function findUnappliedConfigs({ cluster, broker }: BrokerOverrides, { properties }: NodeConfig): string[] {
  return [...new Map([...cluster, ...broker])].flatMap(([name, text]) => {
    const definition = brokerDefinitions.get(baseConfigName(name) ?? name);
    if (definition === undefined) return [];
    // Config providers resolve references only in the file.
    if (LIMITS.test(definition.name)) return text.includes("${") && usableText(definition, text) === null ? name : [];
    if (!ACCESS.test(definition.name) || !isFixedWhileRunning(name, text, definition)) return [];
    // Only some listeners inherit ssl.client.auth, so the file must set it for this one.
    if (definition.name === "ssl.client.auth" && !properties.has(name) && properties.has(definition.name)) return name;
    const inFile = properties.get(name) ?? properties.get(definition.name) ?? definition.defaultValue;
    const normalize = (value: string): string => String(parseValue(definition, value).value ?? value);
    return inFile !== null && normalize(inFile) === normalize(text) ? [] : name;
  });
}

/** It has no values, because they may be passwords. */
export function describeUnappliedConfigs(names: readonly string[]): string {
  return `Holdfast cannot apply these dynamic configs, and never ignores one for access or retention: ${names.join(", ")}.`;
}

export function describeUnusableStores(reason: string): string {
  return `The key and trust stores in the dynamic configs cannot be used. ${reason}`;
}
