// The records of the topic `_schemas`, in Confluent's format. The order of a key's fields matters,
// because compaction compares bytes.
import type { JsonFields } from "./json-fields.ts";
import { contentOf, type Metadata, readMetadata, type SchemaContent } from "./schema-content.ts";
import { contextName } from "./subject-names.ts";

/** Subject of the record that keeps a context's highest id after its schema is deleted. */
export const HIGHEST_ID_SUBJECT = "__holdfast_highest_id";
const tenant = "default";

export interface StoreRecord {
  readonly key: string;
  readonly value: string | null;
}

export interface Version extends SchemaContent {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly deleted: boolean;
}

export interface Config {
  readonly alias?: string;
  readonly normalize?: boolean;
  readonly validateFields?: boolean;
  readonly validateNewSchemas?: boolean;
  readonly compatibilityLevel?: string;
  readonly compatibilityPolicy?: string;
  readonly compatibilityGroup?: string;
  readonly defaultMetadata?: Metadata;
  readonly overrideMetadata?: Metadata;
}

/** A link from a topic's keys or values to a subject. */
export interface Association {
  readonly guid: string;
  readonly resourceName: string;
  readonly resourceNamespace: string;
  readonly resourceId: string;
  readonly resourceType: string;
  readonly associationType: string;
  readonly subject: string;
  readonly lifecycle: string;
  readonly frozen: boolean;
}

/** Returns the settings that are set, in the stored order. */
export function readConfig(fields: JsonFields): Config {
  const policy = fields.text("compatibilityPolicy")?.toUpperCase();
  const config: Config = {
    alias: fields.text("alias"),
    normalize: fields.flag("normalize"),
    validateFields: fields.flag("validateFields"),
    validateNewSchemas: fields.flag("validateNewSchemas"),
    compatibilityLevel: fields.text("compatibilityLevel")?.toUpperCase(),
    compatibilityPolicy: ["STRICT", "LENIENT"].find((each) => each === policy),
    compatibilityGroup: fields.text("compatibilityGroup"),
    defaultMetadata: readMetadata(fields.object("defaultMetadata")),
    overrideMetadata: readMetadata(fields.object("overrideMetadata")),
  };
  return Object.fromEntries(Object.entries(config).filter(([, value]) => value !== undefined));
}

export function readAssociation(guid: string, resource: JsonFields, link = resource): Association {
  return {
    guid,
    resourceName: resource.requiredText("resourceName"),
    resourceNamespace: resource.requiredText("resourceNamespace"),
    resourceId: resource.requiredText("resourceId"),
    resourceType: resource.text("resourceType") ?? "topic",
    associationType: link.text("associationType") ?? "value",
    subject: link.requiredText("subject"),
    lifecycle: link.text("lifecycle") ?? "WEAK",
    frozen: link.flag("frozen") ?? false,
  };
}

export function versionRecord(stored: Version): StoreRecord {
  const { subject, version, id, deleted } = stored;
  return record(
    { keytype: "SCHEMA", subject, version, magic: 1 },
    { subject, version, id, ...contentOf(stored), deleted },
  );
}

/** Returns a record about a subject or context. The default context has no name in its records. */
export function subjectRecord(
  keytype: "CONFIG" | "MODE" | "DELETE_SUBJECT" | "CLEAR_SUBJECT" | "NOOP",
  name: string,
  value: object = {},
): StoreRecord {
  const subject = name || undefined;
  return record({ keytype, subject, magic: 0 }, { subject, ...value });
}

export function contextRecord(prefix: string): StoreRecord {
  const context = contextName(prefix);
  return record({ keytype: "CONTEXT", tenant, context, magic: 0 }, { tenant, context });
}

export function associationRecord({ guid, ...rest }: Association): StoreRecord {
  const { resourceName, resourceNamespace, resourceType, associationType, subject } = rest;
  const key = { keytype: "ASSOC", tenant, resourceName, resourceNamespace, resourceType, associationType, subject };
  return record({ ...key, magic: 0 }, { guid, tenant, ...rest });
}

export function tombstone({ key }: StoreRecord): StoreRecord {
  return { key, value: null };
}

function record(key: object, value: object): StoreRecord {
  return { key: JSON.stringify(key), value: JSON.stringify(value) };
}
