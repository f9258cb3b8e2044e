import { jarPath } from "./kafka-jars.ts";
import { readZip } from "./zip.ts";

/** The parts of Kafka's message descriptions that define the wire format. */
export interface MessageJson {
  readonly name: string;
  readonly type: string;
  readonly apiKey?: number;
  readonly listeners?: readonly string[];
  readonly validVersions: string;
  readonly flexibleVersions: string;
  readonly latestVersionUnstable?: boolean;
  readonly fields: readonly FieldJson[];
  readonly commonStructs?: readonly { readonly name: string; readonly fields: readonly FieldJson[] }[];
}

export interface FieldJson {
  readonly name: string;
  readonly type: string;
  readonly versions?: string;
  readonly nullableVersions?: string;
  readonly taggedVersions?: string;
  readonly tag?: number;
  readonly default?: unknown;
  readonly ignorable?: boolean;
  readonly mapKey?: boolean;
  readonly flexibleVersions?: string;
  readonly fields?: readonly FieldJson[];
}

/** An entry of the transaction index, which Holdfast reads and writes without a schema. */
const INDEX_ENTRY = "AbortedTxn";

/**
 * Returns the message descriptions in a jar, by name. Descriptions of removed messages still exist,
 * but have no valid versions, so they are omitted.
 */
export function messagesInJar(artifact: string, folder: string): Map<string, MessageJson> {
  const messages = new Map<string, MessageJson>();
  for (const bytes of readZip(jarPath(artifact), folder, ".json").values()) {
    const message = JSON.parse(bytes.toString("utf8").replace(/^\s*\/\/.*$/gm, "")) as MessageJson;
    if (message.validVersions !== "none" && message.name !== INDEX_ENTRY) messages.set(message.name, message);
  }
  return messages;
}

/**
 * Returns the fields of a struct, whether defined inline or by reference to a common struct; null
 * for other types.
 */
export function fieldsOf(message: MessageJson, field: FieldJson): readonly FieldJson[] | null {
  if (field.fields !== undefined) return field.fields;
  const name = field.type.replace("[]", "");
  return message.commonStructs?.find((struct) => struct.name === name)?.fields ?? null;
}

/** Returns a field's name as spelled in Kafka's classes. */
export function fieldName(json: FieldJson): string {
  return json.name[0].toLowerCase() + json.name.slice(1);
}
