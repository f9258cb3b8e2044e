import { hash } from "node:crypto";
import { formatGuid } from "../schemas/schema-id.ts";
import type { JsonFields } from "./json-fields.ts";

export interface SchemaReference {
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface Metadata {
  readonly tags?: Readonly<Record<string, readonly string[]>>;
  readonly properties?: Readonly<Record<string, string>>;
  readonly sensitive?: readonly string[];
}

/** Everything that an id stands for. Empty fields are undefined, so that JSON omits them. */
export interface SchemaContent {
  readonly schemaType: string;
  readonly references?: readonly SchemaReference[];
  readonly metadata?: Metadata;
  /** Rules that another registry has stored. They are served, but new ones are dropped. */
  readonly ruleSet?: unknown;
  readonly schema: string;
}

/** Returns only the content of a version, with its fields in the stored order. */
export function contentOf({ schemaType, references, metadata, ruleSet, schema }: SchemaContent): SchemaContent {
  return { schemaType, references, metadata, ruleSet, schema };
}

export function readContent(fields: JsonFields): SchemaContent {
  const references = fields.objects("references").map((each) => ({
    name: each.requiredText("name"),
    subject: each.requiredText("subject"),
    version: each.requiredInteger("version"),
  }));
  return {
    schemaType: fields.text("schemaType") || "AVRO",
    references: references.length === 0 ? undefined : references,
    metadata: readMetadata(fields.object("metadata")),
    schema: fields.text("schema") ?? "",
  };
}

export function readMetadata(fields: JsonFields | undefined): Metadata | undefined {
  if (fields === undefined) return undefined;
  const [tags, properties] = [fields.object("tags"), fields.object("properties")];
  return mergeMetadata({
    tags: Object.fromEntries(tags?.names.map((name) => [name, [...new Set(tags.texts(name))].sort()]) ?? []),
    properties: Object.fromEntries(properties?.names.map((name) => [name, properties.requiredText(name)]) ?? []),
    sensitive: fields.texts("sensitive"),
  });
}

/** Merges and sorts metadata, of which later ones win. Returns undefined if there is none. */
export function mergeMetadata(...layers: readonly (Metadata | undefined)[]): Metadata | undefined {
  const given = layers.filter((each) => each !== undefined);
  if (given.length === 0) return undefined;
  return {
    tags: unlessEmpty(Object.fromEntries(sortedEntries(given.map(({ tags }) => tags)))),
    properties: unlessEmpty(Object.fromEntries(sortedEntries(given.map(({ properties }) => properties)))),
    sensitive: unlessEmpty([...new Set(given.flatMap(({ sensitive = [] }) => sensitive))].sort()),
  };
}

/** Returns the GUID that Confluent's registry derives from a schema's content. */
export function guidOf({ schema, references = [], metadata }: SchemaContent): string {
  const parts = references.flatMap(({ name, subject, version }) => [
    Buffer.from(name + subject),
    Uint8Array.of(version >> 24, version >> 16, version >> 8, version),
  ]);
  if (metadata !== undefined) {
    const { tags, properties, sensitive = [] } = metadata;
    parts.push(Buffer.from(["\x01", sortedEntries([tags]), sortedEntries([properties]), sensitive].flat(3).join("")));
  }
  // A `Hash` object for each schema would slow down loading them.
  return formatGuid(hash("md5", parts.length === 0 ? schema : Buffer.concat([Buffer.from(schema), ...parts])));
}

/** Returns whether two schemas are the same. Their GUIDs do not prove that, because they omit the type. */
export function isSameContent(a: SchemaContent, b: SchemaContent): boolean {
  return a.schema === b.schema && JSON.stringify(contentOf(a)) === JSON.stringify(contentOf(b));
}

function sortedEntries<T>(objects: readonly (Readonly<Record<string, T>> | undefined)[]): [string, T][] {
  return [...new Map(objects.flatMap((each) => Object.entries(each ?? {})))].sort(([a], [b]) => (a < b ? -1 : 1));
}

function unlessEmpty<T extends object>(value: T): T | undefined {
  return Object.keys(value).length === 0 ? undefined : value;
}
